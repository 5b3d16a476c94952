package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.DelayedFetch;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.TransactionMarker;

/**
 * A replica's behaviour in one leader epoch: leader, follower, read-only or inactive. The defaults reject requests that
 * need a leader. Loop thread only.
 */
public interface ReplicaRole {
    /** The error for requests that this role cannot serve. */
    FlotillaError unavailableError();

    /** This replica knows all offsets below this to be committed. */
    long highWatermark();

    int leaderEpoch();

    PartitionStatus status();

    /** Ends the role and fails its pending requests (R14). */
    default void end() {}

    /** Ends the role after a log failure, which its pending requests receive. */
    default void onLogFailed(DiskException cause) {
        end();
    }

    default void fetch(DelayedFetch fetch) {
        fetch.callback().onFailure(unavailableError());
    }

    default void cancel(DelayedFetch fetch) {}

    default void writeMarker(TransactionMarker marker, CallContext caller, ResultCallback<AppendResult> callback) {
        callback.onFailure(unavailableError());
    }

    default void findOffset(OffsetSearchParams params, ResultCallback<OffsetSearch> callback) {
        callback.onFailure(unavailableError());
    }

    default void findEpochEnd(EpochEndParams params, ResultCallback<EpochEndResult> callback) {
        callback.onFailure(unavailableError());
    }

    default void deleteRecords(DeleteRecordsParams params, ResultCallback<Long> callback) {
        callback.onFailure(unavailableError());
    }

    /** Enforces retention by time and size. */
    default void deleteOldSegments() {}

    /** Called on a tiered partition's leader when its manifest was opened or has changed. */
    default void onManifest(TieredLog tiered) {}

    default void onReplicaRequest(FollowerStream from, ReplicaRequest request, ReplicaResponseCallback callback) {
        request.reject(callback, unavailableError());
    }

    default void onReplicaStreamClosed(FollowerStream stream) {}

    default void onReplicaLost(FollowerStream stream) {}

    default void onStreamOpened(int leaderId) {}

    default void onResponse(int leaderId, ReceivedResponse response) {}

    /** Called in place of {@link #onResponse} for a response of this session whose batches were not kept. */
    default void onResponseDropped(int leaderId, long session) {}

    default void drain() {}

    default void afterPendingAcks(Runnable task) {
        task.run();
    }

    default void drainAsPlanned() {}

    default void cancelDrain() {}

    /** Called when the replica's reported offset may have changed, normally after an fsync. */
    default void onSynced(long nowNanos) {}

    /** Called at the end of a loop iteration that marked the partition dirty. */
    default void afterIteration(long nowNanos) {}

    /** Handles timeouts; returns whether another tick is needed. */
    default boolean onTick(long nowNanos) {
        return false;
    }
}
