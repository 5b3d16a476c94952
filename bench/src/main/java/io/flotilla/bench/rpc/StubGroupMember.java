package io.flotilla.bench.rpc;

import io.flotilla.bench.load.PartitionListener;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A member that uses StreamService.Consume with its defaults, and moves to the next broker when its call fails. */
public final class StubGroupMember {
    private static final long RETRY_MS = 100;

    private StubGroupMember() {}

    /** Starts at the broker with the given index, and runs until the thread is interrupted. */
    public static void run(List<String> brokers, int first, String topic, String group, PartitionListener listener) {
        var subscribe = Subscribe.newBuilder().setGroup(group).addTopics(topic).build();
        try {
            for (int index = first; ; index++) {
                consume(brokers.get(index % brokers.size()), subscribe, listener);
                TimeUnit.MILLISECONDS.sleep(RETRY_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void consume(String broker, Subscribe subscribe, PartitionListener listener)
            throws InterruptedException {
        ManagedChannel channel =
                ManagedChannelBuilder.forTarget(broker).usePlaintext().build();
        try {
            var call = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
            call.write(ConsumeRequest.newBuilder().setSubscribe(subscribe).build());
            for (ConsumeResponse response = call.read(); response != null; response = call.read()) {
                response.getRecordsList()
                        .forEach(record -> listener.onRecord(record.getPartition(), record.getOffset()));
                call.write(ConsumeRequest.newBuilder()
                        .setAck(response.getDeliveryId())
                        .build());
            }
        } catch (StatusException e) {
            System.err.println("the call to " + broker + " failed: " + e.getStatus());
        } finally {
            channel.shutdownNow();
        }
    }
}
