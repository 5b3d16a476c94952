package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.QueueAdmin;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Share groups and queues on a released node's data, before and after the feature level is raised. */
@Tag("process")
class QueueUpgradeTest {
    @Test
    void queuesFailAtOnceBelowLevel11AndDeliverOldRecordsFromIt(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/fc2caed/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of());
                var client = new StubClient(data.config(Map.of()).get("bootstrap.servers"))) {
            data.awaitReady();
            data.admin().upgradeFeatures(FeatureRange.SHARE_GROUPS - 1);
            var receive = ReceiveRequest.newBuilder()
                    .setGroup("workers")
                    .addTopics("idempotent")
                    .build();
            var accept = AcknowledgeRequest.newBuilder()
                    .setGroup("workers")
                    .addAcknowledgements(Acknowledgement.getDefaultInstance());
            String error = "share groups need feature level 11";
            assertThatThrownBy(() -> client.streams().receive(receive)).hasMessageContaining(error);
            assertThatThrownBy(() -> client.streams().acknowledge(accept.build()))
                    .hasMessageContaining(error);

            data.admin().upgradeFeatures(FeatureRange.SHARE_GROUPS);

            Awaitility.await()
                    .atMost(ReleasedData.TIMEOUT)
                    .ignoreException(StatusRuntimeException.class)
                    .untilAsserted(() -> accept.getAcknowledgementsBuilder(0)
                            .setReceipt(client.streams()
                                    .receive(receive)
                                    .getRecords(0)
                                    .getReceipt()));
            assertThat(client.streams()
                            .acknowledge(accept.build())
                            .getResults(0)
                            .hasError())
                    .isFalse();
        }
    }

    @Test
    void promotionFromLevel15NamesTheFinishedJobsThatWouldRunAgain(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/fc2caed/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of());
                var standby = InProcessCluster.ofNodes(1).start();
                var admin = new Admin(standby.config(Map.of()))) {
            data.awaitReady();
            data.admin().upgradeFeatures(FeatureRange.QUEUES);
            data.admin().queues().createQueue("jobs", 1, 1, Map.of());
            data.send("jobs", "open");
            data.send("jobs", "finished");
            String address = data.config(Map.of()).get("bootstrap.servers");
            try (var worker = new StubClient(address)) {
                var receive = ReceiveRequest.newBuilder()
                        .setGroup("jobs")
                        .addTopics("jobs")
                        .setMaxRecords(2)
                        .setWaitMs(20_000);
                var accept = AcknowledgeRequest.newBuilder().setGroup("jobs");
                accept.addAcknowledgementsBuilder()
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT)
                        .setReceipt(worker.streams()
                                .receive(receive.build())
                                .getRecords(1)
                                .getReceipt());
                worker.streams().acknowledge(accept.build());
            }
            var settings = MirrorSettings.newBuilder()
                    .setSourceBootstrapServers(address)
                    .setTopics("jobs.*")
                    .setGroups("jobs")
                    .build();
            assertThat(admin.mirrors().checkMirror(settings).toString()).contains("beyond the start offsets");
            admin.mirrors().createMirror("old", settings);

            assertThatThrownBy(() -> admin.mirrors().promoteMirror("old", "", false))
                    .hasMessageContainingAll("up to 1 finished jobs run again", "--accept jobs:jobs");

            data.admin().queues().purgeQueue("jobs");
            admin.mirrors().promoteMirror("old", "", false);
            assertThat(admin.queues().describeQueue("jobs").depth()).hasValue(0);
        }
    }

    @Test
    void administrationIsRefusedBelowLevel15AndLeavesNothing(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/fc2caed/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();
            data.admin().upgradeFeatures(FeatureRange.QUEUES - 1);
            QueueAdmin queues = data.admin().queues();
            List<Consumer<String>> calls = List.of(
                    queues::createQueue,
                    queues::describeQueue,
                    name -> queues.alterQueue(name, 2, List.of()),
                    queues::purgeQueue,
                    queues::redriveQueue,
                    queues::deleteQueue);
            calls.forEach(call -> assertThatThrownBy(() -> call.accept("jobs"))
                    .hasMessageContaining("queues need feature level 15, the cluster is at 14"));
            assertThat(queues.listQueues()).isEmpty();
            assertThat(data.admin().describeTopics()).doesNotContainKeys("jobs", "jobs.dlq");

            data.admin().upgradeFeatures(FeatureRange.QUEUES);

            assertThat(queues.createQueue("jobs")).isTrue();
            assertThat(queues.describeQueue("jobs").depth()).hasValue(0);
        }
    }
}
