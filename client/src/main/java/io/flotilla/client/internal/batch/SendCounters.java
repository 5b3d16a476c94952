package io.flotilla.client.internal.batch;

import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicLong;

/** A producer's counters since its creation. Written by its loop; readable from any thread. */
public final class SendCounters {
    private final AtomicLong recordsSent = new AtomicLong();
    private final AtomicLong recordsFailed = new AtomicLong();
    private final AtomicLong recordsRetried = new AtomicLong();
    private final AtomicLong batchesSent = new AtomicLong();
    private final AtomicLong batchBytes = new AtomicLong();
    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong bytesSent = new AtomicLong();
    private final AtomicLong responses = new AtomicLong();
    private final AtomicLong latencyNanos = new AtomicLong();
    private final AtomicLong latencyNanosMax = new AtomicLong();
    /** The send times of the requests that completed since the last {@link #settle}. */
    private final ArrayDeque<Long> justAnswered = new ArrayDeque<>();

    /** A snapshot of the counters. */
    public record Totals(
            long recordsSent,
            long recordsFailed,
            long recordsRetried,
            long batchesSent,
            long batchBytes,
            long requests,
            long bytesSent,
            long responses,
            long latencyNanos,
            long latencyNanosMax) {}

    public Totals totals() {
        return new Totals(
                recordsSent.get(),
                recordsFailed.get(),
                recordsRetried.get(),
                batchesSent.get(),
                batchBytes.get(),
                requests.get(),
                bytesSent.get(),
                responses.get(),
                latencyNanos.get(),
                latencyNanosMax.get());
    }

    void sent(int records, int encodedBytes, boolean again) {
        requests.incrementAndGet();
        bytesSent.addAndGet(encodedBytes);
        if (again) {
            recordsRetried.addAndGet(records);
        } else {
            recordsSent.addAndGet(records);
            batchesSent.incrementAndGet();
            batchBytes.addAndGet(encodedBytes);
        }
    }

    void failed(int records) {
        recordsFailed.addAndGet(records);
    }

    void onResponse(long sentNanos) {
        justAnswered.add(sentNanos);
    }

    /** Records the latency of completed requests. Response callbacks do not know the time. */
    void settle(long nowNanos) {
        for (Long sent = justAnswered.poll(); sent != null; sent = justAnswered.poll()) {
            long took = Math.max(0, nowNanos - sent);
            responses.incrementAndGet();
            latencyNanos.addAndGet(took);
            latencyNanosMax.accumulateAndGet(took, Math::max);
        }
    }
}
