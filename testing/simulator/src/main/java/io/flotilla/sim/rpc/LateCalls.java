package io.flotilla.sim.rpc;

import io.flotilla.proto.internal.v1.CheckpointServiceGrpc;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.KvStoreServiceGrpc;
import io.flotilla.proto.internal.v1.ManifestServiceGrpc;
import io.flotilla.proto.internal.v1.SchemaStoreServiceGrpc;
import io.flotilla.proto.internal.v1.ShareServiceGrpc;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.flotilla.sim.world.OsProcess;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/**
 * Delays single calls of one method between nodes, or their responses, so that later calls overtake them. A delayed
 * request runs even if its sender has given up. One instance per run.
 */
public final class LateCalls {
    private static final int REPEATS = 4;

    private final Map<String, Supplier<Delay>> delays = new TreeMap<>();

    private final Map<String, IntConsumer> triggers = new TreeMap<>();

    /** The calls that can be delayed. */
    public enum Method {
        ALTER_PARTITION(ControllerServiceGrpc.getAlterPartitionMethod()),
        ENLIST(TransactionCoordinationServiceGrpc.getEnlistMethod()),
        WRITE_MARKERS(TransactionCoordinationServiceGrpc.getWriteMarkersMethod()),
        RESOLVE(TransactionCoordinationServiceGrpc.getResolveMethod()),
        FORWARD(TransactionCoordinationServiceGrpc.getForwardTransactionMethod()),
        COORDINATE(CoordinationServiceGrpc.getCoordinateMethod()),
        SHARE(ShareServiceGrpc.getShareMethod()),
        KV(KvStoreServiceGrpc.getKvMethod()),
        SCHEMA(SchemaStoreServiceGrpc.getSchemaStoreMethod()),
        MANIFEST(ManifestServiceGrpc.getManifestMethod()),
        CHECKPOINT(CheckpointServiceGrpc.getCheckpointStepMethod());

        private final String fullName;

        Method(MethodDescriptor<?, ?> descriptor) {
            this.fullName = descriptor.getFullMethodName();
        }
    }

    /**
     * The extra latency of one call.
     *
     * @param repeatNanos if positive, the request arrives a few more times at this interval, as from deposed senders
     */
    public record Delay(long requestNanos, long responseNanos, long repeatNanos) {
        public static final Delay NONE = new Delay(0, 0, 0);
    }

    /** Passes the receiver's host to the action, once, just before the next call of the method runs. */
    public void beforeNext(Method method, IntConsumer action) {
        triggers.put(method.fullName, action);
    }

    /** Draws a delay for each call of the method that starts from now on. */
    public void delay(Method method, Supplier<Delay> delay) {
        delays.put(method.fullName, delay);
    }

    public ServerServiceDefinition intercept(OsProcess process, ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                String method = call.getMethodDescriptor().getFullMethodName();
                Optional.ofNullable(triggers.remove(method)).ifPresent(action -> action.accept(process.node()));
                Delay delay = delays.getOrDefault(method, () -> Delay.NONE).get();
                if (delay.equals(Delay.NONE)) {
                    return next.startCall(call, headers);
                }
                if (delay.repeatNanos() > 0) {
                    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
                        @Override
                        public void onMessage(Q request) {
                            super.onMessage(request);
                            for (int i = 1; i <= REPEATS; i++) {
                                process.at(i * delay.repeatNanos(), () -> {
                                    ServerCall.Listener<Q> again =
                                            next.startCall(new LateCall<>(call, never -> {}), headers);
                                    again.onMessage(request);
                                    again.onHalfClose();
                                    again.onComplete(); // its response is dropped
                                });
                            }
                        }
                    };
                }
                var late = new LateCall<>(call, task -> process.at(delay.responseNanos(), task));
                return new LateListener<>(
                        next.startCall(late, headers), task -> process.at(delay.requestNanos(), task));
            }
        });
    }

    private static final class LateCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private final Executor later;

        LateCall(ServerCall<Q, R> call, Executor later) {
            super(call);
            this.later = later;
        }

        @Override
        public void sendMessage(R message) {
            later.execute(() -> super.sendMessage(message));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            later.execute(() -> super.close(status, trailers));
        }
    }

    private static final class LateListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final Executor later;

        LateListener(ServerCall.Listener<Q> listener, Executor later) {
            super(listener);
            this.later = later;
        }

        @Override
        public void onHalfClose() { // starts the handler of a call with one request
            later.execute(super::onHalfClose);
        }

        @Override
        public void onCancel() {
            later.execute(super::onCancel);
        }
    }
}
