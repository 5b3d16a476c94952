package io.flotilla.broker.replication.isr;

import io.flotilla.model.error.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * A leader's state in one leader epoch: follower progress, the high watermark and ISR proposals. Confined to the
 * partition loop; each epoch gets a new instance. Implements R2-R5, R8, R12-R15 and R17 of docs/design/replication.md.
 */
public final class LeaderState {
    /** Grace period for a follower's first fetch on an idle partition, in multiples of the maximum lag. */
    private static final int GRACE_PERIOD_IN_LAGS = 5;

    /** A follower trails for this fraction of the maximum lag before the high watermark waits, for at most as long. */
    private static final int HOLDS_PER_LAG = 4;

    private static final int HOLD_BACKOFF_IN_LAGS = 5;

    private final LeaderStart start;
    private final IsrSettings settings;
    private final long beganAtNanos;
    private final FollowerProgress own;
    private final Followers followers;
    private final WriteGuard guard;
    private final LogEndSamples samples;
    private final IsrChange change = new IsrChange();

    private CommittedPartition committed;
    /** The union of the committed and the proposed ISR, ascending. */
    private List<Integer> maximalIsr = List.of();
    /** The offset of the next record; never decreases. */
    private long logEnd;
    /** The leader holds all offsets below this at the topic's durability; at most logEnd. */
    private long ownReported;
    /** Every member of the maximal ISR has all offsets below this. Advances only up to ownReported; never decreases. */
    private long highWatermark;
    /** The confirmation round: the number of end-offset queries in this epoch (R15). */
    private long round;
    /** The earliest time for the next proposal. */
    private long proposeAtNanos;

    /** Whether a follower outside the ISR keeps pace with the high watermark without reaching it. */
    private boolean trailed;

    /** When the high watermark starts to wait for such a follower. */
    private long holdAtNanos;

    /** Whether it waits now. */
    private boolean holding;

    public LeaderState(LeaderStart start, CommittedPartition committed, IsrSettings settings, long nowNanos) {
        this.start = start;
        this.settings = settings;
        this.beganAtNanos = nowNanos;
        this.committed = committed;
        this.own = new FollowerProgress(start.brokerId(), FollowerProgress.UNKNOWN, nowNanos);
        this.followers = new Followers(start.brokerId());
        this.guard = new WriteGuard(settings, nowNanos);
        this.samples = new LogEndSamples(settings.lagNanosMax(), settings.sampleNanos());
        this.logEnd = start.logEnd();
        this.ownReported = start.reportedOffset();
        this.highWatermark = start.highWatermark();
        this.proposeAtNanos = nowNanos;
        this.holdAtNanos = nowNanos;
        samples.take(nowNanos, logEnd);
        applyMetadata(committed, nowNanos);
    }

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

    /** Compares another broker's leader epoch with ours. A newer one fences this leader (R13). */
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

    /** Validates a follower's request without using its offset, since its log may still diverge. */
    public ReportStatus validate(ReplicaReport report) {
        FollowerProgress progress = followers.find(report.brokerId());
        return progress == null ? ReportStatus.UNKNOWN_REPLICA : progress.validate(report);
    }

    /** Handles a fetch in this epoch by a follower whose log matches the leader's up to the fetch offset. */
    public ReportStatus onFetch(ReplicaReport report, long nowNanos) {
        ReportStatus status = validate(report);
        if (status == ReportStatus.ACCEPTED) {
            FollowerProgress progress = followers.get(report.brokerId());
            progress.startSession(report);
            progress.update(report, lagCheck(nowNanos));
            maybeAdvanceHighWatermark();
        }
        return status;
    }

    /** Handles an offset report between fetches. It counts only in a session in which the logs matched. */
    public ReportStatus onReport(ReplicaReport report, long nowNanos) {
        ReportStatus status = validate(report);
        if (status != ReportStatus.ACCEPTED) {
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

    /** A follower's broker is confirmed dead: its stream closed and its endpoint refused the probes. */
    public void onReplicaLost(int brokerId, long brokerEpoch) {
        FollowerProgress progress = followers.find(brokerId);
        if (progress != null && progress.markDead(brokerEpoch)) {
            proposeAtNanos = beganAtNanos;
        }
    }

    /** Applies a change of the partition within this leader epoch. */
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

    /** Handles the outcome of a proposal that {@link #decide} returned. */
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

    /** Drains for shutdown (R14): rejects writes, and resigns once all pending ones are acknowledged. */
    public void drain(long nowNanos) {
        guard.drain(nowNanos);
    }

    /** Drains for a handover that the controller planned. Suspended while the controller is unreachable (R13). */
    public void drainAsPlanned(long nowNanos) {
        guard.drainAsPlanned(nowNanos);
    }

    /** Cancels a planned handover and accepts writes again. */
    public void endDrain() {
        guard.endDrain();
    }

    /** Updates a planned drain and the followers' silence. Call it before {@link #decide} when time has passed. */
    public void onContacts(long nowNanos, LastContactTimes contacts) {
        guard.onContacts(nowNanos, contacts);
        followers.all().forEach(follower -> follower.onContacts(contacts));
    }

    /**
     * The proposal to send now, if any. Called after each event that may matter, and at every tick. May advance the
     * high watermark.
     */
    public Optional<IsrProposal> decide(long nowNanos, Eligibility eligibility) {
        Optional<IsrProposal> proposal = nextProposal(nowNanos, eligibility);
        holdForTrailingFollower(nowNanos, eligibility);
        return proposal;
    }

    /**
     * Under steady writes, a follower that is more distant than the ISR never reports the current high watermark, and
     * could not join (R3). So the high watermark waits for it, briefly and seldom.
     */
    private void holdForTrailingFollower(long nowNanos, Eligibility eligibility) {
        long periodNanos = settings.lagNanosMax() / HOLDS_PER_LAG;
        boolean wasTrailed = trailed;
        boolean wasHolding = holding;
        trailed = maximalIsr.size() < committed.replicas().size()
                && !change.isInFlight()
                && !guard.drains()
                && hasTrailingFollower(lagCheck(nowNanos), eligibility);
        if (trailed && !wasTrailed) {
            holdAtNanos = nowNanos + Math.max(periodNanos, holdAtNanos - nowNanos);
        }
        holding = trailed && nowNanos - holdAtNanos >= 0 && (!wasHolding || nowNanos - holdAtNanos < periodNanos);
        if (wasHolding && !holding) {
            holdAtNanos = nowNanos + HOLD_BACKOFF_IN_LAGS * settings.lagNanosMax();
            maybeAdvanceHighWatermark();
        }
    }

    private boolean hasTrailingFollower(LagCheck lagCheck, Eligibility eligibility) {
        return followers.all().stream()
                .anyMatch(follower -> !maximalIsr.contains(follower.brokerId())
                        && !follower.isSlow(lagCheck)
                        && follower.canJoinIsr(start.logEnd(), lagCheck, eligibility));
    }

    private Optional<IsrProposal> nextProposal(long nowNanos, Eligibility eligibility) {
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

    /** Whether the leader accepts writes now. Checked before every append. */
    public WriteStatus mayWrite(long nowNanos, LastContactTimes contacts) {
        return guard.status(nowNanos, contacts, committed, followers);
    }

    /** Whether another broker has shown a newer leader epoch. */
    public boolean isDeposed() {
        return guard.fenced();
    }

    /** Starts a confirmation round for an end-offset query (R15). Later responses to followers carry the round. */
    public long startReadRound(long nowNanos) {
        endGracePeriod(nowNanos);
        followers.onRoundStarted(nowNanos);
        return ++round;
    }

    /** Whether a member of the ISR must be sent the round, even if its query has expired: silence would remove it. */
    public boolean awaitsFollower() {
        return followers.isAnyAwaited();
    }

    /**
     * Whether the ISR has confirmed that this broker was still the leader when the round started. Below min ISR,
     * confirmation by the ISR proves nothing, because an ELR member can be elected without it (R6).
     */
    public boolean isReadRoundConfirmed(long queryRound) {
        return !guard.fenced()
                && !committed.belowMinIsr()
                && highWatermark >= start.logEnd()
                && followers.maximalIsrSawRound(queryRound);
    }

    /** Whether to call {@link #decide} after this follower reports: it may join the ISR, or the leader may resign. */
    public boolean mayProposeAfterReport(int brokerId) {
        return guard.drains() || !committed.isr().contains(brokerId);
    }

    /** Whether the passage of time alone may lead to a proposal. */
    public boolean needsTicks() {
        return change.isInFlight()
                || guard.drains()
                || holding
                || ownReported < logEnd
                || followers.needsTicks(committed, logEnd, isIdle());
    }

    public int leaderEpoch() {
        return committed.leaderEpoch();
    }

    public CommittedPartition committed() {
        return committed;
    }

    /** The union of the committed and the proposed ISR, ascending. */
    public List<Integer> maximalIsr() {
        return maximalIsr;
    }

    /** The start offset of this leader epoch. */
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

    /** A replica's reported offset in this epoch, or -1. */
    public long reportedBy(int brokerId) {
        if (brokerId == start.brokerId()) {
            return ownReported;
        }
        FollowerProgress progress = followers.find(brokerId);
        return progress == null ? FollowerProgress.UNKNOWN : progress.reportedOffset();
    }

    /** The largest lag, in records, among the followers that have reported in this epoch; 0 if none has. */
    public long followerLagMax() {
        return logEnd - followers.slowestReported(logEnd);
    }

    /** The broker epoch of the follower's latest matching fetch in this leader epoch, or -1. */
    public long followerBrokerEpoch(int brokerId) {
        FollowerProgress progress = followers.find(brokerId);
        return progress == null ? FollowerProgress.UNKNOWN : progress.streamBrokerEpoch();
    }

    /** Must be called whenever the committed or the proposed ISR changes. */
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
     * The broker epoch of the member's fetch stream. For a committed member that has not fetched yet, the epoch in the
     * metadata is safe: registering again would have removed it from the ISR (R6).
     */
    private long brokerEpochOf(int brokerId) {
        if (brokerId == start.brokerId()) {
            return start.brokerEpoch();
        }
        long stream = followers.get(brokerId).streamBrokerEpoch();
        if (stream != FollowerProgress.UNKNOWN) {
            return stream;
        }
        return committed.replicas().stream()
                .filter(replica -> replica.brokerId() == brokerId)
                .mapToLong(ReplicaView::brokerEpoch)
                .findFirst()
                .orElse(FollowerProgress.UNKNOWN);
    }

    private boolean shouldResign(long nowNanos, Eligibility eligibility) {
        boolean drained = guard.draining() && (highWatermark >= logEnd || guard.drainTimedOut(nowNanos));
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

    /** Whether all records are committed, no end-offset query has arrived, and no drain is pending. */
    private boolean isIdle() {
        return round == 0 && highWatermark >= logEnd && !guard.drains();
    }

    /** Whether followers may still delay their first fetch: their brokers may be creating thousands of replicas. */
    private boolean inGracePeriod(long nowNanos) {
        return isIdle() && nowNanos - beganAtNanos < GRACE_PERIOD_IN_LAGS * settings.lagNanosMax();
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
        if (holding) {
            return;
        }
        if (!committed.belowMinIsr()) {
            highWatermark = Math.max(highWatermark, followers.minOffsetInMaximalIsr(ownReported));
        }
    }

    private ReplicaReport ownReport() {
        return new ReplicaReport(
                start.brokerId(), start.brokerEpoch(), FollowerProgress.UNKNOWN, 0, ownReported, round);
    }
}
