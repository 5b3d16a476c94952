package io.flotilla.broker.isr;

import io.flotilla.model.error.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * One leadership of a partition, from its election to its end: how far each replica is, the high watermark, and the ISR
 * that the leader wants. Owned by the partition's loop; a later leadership gets a new one. Rules: R2-R5, R8, R12-R15,
 * R17 of docs/design/replication.md.
 */
public final class LeaderState {
    /** How long a follower may take for its first word while nothing is wanted of it, in times of the lag allowed. */
    private static final int REST_IN_LAGS = 5;

    private final LeaderStart start;
    private final IsrSettings settings;
    private final long beganAtNanos;
    private final FollowerProgress own;
    private final Followers followers;
    private final WriteGuard guard;
    private final LogEndSamples samples;
    private final IsrChange change = new IsrChange();

    private CommittedPartition committed;
    /** Committed ISR union the ISR of the change under way, ascending. */
    private List<Integer> maximalIsr = List.of();
    /** Offset of the next record; never goes back. */
    private long logEnd;
    /** The leader holds all offsets below this at the topic's durability; at most logEnd. */
    private long ownReported;
    /**
     * Every member of the maximal ISR holds all offsets below this; at most ownReported once it moved; never goes back.
     */
    private long highWatermark;
    /** Number of questions about the end of the log. */
    private long round;
    /** No proposal before this. */
    private long proposeAtNanos;

    public LeaderState(LeaderStart start, CommittedPartition committed, IsrSettings settings, long nowNanos) {
        this.start = start;
        this.settings = settings;
        this.beganAtNanos = nowNanos;
        this.committed = committed;
        this.own = new FollowerProgress(start.brokerId(), FollowerProgress.NOTHING, nowNanos);
        this.followers = new Followers(start.brokerId());
        this.guard = new WriteGuard(settings, nowNanos);
        this.samples = new LogEndSamples(settings.lagNanosMax(), settings.sampleNanos());
        this.logEnd = start.logEnd();
        this.ownReported = start.reportedOffset();
        this.highWatermark = start.highWatermark();
        this.proposeAtNanos = nowNanos;
        samples.take(nowNanos, logEnd);
        applyMetadata(committed, nowNanos);
    }

    // ---- what happens -------------------------------------------------------------------------------------------

    /** The leader appended up to the offset. */
    public void onAppended(long newLogEnd, long nowNanos) {
        Invariant.check(newLogEnd >= logEnd, "leader log end offset decreased from %d to %d", logEnd, newLogEnd);
        samples.take(nowNanos, logEnd);
        endGracePeriod(nowNanos);
        logEnd = newLogEnd;
    }

    /** The leader itself holds all offsets below this at the topic's durability. */
    public void onOwnReported(long offset, long nowNanos) {
        Invariant.check(offset <= logEnd, "reported offset %d exceeds the log end offset %d", offset, logEnd);
        ownReported = Math.max(ownReported, offset);
        own.update(ownReport(), lagCheck(nowNanos));
        maybeAdvanceHighWatermark();
    }

    /** Compares the epoch that another broker shows; a newer one ends this leader's writing (R13). */
    public EpochComparison onEpochSeen(int epoch) {
        if (epoch == committed.leaderEpoch()) {
            return EpochComparison.CURRENT;
        }
        if (epoch < committed.leaderEpoch()) {
            return EpochComparison.STALE;
        }
        guard.onNewerEpoch();
        return EpochComparison.NEWER;
    }

    /** Judges a follower's message without believing its offset: for questions that come before its log agrees. */
    public ReportStatus validate(ReplicaReport report) {
        FollowerProgress progress = followers.find(report.brokerId());
        return progress == null ? ReportStatus.UNKNOWN_REPLICA : progress.validate(report);
    }

    /** A fetch in this epoch by a follower whose log agrees with ours up to the offset that it fetches from. */
    public ReportStatus onFetch(ReplicaReport report, long nowNanos) {
        ReportStatus status = validate(report);
        if (status == ReportStatus.TAKEN) {
            FollowerProgress progress = followers.get(report.brokerId());
            progress.startSession(report);
            progress.update(report, lagCheck(nowNanos));
            maybeAdvanceHighWatermark();
        }
        return status;
    }

    /** A report between fetches; it counts only in a session whose log was found to agree. */
    public ReportStatus onReport(ReplicaReport report, long nowNanos) {
        ReportStatus status = validate(report);
        if (status != ReportStatus.TAKEN) {
            return status;
        }
        FollowerProgress progress = followers.get(report.brokerId());
        if (!progress.matches(report)) {
            return ReportStatus.LATE;
        }
        progress.update(report, lagCheck(nowNanos));
        maybeAdvanceHighWatermark();
        return status;
    }

    /** The run of a broker behind a replica stream is proven dead: stream closed, then a refused probe. */
    public void onReplicaLost(int brokerId, long brokerEpoch) {
        FollowerProgress progress = followers.find(brokerId);
        if (progress != null && progress.markDead(brokerEpoch)) {
            proposeAtNanos = beganAtNanos;
        }
    }

    /** Applied metadata shows a new state of this leadership. */
    public void onMetadata(CommittedPartition applied, long nowNanos) {
        Invariant.check(
                applied.leaderEpoch() == committed.leaderEpoch(),
                "leader epoch %d does not match %d: each epoch needs its own LeaderState",
                applied.leaderEpoch(),
                committed.leaderEpoch());
        if (applied.partitionEpoch() < committed.partitionEpoch()) {
            return;
        }
        change.onPartitionEpoch(applied.partitionEpoch());
        applyMetadata(applied, nowNanos);
    }

    /** What became of a proposal that {@link #decide} returned. */
    public void onOutcome(IsrProposal proposal, ProposalOutcome outcome, long nowNanos) {
        long retryAtNanos = nowNanos + settings.retryNanos();
        if (change.onOutcome(proposal, outcome, retryAtNanos)) {
            proposeAtNanos = retryAtNanos;
            if (outcome == ProposalOutcome.INELIGIBLE) {
                proposal.brokerIds().stream()
                        .filter(id -> !committed.isr().contains(id))
                        .forEach(id -> followers.get(id).mayNotJoinBefore(nowNanos + 5 * settings.retryNanos()));
            }
            updateMaximalIsr();
            maybeAdvanceHighWatermark();
        }
    }

    /** Before the process ends (R14): writes are refused, and once all is acknowledged the leader resigns. */
    public void drain(long nowNanos) {
        guard.drain(nowNanos);
    }

    /** The same for another leader that the controller planned; only for as long as the controller is there (R13). */
    public void drainAsPlanned(long nowNanos) {
        guard.drainAsPlanned(nowNanos);
    }

    /** Gives up a planned move: writes are taken again. */
    public void endDrain() {
        guard.endDrain();
    }

    /** Looks at who was heard; before {@link #decide}, when time has passed. */
    public void onContacts(long nowNanos, LastContactTimes contacts) {
        guard.onContacts(nowNanos, contacts);
    }

    // ---- what it wants ------------------------------------------------------------------------------------------

    /** The proposal to send now, if any. Called after each event that may matter, and at every tick. */
    public Optional<IsrProposal> decide(long nowNanos, Eligibility eligibility) {
        samples.take(nowNanos, logEnd);
        if (change.isInFlight()) {
            return change.settleDue(nowNanos)
                    ? Optional.of(change.settle(proposal(committed.isr(), false)))
                    : Optional.empty();
        }
        if (nowNanos - proposeAtNanos < 0) {
            return Optional.empty();
        }
        if (shouldResign(nowNanos, eligibility)) {
            return begin(proposal(committed.isr(), true));
        }
        List<Integer> wanted = targetIsr(nowNanos, eligibility);
        return wanted.equals(committed.isr()) ? Optional.empty() : begin(proposal(wanted, false));
    }

    /** Whether writes are taken now; asked before every append. */
    public WriteStatus mayWrite(long nowNanos, LastContactTimes contacts) {
        return guard.status(nowNanos, contacts, committed, followers);
    }

    /**
     * Registers a question about the end of the log (R15); the round goes out with every later answer to a follower.
     */
    public long startReadRound(long nowNanos) {
        endGracePeriod(nowNanos);
        return ++round;
    }

    /**
     * Whether a question of this round may be answered: nobody can have led a later epoch when it came. Below min ISR
     * the members prove nothing, for an eligible replica outside the ISR may be elected without them (R6).
     */
    public boolean isReadRoundConfirmed(long askedRound) {
        return !guard.fenced()
                && !committed.belowMinIsr()
                && highWatermark >= start.logEnd()
                && followers.maximalIsrSawRound(askedRound);
    }

    /** Whether {@link #decide} must follow this follower's report: it may join the ISR, or this leader may resign. */
    public boolean mayProposeAfterReport(int brokerId) {
        return guard.drains() || !committed.isr().contains(brokerId);
    }

    /** Whether time alone may change what this leader wants. */
    public boolean needsTicks() {
        return change.isInFlight()
                || guard.drains()
                || ownReported < logEnd
                || followers.needsTicks(committed, logEnd, isIdle());
    }

    // ---- what it shows ------------------------------------------------------------------------------------------

    public int leaderEpoch() {
        return committed.leaderEpoch();
    }

    public CommittedPartition committed() {
        return committed;
    }

    /** Committed ISR union the ISR of a change under way, ascending. */
    public List<Integer> maximalIsr() {
        return maximalIsr;
    }

    /** Offset at which this leadership began. */
    public long epochStart() {
        return start.logEnd();
    }

    public long logEnd() {
        return logEnd;
    }

    public long ownReported() {
        return ownReported;
    }

    public long highWatermark() {
        return highWatermark;
    }

    public long round() {
        return round;
    }

    /** What a replica reported in this epoch, -1 for nothing. */
    public long reportedBy(int brokerId) {
        if (brokerId == start.brokerId()) {
            return ownReported;
        }
        FollowerProgress progress = followers.find(brokerId);
        return progress == null ? FollowerProgress.NOTHING : progress.reportedOffset();
    }

    /** Records that the slowest follower lacks of those that have reported in this epoch; 0 without any. */
    public long followerLagMax() {
        return logEnd - followers.slowestReported(logEnd);
    }

    /** Broker epoch of the run whose log was last found to agree with ours in this leader epoch, -1 for none. */
    public long followerBrokerEpoch(int brokerId) {
        FollowerProgress progress = followers.find(brokerId);
        return progress == null ? FollowerProgress.NOTHING : progress.streamBrokerEpoch();
    }

    // ---- inside -------------------------------------------------------------------------------------------------

    /** Whenever the committed ISR or the change has changed. */
    private void updateMaximalIsr() {
        if (change.members().isEmpty()) {
            maximalIsr = committed.isr();
        } else {
            TreeSet<Integer> union = new TreeSet<>(committed.isr());
            union.addAll(change.members());
            maximalIsr = List.copyOf(union);
        }
        followers.updateMaximalIsr(maximalIsr);
    }

    private Optional<IsrProposal> begin(IsrProposal proposal) {
        change.begin(proposal);
        updateMaximalIsr();
        return Optional.of(proposal);
    }

    private IsrProposal proposal(List<Integer> isr, boolean resign) {
        List<IsrMember> members =
                isr.stream().map(id -> new IsrMember(id, brokerEpochOf(id))).toList();
        return new IsrProposal(committed.leaderEpoch(), committed.partitionEpoch(), members, resign);
    }

    /**
     * The epoch of the member's own stream. A committed member that has not fetched yet is named by its registration in
     * the same metadata that shows it in the ISR: registering anew would have taken it out (R6).
     */
    private long brokerEpochOf(int brokerId) {
        if (brokerId == start.brokerId()) {
            return start.brokerEpoch();
        }
        long stream = followers.get(brokerId).streamBrokerEpoch();
        if (stream != FollowerProgress.NOTHING) {
            return stream;
        }
        return committed.replicas().stream()
                .filter(replica -> replica.brokerId() == brokerId)
                .mapToLong(ReplicaView::brokerEpoch)
                .findFirst()
                .orElse(FollowerProgress.NOTHING);
    }

    private boolean shouldResign(long nowNanos, Eligibility eligibility) {
        boolean drained = guard.draining() && (highWatermark >= logEnd || guard.drainOver(nowNanos));
        boolean diskIsLate = ownReported < logEnd && own.isLagging(lagCheck(nowNanos));
        return (drained || diskIsLate)
                && followers
                        .members(committed)
                        .anyMatch(follower -> follower.isInSync(lagCheck(nowNanos))
                                && (drained || follower.isFast(lagCheck(nowNanos)))
                                && follower.reportedOffset() >= highWatermark
                                && eligibility.mayJoin(follower.brokerId(), brokerEpochOf(follower.brokerId())));
    }

    private List<Integer> targetIsr(long nowNanos, Eligibility eligibility) {
        LagCheck lagCheck = lagCheck(nowNanos);
        long joinOffset = Math.max(highWatermark, start.logEnd());
        List<Integer> wanted = new ArrayList<>();
        wanted.add(start.brokerId());
        for (FollowerProgress follower : followers.all()) {
            boolean in = committed.isr().contains(follower.brokerId())
                    ? follower.isInSync(lagCheck)
                    : follower.canJoinIsr(joinOffset, lagCheck, eligibility);
            if (in) {
                wanted.add(follower.brokerId());
            }
        }
        wanted.sort(null);
        return wanted;
    }

    private LagCheck lagCheck(long nowNanos) {
        return new LagCheck(nowNanos, logEnd, inGracePeriod(nowNanos), samples, settings.lagNanosMax());
    }

    /** Whether no record waits for the followers, nobody has asked for the log's end, and no leadership is to move. */
    private boolean isIdle() {
        return round == 0 && highWatermark >= logEnd && !guard.drains();
    }

    /** Whether one that has not spoken yet may take its time: its broker may have thousands of new replicas to make. */
    private boolean inGracePeriod(long nowNanos) {
        return isIdle() && nowNanos - beganAtNanos < REST_IN_LAGS * settings.lagNanosMax();
    }

    private void endGracePeriod(long nowNanos) {
        if (inGracePeriod(nowNanos)) {
            followers.all().forEach(follower -> follower.startLagTimer(nowNanos));
        }
    }

    private void applyMetadata(CommittedPartition applied, long nowNanos) {
        committed = applied;
        followers.updateReplicas(applied.replicas(), nowNanos);
        updateMaximalIsr();
        own.update(ownReport(), lagCheck(nowNanos));
        maybeAdvanceHighWatermark();
    }

    private void maybeAdvanceHighWatermark() {
        if (!committed.belowMinIsr()) {
            highWatermark = Math.max(highWatermark, followers.minOffsetInMaximalIsr(ownReported));
        }
    }

    private ReplicaReport ownReport() {
        return new ReplicaReport(
                start.brokerId(), start.brokerEpoch(), FollowerProgress.NOTHING, 0, ownReported, round);
    }
}
