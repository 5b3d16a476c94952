package io.flotilla.sim.rpc;

import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.server.broker.Broker;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Lets simulated Kafka clients call a broker's request layer over the simulated network, without Kafka's wire format.
 * Requests and responses stay in a shared list, and only their indexes are sent. One instance per run.
 */
public final class ApiCalls {
    private static final String SERVICE = "flotilla.sim.ApiCalls";

    private final List<Object> objects = new ArrayList<>();
    private final MethodDescriptor<Object, Object> method = MethodDescriptor.newBuilder(new ByKey(), new ByKey())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(SERVICE + "/Call")
            .build();

    /** A call of the group API, which runs on the broker. */
    public interface Request<R> {
        CompletionStage<R> run(GroupApi api);
    }

    /** A call of any other API of the broker. */
    public interface BrokerRequest<R> {
        CompletionStage<R> run(Broker broker);
    }

    /** Its requests are a {@link Request} or a {@link BrokerRequest}. */
    public MethodDescriptor<Object, Object> method() {
        return method;
    }

    private final class ByKey implements Marshaller<Object> {
        @Override
        public InputStream stream(Object value) {
            objects.add(value);
            return new ByteArrayInputStream(ByteBuffer.allocate(Integer.BYTES)
                    .putInt(objects.size() - 1)
                    .array());
        }

        @Override
        public Object parse(InputStream key) {
            try {
                return objects.get(new DataInputStream(key).readInt());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    public ServerServiceDefinition serve(Broker broker) {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(
                        method,
                        ServerCalls.asyncUnaryCall((request, observer) -> ServiceBuilder.respond(
                                observer, () -> run(request, broker).<Object>thenApply(result -> result))))
                .build();
    }

    private static CompletionStage<?> run(Object request, Broker broker) {
        return request instanceof Request<?> ofGroups
                ? ofGroups.run(broker.groupApi())
                : ((BrokerRequest<?>) request).run(broker);
    }

    /** A client that uses one broker until a retriable error, such as NOT_COORDINATOR, and then picks one at random. */
    public final class Client {
        private static final int TIMEOUT_MS = 8_000;

        private final OsProcess process;
        private final Random random;
        private final List<ManagedChannel> channels;
        private int broker;

        public Client(Wire wire, List<Endpoint> brokers, OsProcess process, Random random) {
            this.process = process;
            this.random = random;
            this.channels = brokers.stream()
                    .map(endpoint -> wire.channel(process, endpoint))
                    .toList();
        }

        /** Exactly one of the callbacks runs, unless the process ends. */
        public <R> void call(Request<R> request, Consumer<R> onResponse, Consumer<ErrorCode> onError) {
            ClientCall<Object, Object> call = channels.get(broker).newCall(method, CallOptions.DEFAULT);
            var listener = new ClientCall.Listener<Object>() {
                private boolean done;

                @Override
                @SuppressWarnings("unchecked") // the response is the result of this Request<R>
                public void onMessage(Object response) {
                    done = true;
                    onResponse.accept((R) response);
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                    if (!done) {
                        done = true;
                        ErrorCode code = StatusErrors.ofFailure(status.asRuntimeException(trailers))
                                .code();
                        broker = code.mayPass() ? random.nextInt(channels.size()) : broker;
                        onError.accept(code);
                    }
                }
            };
            call.start(listener, new Metadata());
            call.request(1);
            call.sendMessage(request);
            call.halfClose();
            process.at(TIMEOUT_MS * World.MS, () -> {
                if (!listener.done) {
                    call.cancel("timed out", null);
                }
            });
        }
    }
}
