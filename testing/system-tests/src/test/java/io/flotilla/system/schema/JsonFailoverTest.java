package io.flotilla.system.schema;

import static io.flotilla.system.schema.JsonClient.AVRO;
import static io.flotilla.system.schema.JsonClient.order;
import static io.flotilla.system.schema.JsonClient.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.system.support.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Converts JSON at a broker that has cached no schema, just after the registry's coordinator was killed. */
@Tag("process")
@Tag("ci")
@Timeout(240)
class JsonFailoverTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3, Map.of("offsets.topic.num.partitions", "1"));

    @Test
    void readsJobsAndPublishesAreDelayedAndNoRecordIsMarked() throws Exception {
        try (var first = new JsonClient(CLUSTER.client(1))) {
            first.register("first", AVRO);
        }
        int coordinator = CLUSTER.leader(InternalTopics.SCHEMAS, 0);
        try (var writer = new JsonClient(CLUSTER.client(coordinator))) {
            for (String topic : List.of("read", "jobs", "written")) {
                CLUSTER.createTopic(topic, 1, 3);
                writer.register(topic + "-value", AVRO.replace("Order", topic));
                writer.publish(topic, record(order(1, topic)));
            }
        }
        CLUSTER.createOffsetsTopic();
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitVotersInSync();
        var receive = ReceiveRequest.newBuilder()
                .setGroup("jobs")
                .setWaitMs(20_000)
                .setDecode(true)
                .build();
        ExecutorService threads = Executors.newFixedThreadPool(2);

        try (var client = new JsonClient(CLUSTER.client(coordinator % 3 + 1))) {
            CLUSTER.node(coordinator).close();
            Future<List<ConsumedRecord>> read = threads.submit(() -> client.read("read", true));
            Future<ReceiveResponse> jobs =
                    threads.submit(() -> client.stubs.streams().receive(receive));
            client.publish("written", record(order(2, "written")));

            assertThat(read.get()).extracting(ConsumedRecord::getValueJson).containsExactly(order(1, "read"));
            assertThat(jobs.get().getRecords(0).getRecord().getValueJson()).isEqualTo(order(1, "jobs"));
            assertThat(client.read("written", true))
                    .extracting(ConsumedRecord::getValueJson)
                    .contains(order(2, "written"));
        } finally {
            threads.shutdownNow();
        }
    }
}
