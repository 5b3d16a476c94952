package io.flotilla.broker.request.network;

import com.google.common.primitives.Ints;
import io.flotilla.broker.loop.ControlLoop;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the responses that describe many partitions, one at a time and as the {@link MemoryBudget} has room. The
 * oldest and the smallest request take turns. A waiting request holds no response, and its stream or connection is
 * already counted. Thread-safe.
 */
public final class LargeResponses {
    /** A response with at most this many partitions has about 20 KB, and is built by the calling thread. */
    public static final int INLINE_PARTITIONS_MAX = 500;

    /** The encoded size of a partition with three replicas. */
    private static final int PARTITION_BYTES = 42;

    private static final long PAUSE_NANOS = 100_000_000L;

    private final ControlLoop loop;
    private final MemoryBudget budget;

    // Confined to the loop.
    private final Set<Job<?>> byAge = new LinkedHashSet<>();
    private final NavigableSet<Job<?>> bySize =
            new TreeSet<>(Comparator.<Job<?>>comparingInt(Job::bytes).thenComparingLong(Job::number));
    private long submitted;
    private boolean scheduled;
    private boolean smallestNext;

    /** What may still be built before the next pause, although memory is short. */
    private long creditBytes;

    private @Nullable Shared shared;

    private record Job<R>(long number, int bytes, Supplier<R> builder, CompletableFuture<R> result) {
        void run() {
            try {
                result.complete(builder.get());
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        }
    }

    private record Shared(Object key, Object response) {}

    public LargeResponses(ControlLoop loop, MemoryBudget budget) {
        this.loop = loop;
        this.budget = budget;
    }

    public static boolean isLarge(int partitions) {
        return partitions > INLINE_PARTITIONS_MAX;
    }

    /** The builder or a continuation must charge the response before it returns. Cancel the result to stop waiting. */
    public <R> CompletableFuture<R> submit(int partitions, Supplier<R> builder) {
        if (!isLarge(partitions)) {
            return CompletableFuture.supplyAsync(builder, Runnable::run);
        }
        var result = new CompletableFuture<R>();
        loop.execute(() ->
                add(new Job<>(submitted++, Ints.saturatedCast((long) partitions * PARTITION_BYTES), builder, result)));
        return result;
    }

    /**
     * Lets consecutive waiting requests with equal keys share an immutable response. Only for the builder of a large
     * response.
     */
    public <R> R share(Object key, Class<R> type, Supplier<R> builder) {
        if (shared == null || !shared.key().equals(key)) {
            shared = new Shared(key, builder.get());
        }
        return type.cast(shared.response());
    }

    private void add(Job<?> job) {
        byAge.add(job);
        bySize.add(job);
        var unused = job.result().whenComplete((response, failure) -> {
            if (job.result().isCancelled()) {
                loop.execute(() -> remove(job));
            }
        });
        if (!scheduled) {
            scheduled = true;
            loop.execute(this::buildNext);
        }
    }

    private void remove(Job<?> job) {
        byAge.remove(job);
        bySize.remove(job);
    }

    private void buildNext() {
        if (byAge.isEmpty()) {
            scheduled = false;
            shared = null;
            return;
        }
        Job<?> job = smallestNext ? bySize.first() : byAge.iterator().next();
        if (!admit(job.bytes())) {
            creditBytes = budget.limitBytes() / 64;
            loop.after(PAUSE_NANOS, this::buildNext);
            return;
        }
        remove(job);
        smallestNext = !smallestNext;
        job.run();
        loop.execute(this::buildNext);
    }

    /** Slows down when memory is short, but does not stop: producers can keep it short indefinitely. */
    private boolean admit(int bytes) {
        if (budget.spareBytes() >= bytes) {
            return true;
        }
        if (creditBytes <= 0 || !budget.makeRoom(bytes)) {
            return false;
        }
        creditBytes -= bytes;
        return true;
    }
}
