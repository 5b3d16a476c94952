package io.flotilla.chaos.workload;

import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.EpochResult;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.OffsetsForLeaderEpochRequest;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Looks up leader epochs, which the Java client does not expose. */
public final class GrpcEpochs {
    private GrpcEpochs() {}

    /** The offset after the batches of this epoch and earlier ones; empty unless the broker leads the partition. */
    public static OptionalLong endOffset(String broker, TopicPartition partition, int epoch) {
        var request = OffsetsForLeaderEpochRequest.newBuilder();
        request.addQueriesBuilder()
                .setPartition(partition.partition())
                .setAskedEpoch(epoch)
                .getTopicBuilder()
                .setName(partition.topic());
        ManagedChannel channel = ManagedChannelBuilder.forTarget(broker)
                .proxyDetector(address -> null)
                .usePlaintext()
                .build();
        try {
            EpochResult result = LogServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(1, TimeUnit.MINUTES)
                    .offsetsForLeaderEpoch(request.build())
                    .getResults(0);
            return result.hasError() ? OptionalLong.empty() : OptionalLong.of(result.getEndOffset());
        } finally {
            channel.shutdownNow();
        }
    }
}
