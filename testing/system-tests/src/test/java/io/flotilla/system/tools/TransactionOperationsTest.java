package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.util.concurrent.Futures;
import io.flotilla.cli.Main;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TransactionDescription;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.AclBinding;
import io.flotilla.proto.v1.AclResourceType;
import io.flotilla.proto.v1.DeleteAclsRequest;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.DoublePredicate;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import picocli.CommandLine;

/** What an operator sees of transactions and can do about them: the command line, ACLs and metrics. */
class TransactionOperationsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int LONG_TIMEOUT_MS = 600_000;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            3,
            Map.of(
                    "transaction.state.log.num.partitions", "3",
                    "log.cleaner.backoff.ms", "50",
                    "log.cleaner.dedupe.buffer.size", "8388608",
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true"));

    private static ManagedChannel channel;

    @BeforeAll
    static void createTopicsAndConnect() {
        channel = Grpc.newChannelBuilder(CLUSTER.address(1), InsecureChannelCredentials.create())
                .build();
        CLUSTER.createTopic(new NewTopic("orders", 1, 3, Map.of(), Map.of()));
        producer("idle", LONG_TIMEOUT_MS).close();
    }

    @AfterAll
    static void disconnect() {
        channel.shutdownNow();
    }

    @Test
    void openTransactionIsListedDescribedMeasuredAndAborted() throws IOException {
        double fenced = sum("transactions_aborted_total{cause=\"fenced\"}");
        long start;
        try (var producer = producer("stuck", LONG_TIMEOUT_MS)) {
            start = send(producer, "orders");

            await("transactions_open", open -> open == 1);
            await("oldest_transaction_age_seconds", seconds -> seconds > 0);
            await("last_stable_offset_max_lag", lag -> lag == 1);
            assertThat(flotilla("transactions list")).contains("idle", "Empty", "stuck", "Ongoing");
            assertThat(flotilla("transactions list --duration-filter 0"))
                    .contains("stuck")
                    .doesNotContain("idle");
            assertThat(flotilla("transactions list --duration-filter 600000")).doesNotContain("stuck");
            assertThat(flotilla("transactions list --transactional-id-pattern i.*|stu"))
                    .contains("idle")
                    .doesNotContain("stuck");
            assertThat(flotilla("transactions describe --transactional-id stuck"))
                    .contains("Ongoing", "600000", "orders-0");
            JsonNode json = new ObjectMapper()
                    .readTree(flotilla("transactions describe --transactional-id stuck --output json"));
            assertThat(json.at("/partitions/0/topic").asText()).isEqualTo("orders");
            assertThat(json.get("coordinatorId").asInt())
                    .isEqualTo(CLUSTER.leader(InternalTopics.TRANSACTION_STATE, InternalTopic.partitionOf("stuck", 3)));

            assertThat(flotilla("transactions forceTerminateTransaction --transactionalId stuck"))
                    .contains("is aborted");

            assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
        }
        for (String gauge : List.of(
                "transactions_open",
                "transactions_awaiting_markers",
                "oldest_transaction_age_seconds",
                "last_stable_offset_max_lag")) {
            await(gauge, value -> value == 0);
        }
        assertThat(sum("transactions_aborted_total{cause=\"fenced\"}")).isEqualTo(fenced + 1);
        String read = "console-consumer --topic orders --partition 0 --max-messages 1 --offset " + start;
        assertThat(flotilla(read + " --timeout-ms 60000 --isolation-level read_uncommitted"))
                .contains("total of 1 messages");
        assertThat(flotilla(read + " --timeout-ms 500")).contains("total of 0 messages");
        assertThat(sum("transactional_ids_bytes")).isBetween(1.0, sum("transactional_ids_limit_bytes"));
    }

    @Test
    void abortWithoutAnOpenTransactionChangesNothing() {
        TransactionDescription before = CLUSTER.admin().transactions().describeTransaction("idle");

        assertThat(flotilla("transactions abort --transactional-id idle")).contains("nothing changed");
        assertThat(run(1, "transactions abort --transactional-id typo --bootstrap-server " + CLUSTER.address(1)))
                .contains("there is no transactional id 'typo'");

        assertThat(CLUSTER.admin().transactions().describeTransaction("idle")).isEqualTo(before);
        assertThat(flotilla("transactions list")).doesNotContain("typo");
    }

    @Test
    void commitsAndAbortsAreCountedByCause() {
        List<String> counters = List.of(
                "transactions_committed_total",
                "transactions_aborted_total{cause=\"producer\"}",
                "transactions_aborted_total{cause=\"timeout\"}");
        List<Double> expected = counters.stream().map(name -> sum(name) + 1).toList();

        try (var producer = producer("counted", LONG_TIMEOUT_MS);
                var slow = producer("slow", 1_000)) {
            send(producer, "orders");
            producer.commitTransaction();
            send(producer, "orders");
            producer.abortTransaction();
            send(slow, "orders");
            await(counters.get(2), timeouts -> timeouts >= expected.get(2));
        }

        assertThat(counters.stream().map(TransactionOperationsTest::sum)).isEqualTo(expected);
    }

    @Test
    void listingOfLongIdsIsSplitIntoPagesWithoutAGap() {
        List<String> ids = IntStream.range(10, 50)
                .mapToObj(number -> "z" + number + "x".repeat(32_000))
                .toList();
        var stub = TransactionServiceGrpc.newBlockingStub(channel);
        for (String id : ids) {
            var init = InitTransactionsRequest.newBuilder()
                    .setTransactionalId(id)
                    .setTimeoutMs(LONG_TIMEOUT_MS)
                    .build();
            assertThat(stub.initTransactions(init).getProducer().getProducerEpoch())
                    .isZero();
        }

        var page = stub.listTransactions(
                ListTransactionsRequest.newBuilder().setStartAfter("z").build());

        assertThat(page.getMore()).isTrue();
        assertThat(page.getTransactionsCount()).isEqualTo(33);
        assertThat(CLUSTER.admin().transactions().listTransactions(-1).transactions())
                .map(TransactionDescription::transactionalId)
                .endsWith(ids.toArray(String[]::new))
                .doesNotHaveDuplicates();
    }

    @Test
    void aclsOfTransactionalIdsApplyAndOnlyMatchFiltersThatAskForThem() {
        producer("secret", LONG_TIMEOUT_MS).close();
        flotilla("acls --add --transactional-id secret --deny-principal User:ANONYMOUS");
        var security = SecurityServiceGrpc.newBlockingStub(channel);
        var ofUser = AclBinding.newBuilder().setPrincipal("User:ANONYMOUS");

        Await.until(
                "the id is hidden",
                TIMEOUT,
                () -> !flotilla("transactions list").contains("secret"));
        assertThat(run(1, "transactions describe --transactional-id secret --bootstrap-server " + CLUSTER.address(1)))
                .contains("is not allowed DESCRIBE");
        assertThat(security.describeAcls(DescribeAclsRequest.getDefaultInstance())
                        .getAclsList())
                .isEmpty();
        assertThat(security.deleteAcls(DeleteAclsRequest.newBuilder()
                                .addFilters(ofUser)
                                .build())
                        .getAclsList())
                .isEmpty();
        assertThat(flotilla("acls --list")).contains("TRANSACTIONAL_ID", "secret", "DENY");
        assertThat(security.describeAcls(DescribeAclsRequest.newBuilder()
                                .setFilter(ofUser.setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TRANSACTIONAL_ID))
                                .build())
                        .getAclsList())
                .hasSize(1);

        assertThat(CLUSTER.admin().security().deleteAcls(List.of(AclFilter.ANY)))
                .map(acl -> acl.pattern().type())
                .containsExactly(Resource.Type.TRANSACTIONAL_ID);
    }

    @Test
    void stateTopicIsInternal() {
        String topic = InternalTopics.TRANSACTION_STATE;

        assertThat(flotilla("topics --list")).contains(topic);
        assertThat(flotilla("topics --list --exclude-internal"))
                .contains("orders")
                .doesNotContain(topic);
        assertThat(CLUSTER.admin()
                        .deleteRecords(Map.of(new io.flotilla.client.TopicPartition(topic, 0), -1L))
                        .get(0)
                        .toString())
                .contains("is internal");
        assertThatThrownBy(() -> CLUSTER.admin().createTopics(List.of(new NewTopic(topic, 1, 1, Map.of(), Map.of()))))
                .hasMessageContaining("is internal");
    }

    @Test
    void markersWaitForAStoppedReplicaAndTheCompactedLogVerifies() throws IOException {
        CLUSTER.createTopic(new NewTopic(
                "compacted",
                0,
                0,
                Map.of("cleanup.policy", "compact", "segment.ms", "50", "min.cleanable.dirty.ratio", "0"),
                Map.of(0, List.of(1, 2, 3))));
        try (var producer = producer("compacted", LONG_TIMEOUT_MS)) {
            CLUSTER.stop(3);
            try {
                Await.until("markers wait for broker 3", TIMEOUT, () -> {
                    send(producer, "compacted");
                    producer.abortTransaction();
                    send(producer, "compacted");
                    producer.commitTransaction();
                    return sum("marker_cleanup_max_lag") > 30;
                });
            } finally {
                CLUSTER.startInOrder(3);
                CLUSTER.awaitFullIsr();
            }
            Await.untilNoneMissing(TIMEOUT, () -> {
                send(producer, "compacted"); // followers roll segments and report their progress only on an append
                producer.commitTransaction();
                double lag = sum("marker_cleanup_max_lag");
                return lag < 15 ? "" : "markers of " + lag + " offsets still wait";
            });
        }

        CLUSTER.stop(3);
        try {
            assertThat(run(0, "dump-log --verify " + CLUSTER.data(3)))
                    .contains("compacted-0")
                    .doesNotContain("DAMAGED");
        } finally {
            CLUSTER.startInOrder(3);
            CLUSTER.awaitFullIsr();
        }
    }

    private static KafkaProducer<String, String> producer(String id, int timeoutMs) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                CLUSTER.address(1),
                "client.id",
                UUID.randomUUID().toString(),
                "transactional.id",
                id,
                "transaction.timeout.ms",
                timeoutMs);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    /** Begins a transaction, and leaves it open with one acknowledged record, whose offset it returns. */
    private static long send(KafkaProducer<String, String> producer, String topic) {
        producer.beginTransaction();
        return Futures.getUnchecked(producer.send(new ProducerRecord<>(topic, "key", "value")))
                .offset();
    }

    private static String flotilla(String command) {
        return run(0, command + " --bootstrap-server " + CLUSTER.address(1));
    }

    private static String run(int exitCode, String command) {
        var output = new StringWriter();
        CommandLine flotilla =
                Main.commandLine().setOut(new PrintWriter(output)).setErr(new PrintWriter(output));
        assertThat(flotilla.execute(command.split(" ", -1))).as("%s", output).isEqualTo(exitCode);
        return output.toString();
    }

    private static double sum(String metric) {
        return IntStream.rangeClosed(1, 3)
                .filter(id -> CLUSTER.node(id).isRunning())
                .mapToDouble(id -> Scrape.of(CLUSTER.layout().http(id)).value("flotilla_" + metric))
                .sum();
    }

    private static void await(String metric, DoublePredicate wanted) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            double value = sum(metric);
            return wanted.test(value) ? "" : metric + " is " + value;
        });
    }
}
