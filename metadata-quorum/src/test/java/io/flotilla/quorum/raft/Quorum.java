package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;

/** A quorum of one to five nodes in this JVM, on loopback, each with a directory of its own. */
public final class Quorum implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofSeconds(10);
    public static final String CLUSTER = "test-cluster";

    /** A single voter can use short election timeouts. */
    private static final RaftTuning.ElectionTiming ALONE = new RaftTuning.ElectionTiming(100, 200);

    private final List<Voter> voters;
    private final Path directory;
    private final RaftTuning tuning;
    private final Map<Integer, Member> members = new ConcurrentSkipListMap<>();

    private Quorum(List<Voter> voters, Path directory, RaftTuning tuning) {
        this.voters = voters;
        this.directory = directory;
        this.tuning = tuning;
    }

    /** Started, with a leader that is ready, and able to survive its loss. */
    public static Quorum of(int size, Path directory, RaftTuning tuning) throws IOException {
        Quorum quorum = started(size, directory, tuning);
        quorum.awaitFirstEntry();
        quorum.leader();
        return quorum;
    }

    /** Ratis does not count the vote of a voter whose log is empty. */
    private void awaitFirstEntry() {
        Await.until(
                "every voter has the first entry",
                Await.LONG,
                () -> members().stream()
                        .allMatch(member -> member.raft().status().commitIndex() >= 0));
    }

    /**
     * Starts a quorum whose election timeouts exceed the test's timeout. A split first vote would take as long to
     * resolve, so that attempt is discarded and repeated.
     */
    static Quorum withoutElectionTimeouts(int size, Path directory) throws IOException {
        RaftTuning withoutElectionTimeouts =
                new RaftTuning(new RaftTuning.ElectionTiming(120_000, 240_000), RaftTuning.SnapshotPolicy.defaults());
        for (int attempt = 1; ; attempt++) {
            Quorum quorum = started(size, directory.resolve("attempt-" + attempt), withoutElectionTimeouts);
            try {
                Await.until(
                        "the first vote elects a leader", () -> quorum.leaders().size() == 1);
                quorum.awaitFirstEntry();
                return quorum;
            } catch (AssertionError split) {
                quorum.close();
                if (attempt == 5) {
                    throw split;
                }
            }
        }
    }

    /** Started, perhaps without a leader. */
    static Quorum started(int size, Path directory, RaftTuning tuning) throws IOException {
        Quorum quorum = new Quorum(freeVoters(size), directory, tuning);
        for (Voter voter : quorum.voters) {
            quorum.start(voter.id());
        }
        return quorum;
    }

    public static Quorum of(int size, Path directory) throws IOException {
        return of(size, directory, tuning(size, RaftTuning.SnapshotPolicy.defaults()));
    }

    /** Timeouts long enough that a busy machine causes no election, for tests that need a stable leader. */
    public static RaftTuning stableLeader() {
        return new RaftTuning(new RaftTuning.ElectionTiming(1_500, 3_000), RaftTuning.SnapshotPolicy.defaults());
    }

    public static RaftTuning tuning(int voters, RaftTuning.SnapshotPolicy snapshots) {
        return new RaftTuning(voters == 1 ? ALONE : RaftTuning.ElectionTiming.defaults(), snapshots);
    }

    /** Endpoints on ports that were free a moment ago. */
    public static List<Voter> freeVoters(int size) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int i = 0; i < size; i++) {
                held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return IntStream.range(0, size)
                    .mapToObj(i -> new Voter(i + 1, "127.0.0.1", held.get(i).getLocalPort()))
                    .toList();
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }

    public Member start(int id) throws IOException {
        Member member = Member.start(config(id));
        members.put(id, member);
        return member;
    }

    /** Starts a node that is not an initial voter; the leader must still add it. */
    public Member join(Voter voter) throws IOException {
        return join(voter, NodeIdentity.initialQuorumId(CLUSTER));
    }

    public Member join(Voter voter, UUID quorumId) throws IOException {
        RaftConfig config = new RaftConfig(
                new NodeIdentity(CLUSTER, voter.id(), quorumId),
                new InetSocketAddress(voter.host(), voter.port()),
                List.of(),
                directory.resolve("node-" + voter.id()),
                tuning);
        Member member = Member.start(config);
        members.put(voter.id(), member);
        return member;
    }

    public RaftConfig config(int id) {
        return configOf(id, voters, directory.resolve("node-" + id), tuning);
    }

    public static RaftConfig configOf(int id, List<Voter> voters, Path directory) {
        return configOf(id, voters, directory, tuning(voters.size(), RaftTuning.SnapshotPolicy.defaults()));
    }

    public static RaftConfig configOf(int id, List<Voter> voters, Path directory, RaftTuning tuning) {
        Voter self =
                voters.stream().filter(voter -> voter.id() == id).findFirst().orElseThrow();
        return new RaftConfig(
                new NodeIdentity(CLUSTER, id),
                new InetSocketAddress(self.host(), self.port()),
                voters,
                directory,
                tuning);
    }

    /** Waits until exactly one running node leads. On a busy machine, elections back off, and can take many seconds. */
    public Member leader() {
        Await.until("a leader that is ready", Await.LONG, () -> leaders().size() == 1);
        return leaders().get(0);
    }

    private List<Member> leaders() {
        return members.values().stream()
                .filter(member -> member.raft().isLeader())
                .toList();
    }

    public List<Member> followers() {
        Member leader = leader();
        return members.values().stream().filter(member -> member != leader).toList();
    }

    Member member(int id) {
        return members.get(id);
    }

    public List<Member> members() {
        return List.copyOf(members.values());
    }

    public void stop(Member member) {
        members.remove(member.id());
        member.close();
    }

    public void stopAll() {
        members().parallelStream().forEach(Member::close);
        members.clear();
    }

    @Override
    public void close() {
        stopAll();
    }
}
