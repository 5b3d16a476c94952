package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Subjects;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plants losses in a running node. It is a process test because of kcat. */
@Tag("process")
class InventoryCheckTest {
    @TempDir
    Path bucket;

    @TempDir
    Path folder;

    @Test
    void reportsThePlantedLossesAndNothingElse() throws Exception {
        KcatApplication.assumeInstalled();
        try (var nodes = InProcessCluster.ofNodes(1, LivedInCluster.serverProperties(bucket))
                        .start();
                var livedIn = new LivedInCluster(new Bootstrap(nodes.address(1)))) {
            Bootstrap cluster = new Bootstrap(nodes.address(1));
            livedIn.fill();
            assertIsLivedIn(Inventory.take(cluster));

            try (var check = InventoryCheck.begin(cluster, folder)) {
                loseRecordOffsetJobAndConfig(cluster);
                new Subjects(nodes.admin().schemas()).purge("inventory-value");

                assertThat(check.differences())
                        .map(InventoryCheckTest::withoutReason)
                        .containsExactlyInAnyOrder(
                                "record orders user-1-0=day-0: is absent",
                                "start orders-1: is 1",
                                "offset billing orders-2: is absent",
                                "schema inventory-value 1: is absent",
                                "job emails failed-once: is absent",
                                "queue emails: is ready=1 delayed=1 dead=1 warnings=[]",
                                "config topic payments message.timestamp.type: is CreateTime from DEFAULT_CONFIG");
            }
            livedIn.commitOpenTransaction();

            try (var check = InventoryCheck.begin(cluster, folder)) {
                restartWithout(nodes, "log.retention.ms");
                try (Admin admin = cluster.admin()) {
                    LivedInCluster.set(admin, ConfigResource.Type.GROUP, FilterHistory.GROUP, "share.filter", "");
                }

                assertThat(check.differences())
                        .map(InventoryCheckTest::withoutReason)
                        .contains(
                                "config topic orders retention.ms: is 604800000 from DEFAULT_CONFIG",
                                "record orders user-0-0=day-0: is absent",
                                "filter europe: is ",
                                "skipped europe shipments-0: is 4")
                        .anyMatch(difference -> difference.matches("job europe skipped-.*: is ready for delivery 1"));
            }
        }
    }

    private static void assertIsLivedIn(Inventory inventory) {
        assertThat(inventory.facts())
                .containsEntry("config topic orders retention.ms", "-1 from STATIC_BROKER_CONFIG")
                .containsEntry("config topic orders max.message.bytes", "2000000 from DYNAMIC_DEFAULT_BROKER_CONFIG")
                .containsEntry("config broker 1 max.connections.per.ip", "1001 from DYNAMIC_BROKER_CONFIG")
                .containsEntry("config group emails share.delivery.count.limit", "50 from DYNAMIC_GROUP_CONFIG")
                .containsEntry("offset billing orders-0", "12 note")
                .containsEntry("queue emails", "ready=2 delayed=1 dead=1 warnings=[]")
                .containsEntry("job emails failed-once", "ready for delivery 2")
                .containsKeys("record clicks user-0-0=day-0", "record profiles user-0-0=day-20")
                .containsKeys("key /counter", "user alice", "quota {user=alice}")
                .doesNotContainKeys("record profiles user-0-0=day-0", "record profiles user-0-5=day-5");
        assertThat(inventory.facts().keySet())
                .filteredOn(fact -> fact.startsWith("acl "))
                .hasSize(3);
        assertThat(inventory.facts())
                .containsEntry("compatibility ", "COMPATIBILITY_FULL")
                .containsEntry("mode place", "SUBJECT_MODE_READONLY")
                .containsEntry(
                        "config topic invoices confluent.value.schema.validation", "true from DYNAMIC_TOPIC_CONFIG");
        assertThat(inventory.facts())
                .containsEntry("config group europe share.filter", FilterHistory.FILTER + " from DYNAMIC_GROUP_CONFIG")
                .containsEntry("config group emails share.filter", "null from DEFAULT_CONFIG")
                .containsEntry("filter europe", FilterHistory.FILTER)
                .containsEntry("skipped europe shipments-0", "3");
        assertThat(Maps.filterKeys(inventory.facts(), fact -> fact.startsWith("job europe ")))
                .isEqualTo(Map.of(
                        "job europe failed-once", "ready for delivery 2", "job europe ready", "ready for delivery 1"));
        assertThat(inventory.get("schema invoices-value 1")).contains("id: 7 ", "AVRO", "references");
        assertThat(inventory.get("schema invoices-value 2")).contains("deleted: true");
        assertThat(inventory.get("schema customers-value 1")).contains("JSON", "references");
        assertThat(inventory.get("schema inventory-value 1")).contains("PROTOBUF", "references");
        assertThat(inventory.get("transaction checkout")).startsWith("Ongoing");
        assertThat(inventory.get("record payments payment=open")).endsWith("uncommitted");
    }

    private static void loseRecordOffsetJobAndConfig(Bootstrap cluster) throws Exception {
        try (Admin admin = cluster.admin();
                StubCalls stub = new StubCalls(cluster)) {
            admin.deleteRecords(Map.of(new TopicPartition("orders", 1), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            admin.deleteConsumerGroupOffsets("billing", Set.of(new TopicPartition("orders", 2)))
                    .all()
                    .get();
            Await.until(
                    "a job is removed",
                    Bootstrap.TIMEOUT,
                    () -> stub.receive("emails", 1).stream()
                            .anyMatch(job -> stub.acknowledge("emails", job, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT)));
            var unset = new AlterConfigOp(new ConfigEntry("message.timestamp.type", null), AlterConfigOp.OpType.DELETE);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "payments"), List.of(unset)))
                    .all()
                    .get();
        }
    }

    private void restartWithout(InProcessCluster nodes, String key) {
        Map<String, String> properties = nodes.layout().properties(1, nodes.home(1), false);
        properties.putAll(LivedInCluster.serverProperties(bucket));
        properties.remove(key);
        nodes.stop(1);
        nodes.put(1, InProcessCluster.newNode(properties));
        nodes.startInOrder(1);
    }

    private static String withoutReason(String difference) {
        return difference.replaceFirst(", but .*", "");
    }
}
