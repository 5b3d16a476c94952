package io.flotilla.conformance;

import static io.flotilla.system.support.TransactionalRequests.errors;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.TransactionalRequests;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The limits that Kafka's transaction requests meet here, but not in Kafka. */
class KafkaTransactionLimitsTest {
    private static final int QUOTA_BYTES = 64 << 10;
    private static final int IDS = Integer.getInteger("flotilla.transactional.ids", 2_000);

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "transaction.coordinator.max.bytes",
                    Integer.toString(QUOTA_BYTES),
                    "transaction.state.log.num.partitions",
                    "3"));

    @Test
    void abandonedIdsStopAtTheQuotaAndAnExistingProducerStillCommits() throws Exception {
        try (KafkaSocket socket = NODE.connect(1)) {
            TransactionalRequests.call(
                    socket, TransactionalRequests.of("running").findCoordinator(), 4, ApiMessage.class);
            init(socket, "running");

            int admitted = 1;
            for (int i = 0; i < IDS; i++) {
                List<Errors> errors = errors(init(socket, "abandoned-" + i));
                assertThat(errors).isSubsetOf(Errors.POLICY_VIOLATION);
                admitted += errors.isEmpty() ? 1 : 0;
            }

            assertThat(admitted).isBetween(QUOTA_BYTES / 1_024, QUOTA_BYTES / 512);
            assertThat(TransactionalRequests.call(
                                    socket, new ListTransactionsRequestData(), 2, ListTransactionsResponseData.class)
                            .transactionStates())
                    .hasSize(admitted);
            InitProducerIdResponseData restarted = init(socket, "running");
            var producer = new TransactionalRequests("running", restarted.producerId(), restarted.producerEpoch());
            assertThat(errors(TransactionalRequests.call(socket, producer.addOffsets("group"), 4, ApiMessage.class)))
                    .isEmpty();
            assertThat(errors(TransactionalRequests.call(socket, producer.end(true), 4, ApiMessage.class)))
                    .isEmpty();
            assertThat(NODE.log())
                    .anyMatch(line -> line.contains("transaction.coordinator.max.bytes is " + QUOTA_BYTES));
        }
    }

    @Test
    void listTransactionsRejectsAPatternThatIsTooLarge() throws Exception {
        try (KafkaSocket socket = NODE.connect(1)) {
            for (String pattern : List.of("((a{1000}){1000}){1000}", "[" + "a".repeat(8_192) + "]")) {
                var request = new ListTransactionsRequestData().setTransactionalIdPattern(pattern);

                assertThat(errors(TransactionalRequests.call(socket, request, 2, ApiMessage.class)))
                        .containsExactly(Errors.INVALID_REGULAR_EXPRESSION);
            }
        }
    }

    private static InitProducerIdResponseData init(KafkaSocket socket, String id) {
        return TransactionalRequests.call(
                socket, TransactionalRequests.of(id).init(60_000), 5, InitProducerIdResponseData.class);
    }
}
