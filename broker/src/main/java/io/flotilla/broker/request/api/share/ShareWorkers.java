package io.flotilla.broker.request.api.share;

import com.google.common.base.Ascii;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.QueueWorker;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The clients that have lately asked this leader for records of a share group. It serves only descriptions and the
 * check before a queue's deletion, so it is not stored, and the least recent client makes room for a new one.
 * Thread-safe.
 */
public final class ShareWorkers {
    /** About 1.5 MiB with usual names. */
    static final int ENTRIES_MAX = 4_096;

    static final int LISTED_MAX = 1_000;
    public static final long EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final int NAME_CHARS_MAX = 128;

    private final Clock clock;

    /** When each last asked; the least recent comes first. */
    private final Map<Entry, Long> seenNanos = new LinkedHashMap<>();

    private record Entry(String group, QueueWorker worker) {}

    public ShareWorkers(Clock clock) {
        this.clock = clock;
    }

    /** A client of the gateway. */
    public static QueueWorker worker(CallContext caller, int workerId) {
        return worker(caller.listener().equals(CallContext.HTTP_LISTENER) ? "HTTP" : "gRPC", caller, workerId);
    }

    static QueueWorker worker(String protocol, CallContext caller, int workerId) {
        return QueueWorker.newBuilder()
                .setProtocol(protocol)
                .setClientId(Ascii.truncate(caller.clientId(), NAME_CHARS_MAX, "..."))
                .setHost(caller.host())
                .setWorkerId(workerId)
                .build();
    }

    synchronized void onRequest(String group, QueueWorker worker) {
        if (group.length() <= TopicName.LENGTH_MAX) { // no queue has a longer name
            var entry = new Entry(group, worker);
            seenNanos.remove(entry);
            seenNanos.put(entry, clock.nanos());
            evict();
        }
    }

    synchronized List<QueueWorker> list(String group) {
        evict();
        long nowNanos = clock.nanos();
        return merge(seenNanos.entrySet().stream()
                .filter(seen -> seen.getKey().group().equals(group))
                .map(seen -> seen.getKey().worker().toBuilder()
                        .setLastRequestAgeMs(TimeUnit.NANOSECONDS.toMillis(nowNanos - seen.getValue()))
                        .build())
                .toList());
    }

    private void evict() {
        Iterator<Long> oldest = seenNanos.values().iterator();
        while (oldest.hasNext() && (clock.nanos() - oldest.next() >= EXPIRY_NANOS || seenNanos.size() > ENTRIES_MAX)) {
            oldest.remove();
        }
    }

    /** Each worker with its latest request, the most recent first. */
    public static List<QueueWorker> merge(List<QueueWorker> workers) {
        Map<QueueWorker, QueueWorker> latest = new LinkedHashMap<>();
        workers.stream()
                .sorted(Comparator.comparingLong(QueueWorker::getLastRequestAgeMs))
                .forEachOrdered(worker -> latest.putIfAbsent(
                        worker.toBuilder().clearLastRequestAgeMs().build(), worker));
        return latest.values().stream().limit(LISTED_MAX).toList();
    }
}
