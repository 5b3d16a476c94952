package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.segment.ReadClass;

/** A cancellable consumer fetch that has not completed yet. */
public final class DelayedFetch {
    private final FetchParams params;
    private final ReadClass readClass;
    private final ResultCallback<FetchResult> callback;
    /** Written by the caller's thread, read by the loop. */
    private volatile boolean cancelled;

    public DelayedFetch(FetchParams params, ReadClass readClass, ResultCallback<FetchResult> callback) {
        this.params = params;
        this.readClass = readClass;
        this.callback = callback;
    }

    public FetchParams params() {
        return params;
    }

    public ResultCallback<FetchResult> callback() {
        return callback;
    }

    public ReadClass readClass() {
        return readClass;
    }

    public boolean cancelled() {
        return cancelled;
    }

    public void cancel() {
        cancelled = true;
    }
}
