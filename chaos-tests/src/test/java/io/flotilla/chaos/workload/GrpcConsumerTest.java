package io.flotilla.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class GrpcConsumerTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

    private final CompletableFuture<StreamObserver<ConsumeResponse>> stream = new CompletableFuture<>();
    private Runnable beforeFirstAck = () -> {};

    @Test
    @Timeout(30)
    void memberDoesNotBlockOnAStreamThatClosedWithUnreadResponses(@TempDir Path folder) throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new OneRecord())
                .build()
                .start();
        String endpoint = "127.0.0.1:" + server.getPort();
        Path file = folder.resolve("history");
        try (HistoryWriter history = new HistoryWriter(file, new OpCounter());
                GrpcBrokers brokers = new GrpcBrokers(endpoint)) {
            Load load = new Load(endpoint, PARTITION.topic(), 1, history, false);
            beforeFirstAck = () -> {
                stream.join().onNext(record(1));
                stream.join().onNext(record(2));
                stream.join().onError(Status.UNAVAILABLE.asException());
                // A round trip on the same connection proves that the client's transport has the trailers.
                var unused = StreamServiceGrpc.newBlockingStub(brokers.channel(0))
                        .publish(PublishRequest.getDefaultInstance());
                load.end();
            };
            GrpcConsumer.run(load, brokers, 0, false, new SplittableRandom(1));
        } finally {
            server.shutdownNow();
        }
        assertThat(Files.readAllLines(file))
                .filteredOn(line -> line.contains("\"poll\""))
                .hasSize(3);
        assertThat(Files.readString(file)).containsPattern("handled_error.*UNAVAILABLE");
    }

    private static ConsumeResponse record(long offset) {
        return ConsumeResponse.newBuilder()
                .setDeliveryId(offset + 1)
                .addRecords(ConsumedRecord.newBuilder()
                        .setTopic(PARTITION.topic())
                        .setOffset(offset)
                        .setValue(ByteString.copyFrom(Payload.encode(PARTITION, offset + 1))))
                .build();
    }

    /** Runs beforeFirstAck when the history timestamps its third operation, which is the first commit. */
    private final class OpCounter implements Clock {
        private long ops;

        @Override
        public long nanos() {
            if (++ops == 3) {
                beforeFirstAck.run();
            }
            return ops;
        }

        @Override
        public long wallMs() {
            return 0;
        }
    }

    private final class OneRecord extends StreamServiceGrpc.StreamServiceImplBase {
        @Override
        public void publish(PublishRequest request, StreamObserver<PublishResponse> responses) {
            responses.onNext(PublishResponse.getDefaultInstance());
            responses.onCompleted();
        }

        @Override
        public StreamObserver<ConsumeRequest> consume(StreamObserver<ConsumeResponse> responses) {
            responses.onNext(record(0));
            stream.complete(responses);
            return new StreamObserver<>() {
                @Override
                public void onNext(ConsumeRequest request) {}

                @Override
                public void onError(Throwable cause) {}

                @Override
                public void onCompleted() {}
            };
        }
    }
}
