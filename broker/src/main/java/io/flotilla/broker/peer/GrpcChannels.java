package io.flotilla.broker.peer;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Caches one channel per internal listener. A channel that failed to connect is replaced, because gRPC would delay its
 * next attempt by a second or more. Thread-safe; its creator closes it.
 */
public final class GrpcChannels implements AutoCloseable {
    /** The most recently used channels are kept even without a connection: their calls may be about to start. */
    private static final int RECENT_CHANNELS = 32;

    private final Function<Endpoint, ManagedChannel> factory;
    private final Map<Endpoint, ManagedChannel> channels = new LinkedHashMap<>(16, 0.75f, true);
    private final @Nullable GrpcRelay relay;
    private boolean closed;

    /** @param factory opens a channel without blocking; an in-process one for a node in this process */
    public GrpcChannels(Function<Endpoint, ManagedChannel> factory) {
        this(factory, null);
    }

    public GrpcChannels(Function<Endpoint, ManagedChannel> factory, @Nullable GrpcRelay relay) {
        this.factory = factory;
        this.relay = relay;
    }

    /** A channel through a third broker, while the link to the endpoint has failed. */
    public Optional<Channel> relayedTo(Endpoint endpoint) {
        return relay == null ? Optional.empty() : relay.channelTo(endpoint);
    }

    /** Starts checking whether the link to the endpoint has failed. */
    public void suspectLink(Endpoint endpoint) {
        if (relay != null) {
            relay.suspect(endpoint);
        }
    }

    /** The channel to an endpoint; after {@link #close} one on which every call fails. */
    public synchronized ManagedChannel to(Endpoint endpoint) {
        if (closed) {
            return factory.apply(endpoint).shutdownNow();
        } else if (!channels.containsKey(endpoint)) {
            closeUnused();
        }
        return channels.computeIfAbsent(endpoint, factory);
    }

    /** Nothing else removes the channel of a node that has left or changed its address. */
    private void closeUnused() {
        var oldestFirst = channels.values().iterator();
        for (int older = channels.size() - RECENT_CHANNELS; older > 0; older--) {
            ManagedChannel channel = oldestFirst.next();
            ConnectivityState state = channel.getState(false);
            if (state == ConnectivityState.IDLE || state == ConnectivityState.TRANSIENT_FAILURE) {
                oldestFirst.remove();
                channel.shutdown();
            }
        }
    }

    /** Discards the channel if the call failed in the transport. Calls in flight may still complete. */
    public void failed(Endpoint endpoint, ManagedChannel channel, Throwable failure) {
        if (isConnectionFailure(failure)) {
            synchronized (this) {
                channels.remove(endpoint, channel);
            }
            channel.shutdown();
        }
    }

    /** Drops the endpoint's channel if it failed to connect, so that the next call connects without a backoff. */
    public void discardIfFailed(Endpoint endpoint) {
        ManagedChannel channel;
        synchronized (this) {
            channel = channels.get(endpoint);
            if (channel == null || channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
                return;
            }
            channels.remove(endpoint);
        }
        channel.shutdown();
    }

    /**
     * Closes the channels of the other brokers that have been fenced, and fails their calls. After a network partition,
     * a new connection works sooner than one whose retransmissions have backed off.
     */
    public void abortCallsToFenced(BrokersImage before, BrokersImage after, int self) {
        for (BrokerRegistration broker : before.all()) {
            if (broker.brokerId() != self
                    && !broker.fenced()
                    && after.broker(broker.brokerId())
                            .map(BrokerRegistration::fenced)
                            .orElse(true)) {
                before.internalEndpoint(broker.brokerId()).ifPresent(this::abortCallsTo);
            }
        }
    }

    /** Closes the endpoint's channel, and fails its calls. */
    public void abortCallsTo(Endpoint endpoint) {
        Optional.ofNullable(remove(endpoint)).ifPresent(ManagedChannel::shutdownNow);
    }

    private synchronized @Nullable ManagedChannel remove(Endpoint endpoint) {
        return channels.remove(endpoint);
    }

    /** A server's errors carry details; transport failures have none. */
    private static boolean isConnectionFailure(Throwable failure) {
        if (Status.fromThrowable(failure).getCode() != Status.Code.UNAVAILABLE) {
            return false;
        }
        com.google.rpc.Status details = StatusProto.fromThrowable(failure);
        return details == null || details.getDetailsCount() == 0;
    }

    @Override
    public void close() {
        List<ManagedChannel> open;
        synchronized (this) {
            closed = true;
            open = new ArrayList<>(channels.values());
            channels.clear();
        }
        open.forEach(ManagedChannel::shutdownNow);
    }
}
