package io.flotilla.sim.queue;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.rpc.StubClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Takes records from a ReceiveStream, and lets a few reach the processing timeout. It sometimes cancels or half-closes
 * the stream, and then opens another on a random broker.
 */
final class StreamWorker extends StubWorker {
    private static final int LOCK_MS = 6_000;

    StreamWorker(Setup setup) {
        super(setup);
    }

    @Override
    void receive() {
        new Subscription().start();
    }

    private final class Subscription {
        private final Delivery.Request request = new Delivery.Request(nowMs(), LOCK_MS, false);
        private final StubClient.Call<ReceiveStreamRequest> call =
                client.call(StreamServiceGrpc.getReceiveStreamMethod(), name, this::onResponse, this::onClose);
        /** The acknowledgements of each request, in order. */
        private final List<List<Ack>> sent = new ArrayList<>();

        private boolean open = true;

        void start() {
            call.send(ReceiveStreamRequest.newBuilder()
                    .setSubscribe(QueueSubscription.newBuilder()
                            .setGroup(group.name())
                            .addAllTopics(topics())
                            .setPrefetch((1 + random.nextInt(10)) % 10) // 0 adapts
                            .setLockMs(LOCK_MS)
                            .setProcessingTimeoutMs(3_000))
                    .build());
            within(20_000, () -> {
                if (open) {
                    open = false;
                    Runnable end = random.nextBoolean() ? call::cancel : call::halfClose;
                    end.run();
                }
            });
        }

        private void onResponse(ReceiveStreamResponse response) {
            if (response.getConfirmedRequest() > 0) {
                onResults(sent.get((int) response.getConfirmedRequest() - 1), response.getResultsList());
            }
            List<Delivery> deliveries = onReceived(response.getRecordsList(), request);
            for (Delivery delivery : deliveries) { // the broker releases it unannounced if the connection breaks
                delivery.released = true;
                delivery.releasedMs = 0;
                delivery.retryMs = 0;
            }
            if (!deliveries.isEmpty()) {
                checker.count("stream responses");
                work(random.nextInt(10) == 0 ? 6_000 : 2_000, () -> acknowledge(deliveries));
            }
        }

        private void acknowledge(List<Delivery> deliveries) {
            if (open) {
                List<Ack> acks = deliveries.stream()
                        .map(delivery -> ack(delivery, outcomeOf(delivery), -1))
                        .toList();
                sent.add(acks);
                call.send(ReceiveStreamRequest.newBuilder()
                        .addAllAcknowledgements(messages(acks))
                        .setDeferrable(sent.size() % 2 == 0)
                        .build());
            }
        }

        private void onClose(Optional<FlotillaError> error) {
            open = false;
            within(1_000, StreamWorker.this::receive);
        }
    }
}
