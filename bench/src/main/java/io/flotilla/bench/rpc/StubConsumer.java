package io.flotilla.bench.rpc;

import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Reads with StreamService.Consume as the only member of a new group, and acks every delivery. Not thread-safe. */
public final class StubConsumer implements LoadConsumer {
    /** As in the Python and Node libraries. */
    private static final int GROWN_BATCH_RECORDS = 5_000;

    private final ManagedChannel channel;
    private final String topic;
    private BlockingClientCall<ConsumeRequest, ConsumeResponse> call;

    public StubConsumer(String broker, String topic) {
        this.channel = ManagedChannelBuilder.forTarget(broker).usePlaintext().build();
        this.topic = topic;
        this.call = join(channel, topic);
    }

    /** Waits for the assignment, so that the initial rebalance delay is not measured. */
    private static BlockingClientCall<ConsumeRequest, ConsumeResponse> join(ManagedChannel channel, String topic) {
        var call = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
        try {
            var subscribe = Subscribe.newBuilder()
                    .setGroup(UUID.randomUUID().toString())
                    .addTopics(topic)
                    .setMaxGrownBatchRecords(GROWN_BATCH_RECORDS);
            call.write(ConsumeRequest.newBuilder().setSubscribe(subscribe).build());
            ConsumeResponse response;
            do {
                response = call.read();
            } while (response.getAssignment().getTopicsCount() == 0);
            return call;
        } catch (StatusException | InterruptedException e) {
            throw new IllegalStateException("subscribe failed", e);
        }
    }

    @Override
    public LoadConsumer.Polled poll() {
        try {
            ConsumeResponse response;
            do {
                response = call.read(1, TimeUnit.SECONDS);
            } while (response.getRecordsCount() == 0);
            long bytes = 0;
            for (ConsumedRecord record : response.getRecordsList()) {
                bytes += record.getValue().size();
            }
            call.write(
                    ConsumeRequest.newBuilder().setAck(response.getDeliveryId()).build(), 1, TimeUnit.MINUTES);
            return new LoadConsumer.Polled(response.getRecordsCount(), bytes);
        } catch (TimeoutException e) {
            return new LoadConsumer.Polled(0, 0);
        } catch (StatusException | InterruptedException e) {
            throw new IllegalStateException("consume failed", e);
        }
    }

    @Override
    public void toBeginning() {
        call.cancel("starting over", null);
        call = join(channel, topic);
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
