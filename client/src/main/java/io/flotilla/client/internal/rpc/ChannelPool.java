package io.flotilla.client.internal.rpc;

import io.flotilla.model.id.Endpoint;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * One channel per broker. A disconnected channel is discarded, so that the next attempt connects immediately and the
 * client's backoff applies instead of gRPC's, which grows to minutes. Thread-safe. Closed by the client that creates
 * it.
 */
public final class ChannelPool implements BrokerChannels, AutoCloseable {
    private static final long CLOSE_MS = 1_000;

    private final Function<Endpoint, ManagedChannel> factory;
    private final Map<Endpoint, ManagedChannel> channels = new HashMap<>();
    private boolean closed;

    /** @param factory creates a broker's channel on demand */
    public ChannelPool(Function<Endpoint, ManagedChannel> factory) {
        this.factory = factory;
    }

    /** The channel to a broker; throws IllegalStateException after close. */
    @Override
    public synchronized ManagedChannel to(Endpoint broker) {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
        return channels.computeIfAbsent(broker, factory);
    }

    @Override
    public void discardUnlessReady(Endpoint broker) {
        discard(broker, channel -> channel.getState(false) != ConnectivityState.READY);
    }

    /** Fails the calls on the broker's channel if it meets the condition. The next call connects again. */
    void discard(Endpoint broker, Predicate<ManagedChannel> condition) {
        ManagedChannel lost;
        synchronized (this) {
            ManagedChannel channel = channels.get(broker);
            if (channel == null || !condition.test(channel)) {
                return;
            }
            lost = channels.remove(broker);
        }
        if (lost != null) {
            lost.shutdownNow();
        }
    }

    @Override
    public void close() {
        Map<Endpoint, ManagedChannel> open;
        synchronized (this) {
            closed = true;
            open = new HashMap<>(channels);
            channels.clear();
        }
        open.values().forEach(ManagedChannel::shutdownNow);
        try {
            for (ManagedChannel channel : open.values()) {
                channel.awaitTermination(CLOSE_MS, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
