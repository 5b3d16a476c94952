package io.flotilla.broker.membership.registration;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A controller on which the test completes each call. */
final class ScriptedController implements ControllerClient {
    final List<Registration> registrations = new ArrayList<>();
    final List<CompletableFuture<Registered>> registrationResults = new ArrayList<>();
    final List<List<Proposal>> proposals = new ArrayList<>();
    final List<CompletableFuture<List<Optional<FlotillaError>>>> proposalResults = new ArrayList<>();
    final List<CompletableFuture<ProducerIdBlock>> blocks = new ArrayList<>();
    final List<CompletableFuture<Long>> barriers = new ArrayList<>();
    final List<Opened> streams = new ArrayList<>();
    Endpoint active = new Endpoint("node1", 9093);

    /** One heartbeat stream that the broker opened. */
    static final class Opened implements HeartbeatStream {
        final Endpoint node;
        final HeartbeatSink sink;
        final List<Heartbeat> heartbeats = new ArrayList<>();
        boolean closed;
        boolean abandoned;

        Opened(Endpoint node, HeartbeatSink sink) {
            this.node = node;
            this.sink = sink;
        }

        Heartbeat latest() {
            return heartbeats.get(heartbeats.size() - 1);
        }

        void responds(boolean fenced, boolean mayShutDown) {
            sink.onResponse(new HeartbeatResult(fenced, mayShutDown, 0, 0, Optional.empty()));
        }

        void rejects(FlotillaError error) {
            sink.onResponse(new HeartbeatResult(false, false, 0, 0, Optional.of(error)));
        }

        @Override
        public Endpoint controller() {
            return node;
        }

        @Override
        public void send(Heartbeat heartbeat) {
            heartbeats.add(heartbeat);
        }

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public void abandon() {
            abandoned = true;
        }
    }

    @Override
    public CompletionStage<Registered> register(Registration registration) {
        registrations.add(registration);
        return pendingCall(registrationResults);
    }

    @Override
    public CompletionStage<List<Optional<FlotillaError>>> propose(long brokerEpoch, List<Proposal> batch) {
        proposals.add(batch);
        return pendingCall(proposalResults);
    }

    @Override
    public CompletionStage<Long> barrier(long brokerEpoch) {
        return pendingCall(barriers);
    }

    @Override
    public CompletionStage<ProducerIdBlock> allocateProducerIds(long brokerEpoch) {
        return pendingCall(blocks);
    }

    @Override
    public HeartbeatStream openHeartbeats(HeartbeatSink sink) {
        Opened stream = new Opened(active, sink);
        streams.add(stream);
        return stream;
    }

    @Override
    public void activeControllerIs(Endpoint controller) {
        active = controller;
    }

    Opened stream() {
        return streams.get(streams.size() - 1);
    }

    static <T> T last(List<T> list) {
        return list.get(list.size() - 1);
    }

    private static <T> CompletableFuture<T> pendingCall(List<CompletableFuture<T>> calls) {
        CompletableFuture<T> call = new CompletableFuture<>();
        calls.add(call);
        return call;
    }
}
