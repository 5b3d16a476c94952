package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Requests that 0.3.0 stored as protobuf are retried once the gateway writes Kafka's encoding. */
@Tag("process")
class PublishUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("transaction.state.log.num.partitions", "1"))
            .running(Release.THIRD);

    private static final String TOPIC = "orders";
    private static final int RECORDS = 3_000;

    private final ManagedChannel channel =
            ManagedChannelBuilder.forTarget(CLUSTER.client(1)).usePlaintext().build();

    @AfterEach
    void closeChannel() {
        channel.shutdownNow();
    }

    @Test
    void retriesAreStoredOnce() throws Exception {
        CLUSTER.createTopic(TOPIC, 1, 1);
        var stub =
                StreamServiceGrpc.newBlockingV2Stub(channel).withWaitForReady().withDeadlineAfter(3, TimeUnit.MINUTES);
        String token = stub.createProducerToken(
                        CreateProducerTokenRequest.newBuilder().setTopic(TOPIC).build())
                .getProducerToken();
        PublishRequest request =
                severalBatches().setProducerToken(token).setSequence(0).build();
        var transaction = TransactRequest.newBuilder()
                .setTransactionalId("writer")
                .setSequence(0)
                .setTimeoutMs(60_000)
                .addTopics(TransactTopic.newBuilder().setTopic(TOPIC).addRecords(request.getRecords(0)))
                .build();
        List<PublishResult> duplicates = stub.publish(request).getResultsList().stream()
                .map(result -> result.toBuilder().setDuplicate(true).build())
                .toList();
        assertThat(stub.transact(transaction).getDuplicate()).isFalse();

        CLUSTER.upgradeAll(NodeProcess.distribution());
        channel.resetConnectBackoff();
        assertThat(stub.publish(request).getResultsList()).isEqualTo(duplicates);

        CLUSTER.admin().upgradeFeatures(FeatureRange.KAFKA_PUBLISH);
        CLUSTER.createTopic("later", 1, 1); // the broker has applied the level once it knows this topic
        assertThat(stub.publish(severalBatches().setTopic("later").build()).hasError())
                .isFalse();
        assertThat(stub.publish(request).getResultsList()).isEqualTo(duplicates);
        assertThat(stub.transact(transaction).getDuplicate()).isTrue();

        assertThat(stub.publish(request.toBuilder().setSequence(1).build())
                        .getResults(0)
                        .getOffset())
                .as("after the transaction's record and marker")
                .isEqualTo(RECORDS + 2);
        var readers = new EveryReader(CLUSTER, List.of());
        assertThat(readers.storedFormats(TOPIC)).containsExactlyInAnyOrder("protobuf NONE", "kafka NONE");
    }

    /** The first batch has only its own timestamps, the last only the broker's, and one between has both. */
    private static PublishRequest.Builder severalBatches() {
        var request = PublishRequest.newBuilder().setTopic(TOPIC);
        for (int i = 0; i < RECORDS; i++) {
            var record = request.addRecordsBuilder().setValue(ByteString.copyFrom(new byte[i % 500]));
            if (i % 3 == 0) {
                record.setKey(ByteString.copyFromUtf8("key " + i))
                        .addHeaders(Header.newBuilder().setKey("clé"));
            }
            if (i < RECORDS / 2) {
                record.setTimestampMs(System.currentTimeMillis() - i);
            }
        }
        return request;
    }
}
