package io.flotilla.system.compatibility;

import static io.flotilla.system.support.TransactionalRequests.errors;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.TransactionalRequests;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's transaction requests on a released node's data, before and after the feature level is raised. */
@Tag("process")
class KafkaTransactionsUpgradeTest {
    private static final String TOPIC = "idempotent";

    @Test
    void transactionsFailAtOnceBelowLevel10AndWorkFromIt(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/fc2caed/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of("transaction.state.log.num.partitions", "1"))) {
            data.awaitReady();
            Map<String, Object> config = Map.copyOf(data.config(Map.of("transactional.id", "payments")));
            String address = config.get("bootstrap.servers").toString();
            data.admin().upgradeFeatures(FeatureRange.TRANSACTIONS - 1);
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                assertThatThrownBy(producer::initTransactions)
                        .hasStackTraceContaining("transactions need feature level 10");
            }
            assertRequestsAreRejected(address);
            assertThat(data.admin().describeTopics()).doesNotContainKey("__transaction_state");

            data.admin().upgradeFeatures(FeatureRange.TRANSACTIONS);

            try (var admin = Admin.create(Map.of("bootstrap.servers", address));
                    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                assertThat(admin.describeFeatures().featureMetadata().get().finalizedFeatures())
                        .containsKey("transaction.version");
                producer.initTransactions();
                producer.beginTransaction();
                var sent = producer.send(new ProducerRecord<>(TOPIC, "key", "value"));
                producer.commitTransaction();
                assertThat(sent.get().hasOffset()).isTrue();
            }
        }
    }

    private static void assertRequestsAreRejected(String address) throws Exception {
        var producer = new TransactionalRequests("payments", 5, 0);
        try (var socket = new KafkaSocket(address)) {
            // The only error that librdkafka does not retry.
            assertThat(errors(socket.call(producer.findCoordinator(), 4, ApiMessage.class)))
                    .containsExactly(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
            Map.<ApiMessage, Integer>of(
                            producer.init(60_000), 5,
                            producer.addPartitions(TOPIC), 3,
                            producer.produce(TOPIC, Uuid.ZERO_UUID, 0, "v"), 12,
                            producer.addOffsets("group"), 4,
                            producer.commitOffset("group", TOPIC, 1), 5,
                            producer.end(true), 5,
                            producer.describe(), 0)
                    .forEach((request, version) -> assertThat(
                                    errors(TransactionalRequests.call(socket, request, version, ApiMessage.class)))
                            .as("%s", request)
                            .containsExactly(Errors.UNSUPPORTED_VERSION));
            assertThat(socket.call(new ListTransactionsRequestData(), 2, ApiMessage.class))
                    .isEqualTo(new ListTransactionsResponseData());
            assertThat(socket.call(new ApiVersionsRequestData(), 4, ApiVersionsResponseData.class)
                            .finalizedFeatures()
                            .find("transaction.version"))
                    .isNull();
        }
    }
}
