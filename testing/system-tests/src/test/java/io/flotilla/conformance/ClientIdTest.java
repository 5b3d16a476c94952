package io.flotilla.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.InProcessCluster;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A client id reaches the group coordinator unchanged over every protocol. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientIdTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1);

    private static final String CLIENT_ID = "账单-café";
    private static final String TOPIC = "bills";
    private static final Duration POLL = Duration.ofMillis(100);

    @BeforeAll
    static void createTopic() {
        NODE.createTopic(new NewTopic(TOPIC, 1, 1));
    }

    @Test
    void javaClientIdIsPreserved() {
        try (Consumer consumer = new Consumer(NODE.config(Map.of("group.id", "java", "client.id", CLIENT_ID)))) {
            consumer.subscribe(List.of(TOPIC));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(POLL);
            }
            assertThat(clientIds("java")).containsExactly(CLIENT_ID);
        }
    }

    @Test
    void kafkaClientIdIsPreserved() {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                NODE.address(1),
                "group.id",
                "kafka",
                "group.protocol",
                "consumer",
                "client.id",
                CLIENT_ID);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(POLL);
            }
            assertThat(clientIds("kafka")).containsExactly(CLIENT_ID);
        }
    }

    @Test
    void stubClientIdIsPreservedThroughTheGateway() throws Exception {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("flotilla-client-id-bin", Metadata.BINARY_BYTE_MARSHALLER), CLIENT_ID.getBytes(UTF_8));
        ManagedChannel channel = ManagedChannelBuilder.forTarget(NODE.address(1))
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
        try {
            var call = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
            call.write(ConsumeRequest.newBuilder()
                    .setSubscribe(Subscribe.newBuilder().setGroup("stub").addTopics(TOPIC))
                    .build());
            boolean assigned = false;
            while (!assigned) {
                assigned = call.read().getAssignment().getTopicsCount() > 0;
            }
            assertThat(clientIds("stub")).containsExactly(CLIENT_ID);
        } finally {
            channel.shutdownNow();
        }
    }

    private static List<String> clientIds(String group) {
        return NODE.admin().groups().describeConsumerGroups(List.of(group)).get(0).orThrow().members().stream()
                .map(GroupMemberDescription::clientId)
                .toList();
    }
}
