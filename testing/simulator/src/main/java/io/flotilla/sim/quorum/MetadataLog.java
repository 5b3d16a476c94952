package io.flotilla.sim.quorum;

import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.command.DeltaListener;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.world.World;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Models Raft as one linearizable command log with an elected leader. The leader commits while it reaches a majority.
 * Otherwise it commits nothing and is replaced after a timeout; it may learn only later that it was deposed. Confined
 * to the simulation's thread.
 */
public final class MetadataLog {
    static final int NONE = -1;

    private static final long TICK_NANOS = 50 * World.MS;

    /** One committed command and the term of its entry. */
    record Entry(long term, byte[] command) {}

    /** A snapshot that covers this many entries. */
    record Snapshot(long entries, byte[] bytes) {}

    private record Pending(byte[] command, Submission submission, long readyNanos) {}

    private final World world;
    private final Links links;
    private final Random random;
    private final List<Integer> voters;
    private LogFaults faults;
    private final ControllerState state;

    private final List<Entry> entries = new ArrayList<>();
    private final TreeMap<Integer, Voter> running = new TreeMap<>();
    /** Each voter's latest snapshot, which survives restarts. */
    private final TreeMap<Integer, Snapshot> snapshots = new TreeMap<>();
    /** Commands that the leader has accepted but not committed. */
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();

    private final Set<Integer> hungDisks = new TreeSet<>();

    private long purged;
    private long term;
    private int leader = NONE;
    private long healthyNanos;
    private long electionTimeoutNanos;
    private long elections;

    /** @param committed receives each committed delta once */
    public MetadataLog(World world, Links links, List<Integer> voters, LogFaults faults, DeltaListener committed) {
        this.world = world;
        this.links = links;
        this.random = world.random("quorum");
        this.voters = List.copyOf(voters);
        this.faults = faults;
        this.state = new ControllerState(committed);
        drawElectionTimeout();
        world.at(TICK_NANOS, this::tick);
    }

    LogFaults faults() {
        return faults;
    }

    public void setFaults(LogFaults now) {
        faults = now;
    }

    Random random() {
        return random;
    }

    public List<Integer> voters() {
        return voters;
    }

    /** The leader's node id, or -1. */
    public int leader() {
        return leader;
    }

    public long term() {
        return term;
    }

    /** The number of elections. */
    public long elections() {
        return elections;
    }

    // ---- voters --------------------------------------------------------------------------------------------------

    /** Registers a started voter, which loads its last snapshot and later receives the remaining entries. */
    void started(Voter voter) {
        running.put(voter.node(), voter);
        Snapshot own = snapshots.get(voter.node());
        if (own != null) {
            voter.load(own);
        }
    }

    /** A voter's process has ended. */
    public void ended(int node) {
        running.remove(node);
        if (node == leader) {
            leader = NONE; // even if it restarts before the next election
        }
    }

    /**
     * Makes a voter's metadata disk hang, or work again. As in Ratis, a hung voter neither votes, acknowledges nor
     * commits, but still exchanges heartbeats, so a hung leader stays until it resigns.
     */
    public void hangDisk(int node, boolean hung) {
        if (hung) {
            hungDisks.add(node);
        } else {
            hungDisks.remove(node);
        }
    }

    /** How long an fsync that a voter starts now takes, unless its disk hangs. */
    long syncNanos(int node) {
        Voter voter = running.get(node);
        return voter == null ? 0 : voter.process().delays().syncNanos();
    }

    boolean isHung(int node) {
        return hungDisks.contains(node);
    }

    /** Whether {@code to} would fsync and acknowledge a request of {@code from} now. */
    boolean acknowledges(int from, int to) {
        return reaches(from, to) && !isHung(to);
    }

    private boolean reaches(int from, int to) {
        Voter voter = running.get(to);
        return voter != null && works(voter) && connects(from, to);
    }

    /** A voter that drops inbound connections can still campaign and lead, but not follow. */
    private boolean connects(int from, int to) {
        return links.isOpenBothWays(from, to) && !links.drops(from, to);
    }

    void keepSnapshot(Voter voter) {
        snapshots.put(voter.node(), new Snapshot(voter.applied(), voter.capture()));
        if (voter.node() == leader) {
            purged = Math.max(purged, voter.applied() - faults.sizes().keptEntries());
        }
    }

    long size() {
        return entries.size();
    }

    /** The entry at this zero-based index; null if it was purged. */
    @Nullable
    Entry entry(long number) {
        return number < purged ? null : entries.get((int) number);
    }

    /** The snapshot for a voter that needs purged entries. */
    Snapshot install() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            state.capture().writeTo(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Snapshot(entries.size(), bytes.toByteArray());
    }

    // ---- commands ------------------------------------------------------------------------------------------------

    /** Accepts a command from the current leader; returns false if the sender has been deposed. */
    boolean propose(Voter from, byte[] command, Submission submission) {
        if (from.node() != leader || from.term() != term) {
            return false;
        }
        long wait = (500 + random.nextInt(6_000)) * 1_000L;
        pending.add(new Pending(command, submission, world.nowNanos() + wait));
        world.at(wait, this::commitReady);
        return true;
    }

    private void commitReady() {
        while (!pending.isEmpty() && pending.peek().readyNanos() <= world.nowNanos() && canCommit(leader)) {
            commit(pending.remove());
        }
    }

    private void commit(Pending next) {
        entries.add(new Entry(term, next.command()));
        state.apply(next.command(), term, entries.size());
        next.submission().placedAt(entries.size() - 1);
        notifyVoters();
    }

    private void notifyVoters() {
        Voter source = running.get(leader);
        if (source == null) {
            return;
        }
        long known = entries.size();
        long now = term;
        int by = leader;
        source.process().at(0, () -> source.learn(known, by, now));
        for (Voter voter : running.values()) {
            if (voter.node() != leader && connects(leader, voter.node())) {
                voter.process().at(links.delayNanos(leader, voter.node()), () -> voter.learn(known, by, now));
            }
        }
    }

    // ---- elections -----------------------------------------------------------------------------------------------

    private void tick() {
        world.at(TICK_NANOS, this::tick);
        if (leader != NONE && isHealthy(leader)) {
            healthyNanos = world.nowNanos();
            commitReady();
            notifyVoters();
        } else if (world.nowNanos() - healthyNanos >= electionTimeoutNanos) {
            electRandomLeader();
        }
    }

    /**
     * Elects another voter, as after a leadership transfer or a network flap. If no other can win, re-elects the leader
     * in a new term. Returns false if no voter can win.
     */
    public boolean electRandomLeader() {
        List<Voter> candidates = running.values().stream()
                .filter(voter -> voter.node() != leader && canCommit(voter.node()))
                .toList();
        if (!candidates.isEmpty()) {
            elect(candidates.get(random.nextInt(candidates.size())));
            return true;
        } else if (leader != NONE && running.containsKey(leader) && canCommit(leader)) {
            elect(running.get(leader));
            return true;
        }
        return false;
    }

    /** Transfers the leadership at the leader's request; false if no other voter can win. */
    boolean resign(Voter from) {
        return from.node() == leader
                && from.term() == term
                && voters.stream().anyMatch(other -> other != leader && canCommit(other))
                && electRandomLeader();
    }

    private void elect(@Nullable Voter winner) {
        if (winner == null) {
            return;
        }
        int kept = random.nextInt(pending.size() + 1);
        for (int i = 0; i < kept; i++) {
            commitAsOfOldTerm(pending.remove());
        }
        pending.clear();
        Voter deposed = running.get(leader);
        term++;
        elections++;
        leader = winner.node();
        healthyNanos = world.nowNanos();
        drawElectionTimeout();
        world.trace().say("quorum", "voter %d leads in term %d, %d entries", leader, term, entries.size());
        long now = term;
        long known = entries.size();
        winner.process().at(links.delayNanos(leader, leader), () -> winner.lead(known, now));
        if (deposed != null && deposed != winner) {
            boolean reachable = links.isOpenBothWays(leader, deposed.node());
            long wait = reachable ? links.delayNanos(leader, deposed.node()) : (500 + random.nextInt(2_500)) * World.MS;
            deposed.process().at(wait, () -> deposed.stepDown(now));
        }
    }

    private void commitAsOfOldTerm(Pending survivor) {
        entries.add(new Entry(term, survivor.command()));
        state.apply(survivor.command(), term, entries.size());
        survivor.submission().placedAt(entries.size() - 1);
    }

    private void drawElectionTimeout() {
        electionTimeoutNanos = (500 + random.nextInt(700)) * World.MS;
    }

    /** Whether a voter is running and reaches a majority. */
    private boolean isHealthy(int node) {
        Voter voter = running.get(node);
        if (voter == null || !works(voter)) {
            return false;
        }
        long reached = running.values().stream()
                .filter(other -> reaches(node, other.node()))
                .count();
        return reached > voters.size() / 2;
    }

    /** Whether a voter and a majority that it reaches can fsync, as both commits and elections require. */
    private boolean canCommit(int node) {
        return acknowledges(node, node)
                && voters.stream().filter(other -> acknowledges(node, other)).count() > voters.size() / 2;
    }

    private static boolean works(Voter voter) {
        return voter.process().isAlive() && !voter.process().isFrozen();
    }
}
