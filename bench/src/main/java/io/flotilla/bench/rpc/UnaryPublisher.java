package io.flotilla.bench.rpc;

import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.bench.load.LoadPublisher;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Calls Publish through a generated blocking stub, on one channel with default settings. Thread-safe. */
public final class UnaryPublisher implements LoadPublisher {
    private final ManagedChannel channel;
    private final StreamServiceGrpc.StreamServiceBlockingStub stub;
    private final String topic;

    public UnaryPublisher(String broker, String topic) {
        this.channel = Stubs.channel(broker).build();
        this.stub = StreamServiceGrpc.newBlockingStub(channel).withWaitForReady();
        this.topic = topic;
    }

    static PublishRequest request(String topic, List<byte[]> values) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        for (byte[] value : values) {
            request.addRecords(PublishRecord.newBuilder().setValue(UnsafeByteOperations.unsafeWrap(value)));
        }
        return request.build();
    }

    @Override
    public void publish(List<byte[]> values) {
        PublishResponse response = stub.withDeadlineAfter(1, TimeUnit.MINUTES).publish(request(topic, values));
        if (response.hasError() || response.getResultsCount() != values.size()) {
            throw new IllegalStateException("publishing " + values.size() + " records failed: " + response);
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
