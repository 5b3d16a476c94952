package io.flotilla.broker.storage.truncation;

import io.flotilla.model.error.Invariant;
import java.util.function.LongSupplier;

/**
 * A follower's state in one leader epoch: decides how to truncate its log (R1) and which responses to discard (R10).
 * Confined to the partition loop; each leader epoch gets a new instance.
 *
 * <p>The follower never truncates to the high watermark. Each fetch carries the epoch of its last batch. If the logs
 * diverge, the leader returns its largest epoch not above that one, with the end offset. The follower truncates to the
 * smaller of the two end offsets and fetches again (KIP-101, KIP-279).
 */
public final class FollowerState {
    private final int leaderEpoch;
    private final LongSupplier sessions;
    private FollowerLog log;
    /** Changes after each truncation and restart, so that responses to earlier requests can be discarded. */
    private long session;
    /** All offsets below this are committed; at most the log end. */
    private long highWatermark;
    /** The latest confirmation round received from the leader (R15). */
    private long seenRound;

    /**
     * @param sessions supplies session ids, increasing within this broker incarnation
     * @param highWatermark the last one known to this replica; capped at the log end offset
     */
    public FollowerState(int leaderEpoch, FollowerLog log, LongSupplier sessions, long highWatermark) {
        this.leaderEpoch = leaderEpoch;
        this.log = log;
        this.sessions = sessions;
        this.session = sessions.getAsLong();
        this.highWatermark = Math.min(highWatermark, log.logEnd());
    }

    /** Decides how to handle a response. {@code own} looks up epochs in the follower's log. */
    public FollowerStep onResponse(LeaderResponse response, EpochEnds own) {
        if (response.leaderEpoch() != leaderEpoch) {
            return new FollowerStep.Discard("the response is for leader epoch " + response.leaderEpoch());
        }
        if (response.session() != session) {
            return new FollowerStep.Discard("the response is for session " + response.session());
        }
        if (response.fetchOffset() != log.logEnd()) {
            return new FollowerStep.Discard("the response is for a fetch at " + response.fetchOffset());
        }
        if (response.maxBatchEpoch() > leaderEpoch) {
            return new FollowerStep.Discard("the response contains a batch of epoch " + response.maxBatchEpoch());
        }
        seenRound = Math.max(seenRound, response.round());
        if (response.diverging().isPresent()) {
            return onDivergence(response.diverging().get(), response.logStart(), own);
        }
        if (response.logStart() > log.logEnd()) {
            return new FollowerStep.RestartAt(response.logStart(), false);
        }
        return new FollowerStep.Append();
    }

    private FollowerStep onDivergence(EpochEnd leaders, long leaderLogStart, EpochEnds own) {
        EpochEnd ours = own.endOf(leaders.epoch());
        long target = Math.min(ours.endOffset(), leaders.endOffset());
        boolean common = leaders.epoch() != EpochEnd.NO_EPOCH && ours.epoch() != EpochEnd.NO_EPOCH;
        boolean reaches = leaderLogStart <= log.logStart() && log.logStart() <= leaders.endOffset();
        if (leaders.epoch() != EpochEnd.NO_EPOCH && ours.epoch() == EpochEnd.NO_EPOCH && reaches) {
            // All local batches have later epochs. Remove them and refetch from our log start, which the leader has.
            return new FollowerStep.TruncateTo(log.logStart(), log.logStart() < highWatermark);
        }
        if (!common || target < log.logStart()) {
            return new FollowerStep.RestartAt(leaderLogStart, leaderLogStart < highWatermark);
        }
        return new FollowerStep.TruncateTo(target, target < highWatermark);
    }

    /** The log was truncated or restarted as {@link #onResponse} decided. Keeps the high watermark within it (R11). */
    public void onTruncated(FollowerLog now) {
        log = now;
        session = sessions.getAsLong();
        highWatermark = Math.max(now.logStart(), Math.min(highWatermark, now.logEnd()));
    }

    /** The empty log moved back to the start of the batch that spans the leader's log start. Keeps the session. */
    public void onStartedWithin(FollowerLog now) {
        log = now;
    }

    /** The log grew, became durable, or dropped old records. */
    public void onLog(FollowerLog now) {
        Invariant.check(
                now.logEnd() >= log.logEnd(),
                "follower log end offset decreased from %d to %d",
                log.logEnd(),
                now.logEnd());
        log = now;
    }

    /** Makes the responses to all earlier fetches stale. */
    public void startSession() {
        session = sessions.getAsLong();
    }

    /** Adopts the leader's high watermark. Call it once the logs match and the response is appended (R9). */
    public void adoptHighWatermark(long leaders) {
        highWatermark = Math.max(highWatermark, Math.min(leaders, log.logEnd()));
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    public FollowerLog log() {
        return log;
    }

    public long session() {
        return session;
    }

    public long highWatermark() {
        return highWatermark;
    }

    public long seenRound() {
        return seenRound;
    }
}
