package io.flotilla.sim.rpc;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/** A client process with plain gRPC channels. Each call goes to a random broker, as through a load balancer. */
public final class StubClient {
    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("flotilla-client-id", Metadata.ASCII_STRING_MARSHALLER);
    private static final long KEEPALIVE_NANOS = 5 * World.SECOND;

    private final Wire wire;
    private final OsProcess process;
    private final Random random;
    private final List<ManagedChannel> channels;

    /** @param name unique in the run; seeds the client's random streams */
    public StubClient(Wire wire, List<Endpoint> brokers, int host, String name) {
        this.wire = wire;
        this.random = wire.world().random(name);
        this.process = new OsProcess(wire.world(), host, new Delays(wire.world().random("delays " + name)), () -> 0);
        this.channels =
                brokers.stream().map(broker -> wire.channel(process, broker)).toList();
        process.every(KEEPALIVE_NANOS, () -> wire.ping(process));
    }

    public OsProcess process() {
        return process;
    }

    public Random random() {
        return random;
    }

    /** Ends the process, which closes its connections. */
    public void kill() {
        process.end();
        wire.ended(process);
    }

    /** Runs the task after a random delay. */
    public void within(int maxMs, Runnable task) {
        process.at((1 + random.nextInt(maxMs)) * World.MS, task);
    }

    /** Makes a unary call. It ends once, without a response if it fails or times out. */
    public <Q, R> void unary(
            MethodDescriptor<Q, R> method, String clientId, long timeoutNanos, Q request, Consumer<Optional<R>> then) {
        List<R> responses = new ArrayList<>();
        boolean[] closed = {false};
        Call<Q> call = call(method, clientId, responses::add, error -> {
            closed[0] = true;
            then.accept(responses.stream().findFirst());
        });
        call.send(request);
        call.halfClose();
        process.at(timeoutNanos, () -> {
            if (!closed[0]) {
                call.cancel();
            }
        });
    }

    /** Starts a call. {@code onClose} gets its error, if any, and also runs after the client cancels. */
    public <Q, R> Call<Q> call(
            MethodDescriptor<Q, R> method,
            String clientId,
            Consumer<R> onResponse,
            Consumer<Optional<FlotillaError>> onClose) {
        return call(random.nextInt(channels.size()), method, clientId, onResponse, onClose);
    }

    /** @param broker an index, modulo the number of brokers */
    public <Q, R> Call<Q> call(
            int broker,
            MethodDescriptor<Q, R> method,
            String clientId,
            Consumer<R> onResponse,
            Consumer<Optional<FlotillaError>> onClose) {
        ManagedChannel channel = channels.get(broker % channels.size());
        Trace trace = process.world().trace();
        trace.say(clientId, "calls %s on %s", method.getFullMethodName(), channel.authority());
        Metadata headers = new Metadata();
        headers.put(CLIENT_ID, clientId);
        ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        onResponse.accept(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        Optional<FlotillaError> error = status.isOk()
                                ? Optional.empty()
                                : Optional.of(StatusErrors.ofFailure(status.asRuntimeException(trailers)));
                        error.ifPresent(cause -> trace.say(clientId, "call failed: %s", cause));
                        onClose.accept(error);
                    }
                },
                headers);
        call.request(Integer.MAX_VALUE);
        return new Call<>(call);
    }

    /** The sending side of a call. */
    public static final class Call<Q> {
        private final ClientCall<Q, ?> call;

        private Call(ClientCall<Q, ?> call) {
            this.call = call;
        }

        public void send(Q request) {
            call.sendMessage(request);
        }

        public void halfClose() {
            call.halfClose();
        }

        public void cancel() {
            call.cancel("cancelled by the application", null);
        }
    }
}
