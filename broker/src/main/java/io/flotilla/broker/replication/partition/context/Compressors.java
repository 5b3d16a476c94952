package io.flotilla.broker.replication.partition.context;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.compress.Compressor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides a broker's threads and memory for recompression among topics, so that a topic with a slow codec, or whose
 * appends wait, leaves some to the others. Topics take turns. The tasks of one topic start in order, so none waits for
 * the memory of a later one. Thread-safe; does not own the executor.
 */
public final class Compressors {
    private static final int MEMORY_SHARES = 4;

    private final Executor threads;
    private final int tasksPerTopicMax;
    private final long bytesMax;

    /** Grows to the number of threads that compress at the same time. Most recently used first. */
    private final Deque<Compressor> idle = new ConcurrentLinkedDeque<>();

    /** The topics that have a task that waits, runs or holds memory. */
    private final Map<TopicId, Share> shares = new LinkedHashMap<>();

    /** The topics whose next task is within their own limits, in the order of their turns. */
    private final Set<Share> ready = new LinkedHashSet<>();

    private long reservedBytes;

    /** As {@link #reservedBytes}, without what each topic holds beyond its quarter. */
    private long bytesWithinShares;

    /**
     * @param threads more than {@code tasksPerTopicMax}
     * @param bytesMax only a few small tasks start while this much is reserved, and none of a topic that holds a
     *     quarter of it
     */
    public Compressors(Executor threads, int tasksPerTopicMax, long bytesMax) {
        this.threads = threads;
        this.tasksPerTopicMax = tasksPerTopicMax;
        this.bytesMax = bytesMax;
    }

    /**
     * The recompression of one request.
     *
     * @param bytes the memory that is reserved while it runs
     * @param work returns the size of its result, which stays reserved until it is passed to {@link #release}
     * @param onDone runs afterwards, on the same thread
     */
    public record Task(TopicId topic, long bytes, LongSupplier work, Runnable onDone) {}

    private static final class Share {
        final Deque<Task> waiting = new ArrayDeque<>(1);
        int running;
        long bytes;
    }

    /** Runs the work on the calling thread, with a compressor that it must not keep. */
    public <T> T withCompressor(Function<Compressor, T> work) {
        Compressor pooled = idle.poll();
        Compressor compressor = pooled == null ? new Compressor() : pooled;
        try {
            T result = work.apply(compressor);
            idle.push(compressor);
            return result;
        } catch (RuntimeException e) {
            compressor.close(); // it may hold part of this batch
            throw e;
        }
    }

    /** The partitions bound the number of waiting tasks. */
    public void submit(Task task) {
        enqueue(task);
        startReady();
    }

    /** Frees the memory of a task's result. */
    public void release(TopicId topic, long bytes) {
        update(topic, 0, -bytes);
        startReady();
    }

    public synchronized long reservedBytes() {
        return reservedBytes;
    }

    private synchronized void enqueue(Task task) {
        share(task.topic()).waiting.add(task);
        update(task.topic(), 0, 0);
    }

    private void startReady() {
        for (Task next = reserveNext(); next != null; next = reserveNext()) {
            Task task = next;
            threads.execute(() -> run(task));
        }
    }

    private synchronized @Nullable Task reserveNext() {
        Share share = nextShare();
        if (share == null) {
            return null;
        }
        ready.remove(share);
        Task task = share.waiting.remove();
        update(task.topic(), 1, task.bytes());
        return task;
    }

    /** Small tasks pass large ones that wait, but only within half of the memory, so that they cannot starve them. */
    private @Nullable Share nextShare() {
        boolean full = reservedBytes >= bytesMax;
        if (full && bytesWithinShares >= bytesMax / 2) {
            return null;
        }
        for (Share share : ready) {
            if (!full || share.bytes + share.waiting.element().bytes() <= bytesMax / MEMORY_SHARES) {
                return share;
            }
        }
        return null;
    }

    private void run(Task task) {
        update(task.topic(), -1, task.work().getAsLong() - task.bytes());
        task.onDone().run();
        startReady();
    }

    private synchronized void update(TopicId topic, int runningDelta, long bytesDelta) {
        Share share = share(topic);
        share.running += runningDelta;
        bytesWithinShares -= Math.min(share.bytes, bytesMax / MEMORY_SHARES);
        share.bytes += bytesDelta;
        bytesWithinShares += Math.min(share.bytes, bytesMax / MEMORY_SHARES);
        reservedBytes += bytesDelta;
        if (share.waiting.isEmpty()) {
            if (share.running == 0 && share.bytes == 0) {
                shares.remove(topic);
            }
        } else if (share.running < tasksPerTopicMax && share.bytes < bytesMax / MEMORY_SHARES) {
            ready.add(share);
        }
    }

    private Share share(TopicId topic) {
        return shares.computeIfAbsent(topic, absent -> new Share());
    }
}
