package io.flotilla.broker.request.network;

import io.flotilla.model.wire.MessageBytes;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Counts a Produce stream from another broker's gateway against the {@link MemoryBudget}. Its requests must not wait
 * for memory, because two gateways could each hold what the other needs. So a request that does not fit is served
 * anyway, and the stream reads no further until it has been appended. Thread-safe.
 */
public final class ForwardedProduceCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R>
        implements CallMemory {
    private final MemoryBudget.Connection memory;

    /** The size of the request being delivered. Call thread only. */
    private int requestBytes;

    private int requestsOverBudget;
    private int withheldDemand;

    private ForwardedProduceCall(ServerCall<Q, R> call, MemoryBudget.Connection memory) {
        super(call);
        this.memory = memory;
    }

    /** Counts the requests that the service retains. All peers together get the share of one client connection. */
    public static ServerServiceDefinition intercept(ServerServiceDefinition service, MemoryBudget budget) {
        MemoryBudget.Connection peers = budget.connect(neverEvictedWithoutCharges -> {});
        return ServerInterceptors.intercept(
                ServerInterceptors.useMarshalledMessages(service, MessageBytes.UNPARSED), new ServerInterceptor() {
                    @Override
                    public <I, O> ServerCall.Listener<I> interceptCall(
                            ServerCall<I, O> call, Metadata headers, ServerCallHandler<I, O> next) {
                        return new ForwardedProduceCall<>(call, peers).start(next, headers);
                    }
                });
    }

    private ServerCall.Listener<Q> start(ServerCallHandler<Q, R> service, Metadata headers) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service.startCall(this, headers)) {
            @Override
            public void onMessage(Q message) {
                try {
                    requestBytes = ((InputStream) message).available();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                super.onMessage(message);
            }
        };
    }

    @Override
    public Attributes getAttributes() {
        return super.getAttributes().toBuilder().set(ATTRIBUTE, this).build();
    }

    @Override
    public Runnable retainRequest() {
        MemoryBudget.Reservation reservation = memory.reserve(requestBytes, () -> {});
        if (reservation.isGranted()) {
            return reservation::release;
        }
        update(1, 0);
        return () -> {
            reservation.release();
            update(-1, 0);
        };
    }

    @Override
    public void request(int messages) {
        update(0, messages);
    }

    private void update(int overBudget, int demand) {
        int granted;
        synchronized (this) {
            requestsOverBudget += overBudget;
            withheldDemand += demand;
            granted = requestsOverBudget == 0 ? withheldDemand : 0;
            withheldDemand -= granted;
        }
        if (granted > 0) {
            super.request(granted);
        }
    }

    /** Does nothing: the forwarding broker already charges its own client for per-request state. */
    @Override
    public void charge(long bytes) {}

    @Override
    public void release(long bytes) {}
}
