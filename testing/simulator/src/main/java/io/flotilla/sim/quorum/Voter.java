package io.flotilla.sim.quorum;

import io.flotilla.quorum.liveness.DiskFailover;
import io.flotilla.quorum.liveness.DiskStall;
import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.CommandLog;
import io.flotilla.quorum.raft.LeadershipListener;
import io.flotilla.quorum.raft.SubmitOutcome;
import io.flotilla.quorum.raft.SubmitOutcome.Reason;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * One voter's process: applies committed entries to its own state machine, in order and with a delay, and accepts
 * commands while it leads.
 */
public final class Voter implements CommandLog {
    private static final int ENTRIES_AT_ONCE_MAX = 50;
    private static final int COPY_MS_MAX = 2_000;
    private static final long TICK_NANOS = 250 * World.MS;
    private static final long ELECTION_TIMEOUT_NANOS = World.SECOND;

    private final MetadataLog log;
    private final OsProcess process;
    private final ReplicatedCore core;
    private final LeadershipListener listener;
    private final List<Submission> waiting = new ArrayList<>();
    private final DiskStall disk;
    private final DiskFailover failover = new DiskFailover();
    /** How many of this voter's no-ops each other voter has acknowledged. No-ops are not kept in the log. */
    private final Map<Integer, Long> acknowledged = new TreeMap<>();

    /** When each other voter will have fsynced the latest no-op. */
    private final Map<Integer, Long> syncedAtNanos = new TreeMap<>();

    private long noOps;
    private long probedAtNanos;
    private boolean probing;
    private long heardAtNanos;
    private long applied;
    private long snapshotAt;
    /** Entries known to be committed. */
    private long known;

    private long term;
    private int leader = MetadataLog.NONE;
    /** Elected in this term, and not aware of having been deposed. */
    private boolean elected;
    /** Entries that must be applied before it may act as leader. */
    private long neededToLead;

    private boolean ready;
    private boolean applying;

    /** @param listener notified when this voter gains or loses the leadership */
    public Voter(MetadataLog log, OsProcess process, ReplicatedCore core, LeadershipListener listener) {
        this.log = log;
        this.process = process;
        this.core = core;
        this.listener = listener;
        this.disk = new DiskStall(process.clock().nanos());
    }

    /** Joins the log, starting from its stored snapshot. */
    public void start() {
        log.started(this);
        process.every(TICK_NANOS, this::tick);
    }

    /** Stands in for Ratis's election timeout and the server's disk monitor. */
    private void tick() {
        long now = process.clock().nanos();
        probing &= log.isHung(node()) || now - probedAtNanos < 0;
        if (disk.tick(probing, now)) {
            probing = true;
            probedAtNanos = now + log.syncNanos(node());
        }
        if (elected) {
            checkDisk(now);
        } else if (now - heardAtNanos > ELECTION_TIMEOUT_NANOS) {
            leader = MetadataLog.NONE;
        }
        if (applied < known) {
            plan();
        }
    }

    private void checkDisk(long nowNanos) {
        for (int other : log.voters()) {
            if (other != node()) {
                boolean synced = nowNanos - syncedAtNanos.getOrDefault(other, nowNanos) >= 0;
                acknowledged.merge(other, synced && log.acknowledges(node(), other) ? noOps : -1, Math::max);
            }
        }
        DiskFailover.Leader view = new DiskFailover.Leader(term, ready, noOps, List.copyOf(acknowledged.values()));
        DiskFailover.Action action = failover.tick(disk, view, nowNanos);
        if (action == DiskFailover.Action.APPEND_NO_OP) {
            noOps++;
            log.voters().forEach(other -> syncedAtNanos.put(other, nowNanos + log.syncNanos(other)));
        } else if (action == DiskFailover.Action.RESIGN) {
            resign();
        }
    }

    @Override
    public boolean resign() {
        return log.resign(this);
    }

    int node() {
        return process.node();
    }

    OsProcess process() {
        return process;
    }

    long term() {
        return term;
    }

    long applied() {
        return applied;
    }

    /** The leader, if this voter knows it. */
    public OptionalInt leader() {
        return leader == MetadataLog.NONE ? OptionalInt.empty() : OptionalInt.of(leader);
    }

    @Override
    public boolean isLeader() {
        return elected && ready;
    }

    /** Whether it knows a leader and has applied all known commits, or has not yet noticed that its disk hangs. */
    public boolean isReady() {
        boolean hangUndetected = log.isHung(node()) && !disk.isStalled();
        return leader != MetadataLog.NONE && (applied >= known || hangUndetected);
    }

    @Override
    public Optional<String> spaceShortage() {
        return Optional.empty();
    }

    // ---- commands ------------------------------------------------------------------------------------------------

    @Override
    public CompletableFuture<SubmitOutcome> submit(byte[] command, Duration timeout) {
        Submission submission = new Submission(process);
        LogFaults faults = log.faults();
        double chance = log.random().nextDouble();
        if (!elected || chance < faults.refused()) {
            submission.end(
                    new SubmitOutcome.Refused(Reason.NOT_LEADER, leader(), "voter " + node() + " does not lead"));
        } else if (!ready) {
            submission.end(new SubmitOutcome.Refused(Reason.NOT_READY, leader(), "it was elected just now"));
        } else if (chance < faults.refused() + faults.lost()) {
            submission.endAfter(drawnNanos(3_000), new SubmitOutcome.Unknown("it may have been appended"));
        } else {
            waiting.add(submission);
            boolean leads = log.propose(this, command, submission);
            if (leads && log.random().nextDouble() < faults.doubled()) {
                proposeAgain(command);
            }
            if (log.random().nextDouble() < faults.doubtful()) {
                submission.endAfter(drawnNanos(300), new SubmitOutcome.Unknown("it may yet be applied"));
            }
            submission.endAfter(timeout.toNanos(), new SubmitOutcome.Unknown("there was no answer in time"));
        }
        return submission.outcome();
    }

    /** Proposes a duplicate, at once or after a delay in which the metadata may have changed. */
    private void proposeAgain(byte[] command) {
        long wait = log.random().nextBoolean() ? 0 : drawnNanos(COPY_MS_MAX);
        process.at(wait, () -> log.propose(this, command, new Submission(process)));
    }

    private long drawnNanos(int msMax) {
        return log.random().nextInt(msMax) * World.MS;
    }

    // ---- leadership ----------------------------------------------------------------------------------------------

    void lead(long entries, long inTerm) {
        if (inTerm < term) {
            return;
        }
        endLeadership();
        term = inTerm;
        leader = node();
        elected = true;
        ready = false;
        neededToLead = entries;
        known = Math.max(known, entries);
        apply();
    }

    void stepDown(long newTerm) {
        if (newTerm > term) {
            term = newTerm;
            leader = MetadataLog.NONE;
            endLeadership();
        }
    }

    private void endLeadership() {
        boolean wasReady = ready;
        elected = false;
        ready = false;
        waiting.forEach(submission -> submission.end(new SubmitOutcome.Unknown("another voter was elected")));
        waiting.clear();
        if (wasReady) {
            listener.notLeader();
        }
    }

    /** Handles the commit index from the leader of a term. */
    void learn(long entries, int by, long inTerm) {
        if (inTerm < term) {
            return;
        }
        if (inTerm > term) {
            term = inTerm;
            endLeadership();
        }
        heardAtNanos = process.clock().nanos();
        if (by != node() || elected) {
            leader = by;
        }
        if (entries > known) {
            known = entries;
            plan();
        }
    }

    // ---- the state machine ------------------------------------------------------------------------------------------

    private void plan() {
        if (!applying) {
            applying = true;
            boolean late = !elected && log.random().nextInt(10) == 0;
            long lag = late ? log.random().nextLong(log.faults().sizes().lagNanosMax() + 1) : 0;
            process.at(process.delays().threadNanos() + lag, () -> {
                applying = false;
                apply();
            });
        }
    }

    private void apply() {
        if (log.isHung(node())) {
            return;
        }
        for (int i = 0; i < ENTRIES_AT_ONCE_MAX && applied < known; i++) {
            MetadataLog.Entry entry = log.entry(applied);
            if (entry == null) {
                load(log.install());
                known = Math.max(known, applied);
            } else {
                byte[] reply =
                        core.apply(entry.command(), entry.term(), applied + 1).get();
                completeSubmissions(reply, entry.term());
                applied++;
            }
        }
        if (applied - snapshotAt >= log.faults().sizes().snapshotEntries()) {
            snapshotAt = applied;
            log.keepSnapshot(this);
        }
        if (applied < known) {
            plan();
        } else if (elected && !ready && applied >= neededToLead) {
            ready = true;
            listener.leaderReady(term);
        }
    }

    private void completeSubmissions(byte[] reply, long entryTerm) {
        if (!waiting.isEmpty()) {
            long index = applied;
            waiting.removeIf(submission -> {
                if (submission.index() == index) {
                    submission.end(new SubmitOutcome.Applied(reply, entryTerm, index + 1));
                }
                return submission.index() == index || submission.isDone();
            });
        }
    }

    void load(MetadataLog.Snapshot snapshot) {
        try {
            core.load(new ByteArrayInputStream(snapshot.bytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        applied = snapshot.entries();
        snapshotAt = applied;
    }

    byte[] capture() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            core.capture().writeTo(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }
}
