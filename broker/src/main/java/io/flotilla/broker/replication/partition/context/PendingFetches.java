package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.DelayedFetch;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.ReadingCallback;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.error.FlotillaError;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Consumer fetches that wait for the high watermark or for the disk. One per leader epoch; loop thread only. */
public final class PendingFetches {
    private final PartitionContext context;
    /** In arrival order. A fetch is removed only after its response, so that a log failure can still fail it. */
    private final Set<DelayedFetch> delayed = new LinkedHashSet<>();
    /** The delayed fetches that wait for the disk. They do not expire, because their records exist. */
    private final Map<DelayedFetch, DiskRead> reads = new HashMap<>();

    /** Those that wait for remote storage, which has its own timeout. */
    private final Set<DelayedFetch> downloading = new HashSet<>();

    /** The high watermark at the last completion attempt. */
    private long lastHighWatermark = -1;

    public PendingFetches(PartitionContext context) {
        this.context = context;
    }

    public boolean isEmpty() {
        return delayed.isEmpty();
    }

    public boolean isFull() {
        return delayed.size() >= context.settings().pendingFetchesMax();
    }

    /** Completes the fetch if possible, and delays it otherwise. Requires an offset at or below the log end. */
    public void completeOrDelay(DelayedFetch fetch, long highWatermark, int leaderEpoch) {
        if (fetch.cancelled()) {
            return;
        }
        delayed.add(fetch);
        if (tryComplete(fetch, highWatermark, leaderEpoch, isExpired(fetch))) {
            delayed.remove(fetch);
        }
    }

    /** Completes the fetches that the new high watermark satisfies. */
    public void onHighWatermark(long highWatermark, int leaderEpoch) {
        if (highWatermark == lastHighWatermark) {
            return;
        }
        lastHighWatermark = highWatermark;
        delayed.removeIf(fetch -> fetch.cancelled() || tryComplete(fetch, highWatermark, leaderEpoch, false));
    }

    /** Completes expired fetches with the records available. */
    public void expire(long nowNanos, long highWatermark, int leaderEpoch) {
        delayed.removeIf(fetch -> fetch.cancelled()
                || (nowNanos - fetch.params().deadlineNanos() >= 0
                        && tryComplete(fetch, highWatermark, leaderEpoch, true)));
    }

    public void cancel(DelayedFetch fetch) {
        delayed.remove(fetch);
        downloading.remove(fetch);
        DiskRead read = reads.remove(fetch);
        if (read != null) {
            read.cancel();
        }
    }

    public void fail(FlotillaError error) {
        lastHighWatermark = -1; // a truncation may lower it
        failFrom(Long.MIN_VALUE, error);
    }

    /** Fails the fetches at or above the offset. */
    public void failFrom(long offset, FlotillaError error) {
        List<DelayedFetch> failed = delayed.stream()
                .filter(fetch -> fetch.params().offset() >= offset)
                .toList();
        failed.forEach(this::cancel);
        failed.forEach(fetch -> fetch.callback().onFailure(error));
    }

    private boolean isExpired(DelayedFetch fetch) {
        return context.nowNanos() - fetch.params().deadlineNanos() >= 0;
    }

    /** Completes the fetch and returns true, unless it has to wait for the disk or for more bytes. */
    private boolean tryComplete(DelayedFetch fetch, long highWatermark, int leaderEpoch, boolean expired) {
        FetchParams params = fetch.params();
        int bytesMax = Math.min(params.maxBytes(), params.maxBatchBytes());
        CommittedLog log = CommittedLog.of(context.log(), highWatermark, leaderEpoch, context.tiered());
        if (reads.containsKey(fetch) || downloading.contains(fetch)) {
            return false;
        }
        if (log.isRemote(params.offset())) {
            return readRemote(fetch, log);
        }
        if (!log.isCached(params, context.services().readers())) {
            if (fetch.callback() instanceof ReadingCallback reader) {
                reader.onReadable(log, params);
                return true;
            }
            reads.put(
                    fetch,
                    DiskRead.start(
                            context,
                            params.offset(),
                            fetch.readClass(),
                            () -> log.slice(params),
                            read -> onRead(fetch, log, bytesMax, read)));
            return false;
        }
        LogSlice slice = log.slice(params);
        if (slice == null) {
            fetch.callback()
                    .onFailure(context.errors()
                            .outOfRange(
                                    params.offset(),
                                    log.logStart(),
                                    context.log().logEnd()));
            return true;
        }
        return tryRespond(fetch, log, slice, bytesMax, expired);
    }

    /** Returns whether the fetch is complete. A failure here says nothing about the local log. */
    private boolean readRemote(DelayedFetch fetch, CommittedLog log) {
        FetchParams params = fetch.params();
        if (fetch.callback() instanceof ReadingCallback reader) {
            reader.onReadable(log, params);
            return true;
        }
        downloading.add(fetch);
        var unused = log.at(params.offset())
                .thenCompose(chunk -> context.services()
                        .readers()
                        .read(chunk.view(), params.offset(), fetch.readClass(), () -> chunk.slice(params)))
                .whenComplete((slice, failure) -> context.execute(() -> {
                    boolean wanted = downloading.remove(fetch) && delayed.remove(fetch) && !fetch.cancelled();
                    if (slice != null && wanted) {
                        tryRespond(fetch, log, slice, 0, true);
                    } else if (slice != null) {
                        slice.close();
                    } else if (wanted) {
                        fetch.callback().onFailure(RemoteReader.errorOf(failure));
                    }
                }));
        return false;
    }

    private void onRead(DelayedFetch fetch, CommittedLog log, int bytesMax, DiskRead read) {
        reads.remove(fetch);
        if (fetch.cancelled()) {
            return;
        }
        LogSlice slice = read.take();
        if (slice != null && tryRespond(fetch, log, slice, bytesMax, isExpired(fetch))) {
            delayed.remove(fetch);
        } else if (slice == null || lastHighWatermark > log.highWatermark()) {
            completeOrDelay(fetch, Math.max(lastHighWatermark, log.highWatermark()), log.leaderEpoch());
        }
    }

    private boolean tryRespond(DelayedFetch fetch, CommittedLog log, LogSlice slice, int bytesMax, boolean expired) {
        FetchParams params = fetch.params();
        if (slice.length() > params.maxBatchBytes()) {
            slice.close();
            fetch.callback().onFailure(context.errors().batchTooLargeForClient(slice.length(), params.maxBatchBytes()));
            return true;
        }
        // A slice ends with its segment: if committed records follow it, waiting cannot make it larger.
        boolean all = slice.isEmpty() || slice.nextOffset() >= log.readableEnd(params.readCommitted());
        if (all && slice.length() < Math.min(params.minBytes(), bytesMax) && !expired) {
            slice.close();
            return false;
        }
        fetch.callback().onResult(log.result(slice));
        return true;
    }
}
