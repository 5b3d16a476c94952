package io.flotilla.broker.replication.partition.request;

import io.flotilla.model.error.FlotillaError;

/**
 * Receives the progress of one append. Called on the loop, on a reader thread for the retry of a sparse sequence, or on
 * the caller's thread when the queue is full; must not block. With {@link Acks#NONE} neither {@link #onAcknowledged}
 * nor {@link #onFailed} is called.
 */
public interface AppendCallback {
    /** The request is about to be rejected because a record breaks these rules. Called before {@link #onConsumed}. */
    default void onInvalidRecords(RecordRules rules) {}

    /** The records' timestamps were replaced with the append time, because the topic has LogAppendTime. */
    default void onLogAppendTime() {}

    /** The request's buffer may be released. Called once, before the result. */
    default void onConsumed() {}

    /**
     * The batches are in the leader's log, not yet acknowledged. Later appends in this epoch get higher offsets, and
     * cannot be committed without them. Not called for a duplicate.
     */
    default void onLocalAppend() {}

    /** The request's acks are satisfied. */
    void onAcknowledged(AppendResult result);

    /** Not acknowledged; the error's outcome says whether it may still have been appended. */
    void onFailed(FlotillaError error);

    /** A callback that passes on only the result. */
    static AppendCallback of(ResultCallback<AppendResult> callback) {
        return new AppendCallback() {
            @Override
            public void onAcknowledged(AppendResult result) {
                callback.onResult(result);
            }

            @Override
            public void onFailed(FlotillaError error) {
                callback.onFailure(error);
            }
        };
    }
}
