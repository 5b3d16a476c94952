package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A request that waits at several share partitions, until one has records. After its wait it still stays at those that
 * are loading or scanning, so that even a request without a wait gets the records that are in the log. Loop thread
 * only.
 */
final class AcquireRequest {

    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

    final AcquireParams params;

    /** The partition that reserved a record for the caller's previous request, if any. */
    final @Nullable PartitionId reservedBy;

    final CompletableFuture<AcquireResult> result;

    private final ControlLoop loop;
    private final Set<SharePartitionLeader> waitingAt = new LinkedHashSet<>();
    private final Map<PartitionId, FlotillaError> errors = new TreeMap<>();
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    private boolean started;
    private boolean expired;
    private boolean served;

    AcquireRequest(
            AcquireParams params,
            @Nullable PartitionId reservedBy,
            ControlLoop loop,
            CompletableFuture<AcquireResult> result) {
        this.params = params;
        this.reservedBy = reservedBy;
        this.loop = loop;
        this.result = result;
    }

    void waitAt(SharePartitionLeader partition) {
        waitingAt.add(partition);
        partition.add(this);
    }

    /** Call it after all partitions were added. */
    void start(long waitNanos) {
        started = true;
        if (result.isDone()) {
            leaveAll();
            return;
        }
        var unused = result.whenComplete((done, failure) -> loop.execute(() -> {
            timer.cancel();
            leaveAll();
        }));
        if (waitNanos > 0 && errors.isEmpty() && !waitingAt.isEmpty()) {
            timer = loop.after(waitNanos, this::expire);
        } else {
            expire();
        }
    }

    private void expire() {
        if (!expired && !result.isDone()) {
            expired = true;
            timer.cancel();
            timer = loop.after(GRACE_NANOS, () -> {
                FlotillaError slow = FlotillaError.notApplied(
                        ErrorCode.REQUEST_TIMED_OUT, "timed out loading, reading or storing the share partition");
                waitingAt.forEach(partition -> errors.put(partition.id(), slow));
                complete(null, null);
            });
            waitingAt.forEach(partition -> partition.onExpired(this));
            completeIfSettled();
        }
    }

    /** The partition has no records for this expired request, and has removed it. */
    void onEmpty(SharePartitionLeader partition) {
        waitingAt.remove(partition);
        completeIfSettled();
    }

    /** Ends the wait early, so that the caller can look for the partition's leader. */
    void onFailure(PartitionId id, FlotillaError error) {
        errors.put(id, error);
        waitingAt.removeIf(partition -> partition.id().equals(id));
        if (started) {
            expire();
            completeIfSettled();
        }
    }

    private void completeIfSettled() {
        if (waitingAt.isEmpty() && !served) {
            complete(null, null);
        }
    }

    /** Leaves all partitions, because one has records for it. */
    void claim() {
        served = true;
        leaveAll();
    }

    /** A stream asks again by itself, so an empty result promises nothing to its worker. */
    boolean isOfStream() {
        return params.streamBrokerEpoch() != 0;
    }

    boolean isServed() {
        return served;
    }

    private void leaveAll() {
        waitingAt.forEach(partition -> partition.remove(this));
        waitingAt.clear();
    }

    /** False if the caller has stopped waiting. */
    boolean complete(AcquireResult.@Nullable Locked locked, @Nullable PartitionId reservedBy) {
        return result.complete(
                new AcquireResult(locked, reservedBy, Collections.unmodifiableMap(new TreeMap<>(errors))));
    }
}
