package io.flotilla.sim.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * One client process's calls to partition leaders and coordinators. It keeps each leader that it has looked up until a
 * call fails, so it also reaches deposed leaders.
 */
public final class BrokerCalls {
    private static final long TIMEOUT_NANOS = 4 * World.SECOND;

    private final OsProcess process;
    private final Random random;
    private final Function<PartitionId, Optional<Endpoint>> lookup;
    private final MethodDescriptor<Object, Object> apiMethod;
    private final Map<Endpoint, ManagedChannel> channels = new LinkedHashMap<>();
    private final Map<PartitionId, ManagedChannel> leaders = new TreeMap<>();

    /** One request, which can be sent again. Exactly one callback runs, unless the process ends. */
    public interface Call<R> {
        void send(Consumer<R> onResult, Consumer<FlotillaError> onFailure);

        /** Converts the response; the function throws a FlotillaException for one that holds an error. */
        default <T> Call<T> map(Function<R, T> convert) {
            return (onResult, onFailure) -> send(
                    response -> {
                        T result;
                        try {
                            result = convert.apply(response);
                        } catch (FlotillaException e) {
                            onFailure.accept(e.error());
                            return;
                        }
                        onResult.accept(result);
                    },
                    onFailure);
        }
    }

    public BrokerCalls(
            Wire wire,
            List<Endpoint> brokers,
            OsProcess process,
            Random random,
            Function<PartitionId, Optional<Endpoint>> lookup) {
        this.process = process;
        this.random = random;
        this.lookup = lookup;
        this.apiMethod = wire.apiCalls().method();
        brokers.forEach(broker -> channels.put(broker, wire.channel(process, broker)));
    }

    /** @param target the partition whose leader gets the request; any broker does if it is empty or has none */
    public <Q, R> Call<R> rpc(Optional<PartitionId> target, MethodDescriptor<Q, R> method, Q request) {
        return (onResult, onFailure) ->
                send(target.map(this::leaderOf).orElseGet(this::anyBroker), method, request, onResult, onFailure);
    }

    /** As {@link #rpc}, for an API without a gRPC service. */
    @SuppressWarnings("unchecked") // the response is the result of this request
    public <R> Call<R> api(Optional<PartitionId> target, ApiCalls.BrokerRequest<R> request) {
        return rpc(target, apiMethod, request).map(response -> (R) response);
    }

    /** Makes the next calls look their leaders up again. */
    public void refresh() {
        leaders.clear();
    }

    private ManagedChannel anyBroker() {
        return List.copyOf(channels.values()).get(random.nextInt(channels.size()));
    }

    private ManagedChannel leaderOf(PartitionId partition) {
        return leaders.computeIfAbsent(
                partition, absent -> lookup.apply(partition).map(channels::get).orElseGet(this::anyBroker));
    }

    private <Q, R> void send(
            ManagedChannel channel,
            MethodDescriptor<Q, R> method,
            Q request,
            Consumer<R> onResult,
            Consumer<FlotillaError> onFailure) {
        ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
        boolean stream = !method.getType().clientSendsOneMessage();
        var listener = new ClientCall.Listener<R>() {
            private boolean done;

            @Override
            public void onMessage(R response) {
                done = true;
                if (stream) {
                    call.cancel("one request per stream", null);
                }
                onResult.accept(response);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                if (!done) {
                    done = true;
                    onFailure.accept(
                            status.getCode() == Status.Code.CANCELLED
                                    ? FlotillaError.unknown(
                                            ErrorCode.REQUEST_TIMED_OUT, "no response from " + channel.authority())
                                    : StatusErrors.ofFailure(status.asRuntimeException(trailers)));
                }
            }
        };
        call.start(listener, new Metadata());
        call.request(1);
        call.sendMessage(request);
        if (!stream) {
            call.halfClose();
        }
        process.at(TIMEOUT_NANOS, () -> call.cancel("timed out", null));
    }
}
