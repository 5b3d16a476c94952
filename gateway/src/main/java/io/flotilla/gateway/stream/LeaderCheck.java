package io.flotilla.gateway.stream;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.PartitionState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells a stream that it needs a leader which this broker cannot reach, or cannot find without the controller. Its
 * client must then move to another broker. Confined to the stream's loop.
 */
public final class LeaderCheck {
    /** Limits how often a client that returns to the same broker must reconnect. */
    private static final long FIRST_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final GatewayContext context;
    private final Supplier<List<Integer>> unreachable;
    private final Supplier<Stream<PartitionName>> needed;
    private long dueNanos;
    private @Nullable FlotillaError error;

    public LeaderCheck(
            GatewayContext context, Supplier<List<Integer>> unreachable, Supplier<Stream<PartitionName>> needed) {
        this.context = context;
        this.unreachable = unreachable;
        this.needed = needed;
        this.dueNanos = context.clock().nanos() + FIRST_CHECK_NANOS;
    }

    /** Checks again if that is due. Needs no timer: long polls and keepalives wake a stream. */
    public void advance(long nowNanos) {
        if (nowNanos < dueNanos) {
            return;
        }
        dueNanos = nowNanos + INTERVAL_NANOS;
        List<Integer> brokers = unreachable.get();
        boolean stale = context.controllerLost().getAsBoolean();
        error = brokers.isEmpty() && !stale
                ? null
                : needed.get()
                        .flatMap(name -> check(name, brokers, stale).stream())
                        .findFirst()
                        .orElse(null);
    }

    /** Why the stream should end; null again once its leaders respond or move. */
    public @Nullable FlotillaError error() {
        return error;
    }

    private Optional<FlotillaError> check(PartitionName name, List<Integer> brokers, boolean stale) {
        int leader = context.image()
                .get()
                .topics()
                .named(name.topic())
                .flatMap(topic -> topic.partition(name.partition()))
                .map(PartitionState::leader)
                .orElse(PartitionState.NO_LEADER);
        if (stale
                && (leader == PartitionState.NO_LEADER
                        || context.isolatedLeader().test(name))) {
            return Optional.of(GatewayContext.ISOLATED);
        } else if (brokers.contains(leader)) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.LEADER_NOT_AVAILABLE,
                    "this broker gets no response from broker " + leader + ", the leader of " + name
                            + "; retry on another broker"));
        }
        return Optional.empty();
    }
}
