package io.flotilla.broker.coordinator.routing;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Fails a call as soon as the metadata moves its target. A frozen or cut-off broker does not close its connections, and
 * would hold the call until its deadline. Must be notified after the image is published. Thread-safe.
 *
 * <p>A queue's request for records is not failed this way, because its response may hold locks.
 */
public final class InFlightCalls implements MetadataListener {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Supplier<MetadataImage> image;
    /** By target, so that a change costs one check per target and none per call. No set is empty. Guarded by itself. */
    private final Map<Target, Set<CompletableFuture<?>>> calls = new LinkedHashMap<>();

    /** A broker, or NO_LEADER, as the leader of the partitions. */
    public record Target(int broker, List<PartitionId> partitions) {
        /** Neither a new epoch nor a deleted topic is a move: the same broker responds, and knows the outcome. */
        public boolean hasMoved(MetadataImage now) {
            return partitions.stream()
                    .anyMatch(id -> now.topics()
                            .partition(id)
                            .filter(state -> state.leader() != broker)
                            .isPresent());
        }

        /** Whether a commit to any of the partitions needs a second broker. */
        public boolean hasInSyncFollowers(MetadataImage now) {
            return partitions.stream()
                    .flatMap(id -> now.topics().partition(id).stream())
                    .anyMatch(state -> state.isr().size() > 1);
        }
    }

    /** @param image the applied metadata */
    public InFlightCalls(Supplier<MetadataImage> image) {
        this.image = image;
    }

    MetadataImage image() {
        return image.get();
    }

    /**
     * Returns the call. Once the target has moved, it fails as after a timeout: REQUEST_TIMED_OUT with outcome UNKNOWN.
     *
     * @param call must have a timeout of its own, because it is held until it completes
     */
    public <R> CompletableFuture<R> failOnMove(Target target, CompletableFuture<R> call) {
        boolean first;
        synchronized (calls) {
            Set<CompletableFuture<?>> same = calls.computeIfAbsent(target, absent -> new LinkedHashSet<>());
            first = same.isEmpty();
            same.add(call);
        }
        var unused = call.whenComplete((response, failure) -> remove(target, call));
        if (first) { // onChange may have run since the caller located the target
            failIfMoved(target);
        }
        return call;
    }

    private void remove(Target target, CompletableFuture<?> call) {
        synchronized (calls) {
            calls.computeIfPresent(target, (key, same) -> same.remove(call) && same.isEmpty() ? null : same);
        }
    }

    @Override
    public void onChange(MetadataChange change) {
        targets().forEach(this::failIfMoved);
    }

    List<Target> targets() {
        synchronized (calls) {
            return List.copyOf(calls.keySet());
        }
    }

    /**
     * Fails the calls to a broker whenever the predicate turns true for it, until the loop stops: the metadata of a
     * broker that is cut off never moves. Later calls are left alone, because the target may be reachable after all.
     */
    public void failOnCutOff(ControlLoop loop, IntPredicate isCutOffFrom) {
        pollCutOff(loop, isCutOffFrom, Set.of());
    }

    private void pollCutOff(ControlLoop loop, IntPredicate isCutOffFrom, Set<Integer> before) {
        loop.after(POLL_NANOS, () -> {
            Set<Integer> now = new TreeSet<>();
            for (BrokerRegistration broker : image.get().brokers().all()) {
                int id = broker.brokerId();
                if (isCutOffFrom.test(id) && now.add(id) && !before.contains(id)) {
                    targets().stream()
                            .filter(target -> target.broker() == id)
                            .forEach(target -> fail(target, "and the controller are silent; retry on another broker"));
                }
            }
            pollCutOff(loop, isCutOffFrom, now);
        });
    }

    /** Fails the current calls to these targets, because this broker is cut off from all other nodes. */
    public void failUnreachable(Predicate<Target> unreachable) {
        targets().stream()
                .filter(unreachable)
                .forEach(target -> fail(target, "or its followers cannot be reached; retry on another broker"));
    }

    private void failIfMoved(Target target) {
        if (target.hasMoved(image.get())) {
            fail(target, "lost its leadership before it responded");
        }
    }

    private void fail(Target target, String reason) {
        Set<CompletableFuture<?>> failed;
        synchronized (calls) {
            failed = calls.remove(target);
        }
        if (failed != null) {
            FlotillaException failure = FlotillaError.unknown(
                            ErrorCode.REQUEST_TIMED_OUT, "broker " + target.broker() + " " + reason)
                    .exception();
            failed.forEach(call -> call.completeExceptionally(failure));
        }
    }
}
