package io.flotilla.gateway.stream;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells a stream that it needs a leader which this broker cannot reach. The controller keeps a leader that the other
 * nodes reach, so the client must move to another broker. Confined to the stream's loop.
 */
public final class LeaderCheck {
    /** Lets a client that returns to the same broker make progress on its other partitions. */
    private static final long FIRST_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final GatewayContext context;
    private final Supplier<List<Integer>> unreachable;
    private final Supplier<Stream<PartitionName>> needed;
    private long dueNanos;

    public LeaderCheck(
            GatewayContext context, Supplier<List<Integer>> unreachable, Supplier<Stream<PartitionName>> needed) {
        this.context = context;
        this.unreachable = unreachable;
        this.needed = needed;
        this.dueNanos = context.clock().nanos() + FIRST_CHECK_NANOS;
    }

    /**
     * Returns the error that should end the stream, if any. Needs no timer: long polls and keepalives wake a stream.
     */
    public @Nullable FlotillaError poll(long nowNanos) {
        if (nowNanos < dueNanos) {
            return null;
        }
        dueNanos = nowNanos + INTERVAL_NANOS;
        List<Integer> brokers = unreachable.get();
        if (brokers.isEmpty()) {
            return null;
        }
        return needed.get()
                .flatMap(name -> context
                        .image()
                        .get()
                        .topics()
                        .named(name.topic())
                        .flatMap(topic -> topic.partition(name.partition()))
                        .filter(state -> brokers.contains(state.leader()))
                        .map(state -> error(name, state.leader()))
                        .stream())
                .findFirst()
                .orElse(null);
    }

    private static FlotillaError error(PartitionName partition, int leader) {
        return FlotillaError.notApplied(
                ErrorCode.LEADER_NOT_AVAILABLE,
                "this broker gets no response from broker " + leader + ", the leader of " + partition
                        + "; retry on another broker");
    }
}
