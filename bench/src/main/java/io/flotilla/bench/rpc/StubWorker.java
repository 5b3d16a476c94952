package io.flotilla.bench.rpc;

import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Calls ReceiveStream as the only worker of a share group, and accepts every record. Used by one thread. */
public final class StubWorker implements LoadConsumer {
    private static final int PREFETCH = 500;

    private final ManagedChannel channel;
    private final BlockingClientCall<ReceiveStreamRequest, ReceiveStreamResponse> call;
    private final Listener listener;

    public StubWorker(String broker, String topic, String group, Listener listener) {
        this.channel = Stubs.channel(broker).build();
        this.call = StreamServiceGrpc.newBlockingV2Stub(channel).receiveStream();
        this.listener = listener;
        var subscription =
                QueueSubscription.newBuilder().setGroup(group).addTopics(topic).setPrefetch(PREFETCH);
        try {
            call.write(
                    ReceiveStreamRequest.newBuilder().setSubscribe(subscription).build());
        } catch (StatusException | InterruptedException e) {
            throw new IllegalStateException("subscribe failed", e);
        }
    }

    @Override
    public Polled poll() {
        try {
            ReceiveStreamResponse response;
            do {
                response = call.read(1, TimeUnit.SECONDS);
                if (response.getResultsList().stream().anyMatch(AcknowledgeResult::hasError)) {
                    throw new IllegalStateException("an acknowledgement failed: " + response.getResultsList());
                }
            } while (response.getRecordsCount() == 0);
            var accepts = ReceiveStreamRequest.newBuilder().setDeferrable(true);
            long bytes = 0;
            for (ReceivedRecord received : response.getRecordsList()) {
                byte[] value = received.getRecord().getValue().toByteArray();
                listener.onValue(value);
                bytes += value.length;
                accepts.addAcknowledgementsBuilder().setReceipt(received.getReceipt());
            }
            call.write(accepts.build());
            return new Polled(response.getRecordsCount(), bytes);
        } catch (TimeoutException e) {
            return new Polled(0, 0);
        } catch (StatusException | InterruptedException e) {
            throw new IllegalStateException("receive failed", e);
        }
    }

    @Override
    public void toBeginning() {
        throw new UnsupportedOperationException("a share group receives each record once");
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
