package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.InProcessCluster;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Consume through a generated stub that compresses its call. */
@Timeout(120)
class CompressedConsumeTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    private final AtomicLong responseWireBytes = new AtomicLong();

    @Test
    void deliveriesArriveCompressedAndInOrderAndAcknowledgementsCommit() {
        NODE.createTopic(new NewTopic("events", 1, 1));
        // Every other delivery is too small to be compressed.
        List<String> values = IntStream.range(0, 400)
                .mapToObj(i -> (i + " ").repeat(i / 10 % 2 == 0 ? 1_000 : 1))
                .toList();
        var subscribe =
                Subscribe.newBuilder().setGroup("billing").addTopics("events").setMaxBatchRecords(10);
        try (var client = new QueueClient(NODE.address(1), "events")) {
            client.publish(values.toArray(String[]::new));
            var stub = StreamServiceGrpc.newStub(client.stubs.streams().getChannel())
                    .withCompression("gzip")
                    .withInterceptors(new WireBytes());

            assertThat(consume(new ConsumeStream(stub, subscribe), values.size()))
                    .isEqualTo(values);
            assertThat(responseWireBytes)
                    .hasValueBetween(1, String.join("", values).length() / 10);

            client.publish("next");
            assertThat(consume(new ConsumeStream(stub, subscribe), 1)).containsExactly("next");
        }
    }

    private static List<String> consume(ConsumeStream stream, int count) {
        try (stream) {
            var records = stream.awaitRecords(count);
            stream.ackAll();
            stream.leave();
            return records.stream()
                    .map(record -> record.getValue().toStringUtf8())
                    .toList();
        }
    }

    private final class WireBytes extends ClientStreamTracer.Factory implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(method, options.withStreamTracerFactory(this));
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void inboundWireSize(long bytes) {
                    responseWireBytes.addAndGet(bytes);
                }
            };
        }
    }
}
