package io.flotilla.bench.rpc;

import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.load.OffsetLedger;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Reads with StreamService.Consume as the only member of a new group, and acks every delivery. Not thread-safe. */
public final class StubConsumer implements LoadConsumer {
    /** As in the Python and Node libraries. */
    private static final int GROWN_BATCH_RECORDS = 5_000;

    private final ManagedChannel channel;
    private final String topic;
    private final @Nullable Listener listener;
    private final OffsetLedger offsets = new OffsetLedger();
    private BlockingClientCall<ConsumeRequest, ConsumeResponse> call;

    /** Only counts the values. */
    public StubConsumer(String broker, String topic) {
        this(broker, topic, null);
    }

    public StubConsumer(String broker, String topic, @Nullable Listener listener) {
        this.listener = listener;
        this.channel = Stubs.channel(broker).build();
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
            Polled polled = Stubs.receive(response.getRecordsList(), offsets, listener);
            call.write(
                    ConsumeRequest.newBuilder().setAck(response.getDeliveryId()).build(), 1, TimeUnit.MINUTES);
            return polled;
        } catch (TimeoutException e) {
            return new LoadConsumer.Polled(0, 0);
        } catch (StatusException | InterruptedException e) {
            throw new IllegalStateException("consume failed", e);
        }
    }

    @Override
    public void toBeginning() {
        call.cancel("starting over", null);
        offsets.clear();
        call = join(channel, topic);
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
