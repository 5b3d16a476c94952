package io.flotilla.quorum.raft.config;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The configuration of this node's quorum member.
 *
 * @param self this node's identity
 * @param listen where the Raft port listens
 * @param voters the initial voters, identical on each of them; empty for a node that joins a running quorum. A stored
 *     Raft configuration takes precedence
 * @param directory holds {@code meta.properties} and, below {@code raft/}, the log and the snapshots
 * @param tuning timings and snapshot policy
 */
public record RaftConfig(
        NodeIdentity self, InetSocketAddress listen, List<Voter> voters, Path directory, RaftTuning tuning) {

    /** The largest quorum that is supported; more voters only make every commit slower. */
    public static final int VOTERS_MAX = 5;

    /** A larger entry makes the leader step down. Never lower this limit: it also applies to entries read from disk. */
    public static final int APPENDER_BYTES_MAX = 4 << 20;

    public static final String IDENTITY_FILE = "meta.properties";

    public RaftConfig {
        voters = List.copyOf(voters);
        if (voters.size() > VOTERS_MAX) {
            throw new IllegalArgumentException("controller.quorum.voters names " + voters.size() + " voters; at most "
                    + VOTERS_MAX + " are allowed.");
        }
        Set<Integer> ids = new HashSet<>();
        Set<String> addresses = new HashSet<>();
        for (Voter voter : voters) {
            if (!ids.add(voter.id()) || !addresses.add(voter.address())) {
                throw new IllegalArgumentException(
                        "controller.quorum.voters repeats an id or an endpoint: " + voters + ".");
            }
        }
        if (!voters.isEmpty() && !ids.contains(self.nodeId())) {
            throw new IllegalArgumentException(
                    "Node " + self.nodeId() + " is not among controller.quorum.voters " + voters + ".");
        }
    }

    /** Returns a copy with this quorum id. */
    public RaftConfig in(UUID quorum) {
        return new RaftConfig(self.in(quorum), listen, voters, directory, tuning);
    }

    public Path raftDirectory() {
        return directory.resolve("raft");
    }

    public Path groupDirectory() {
        return raftDirectory().resolve(self.quorumId().toString());
    }

    public Path identityFile() {
        return directory.resolve(IDENTITY_FILE);
    }
}
