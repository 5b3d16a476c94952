package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.model.wire.Ids;
import io.flotilla.system.support.RemoteFixture;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a topic while brokers or the bucket fail. */
@Tag("slow")
class TopicRestoreFaultsTest {
    @TempDir
    Path bucket;

    @Test
    void restoreSurvivesTheLossOfALeaderAndFitsFewerBrokers() throws Exception {
        try (var site = new TopicRestoreFixture(3, bucket, Map.of())) {
            List<String> records = TopicRestoreTest.tieredTopic(site, "clicks", 3);
            site.deleteAfterCheckpoint("clicks");
            var reads = new AtomicInteger();
            List<Integer> stopped = new CopyOnWriteArrayList<>();

            site.restoreObserved("clicks", step -> {
                if (step.endsWith(".remote") && reads.incrementAndGet() == 40) {
                    stopped.add(site.cluster.leader("clicks", 0));
                    site.cluster.stop(stopped.get(0));
                }
            });

            assertThat(stopped).hasSize(1);
            assertThat(site.read("clicks")).isEqualTo(records);
            site.awaitCheckpoint();
            site.cluster
                    .admin()
                    .alterConfigs(Map.of(
                            ConfigResource.broker(stopped.get(0)), List.of(ConfigChange.set("cordoned.log.dirs", "*"))))
                    .get(0)
                    .orThrow();
            assertThat(succeeds(site.restore("clicks", "--as", "copy")))
                    .contains("replication factor is 2 instead of 3");
        }
    }

    @Test
    void staleLogIsRestoredOnlyByTheCheckpointsIdAndHoldsUpNoOtherTopic() throws Exception {
        try (var site = new TopicRestoreFixture(3, bucket, Map.of())) {
            site.cluster.createTopic(new NewTopic("offline", 0, 0, Map.of(), Map.of(0, List.of(3))));
            site.cluster.createTopic(new NewTopic("online", 0, 0, Map.of(), Map.of(0, List.of(1))));
            try (var producer = site.producer(Map.of())) {
                producer.send(new ProducerRecord<>("offline", "saved")).get();
            }
            List<String> records = site.read("offline");
            site.awaitCheckpoint();
            site.cluster.stop(3);
            String partial = site.awaitCheckpoint();

            assertThat(fails(site.restore("offline", "--as", "copy")))
                    .contains("stale logs of [offline-0 as of", "give --checkpoint");
            assertThat(succeeds(site.restore("online", "--as", "other")))
                    .contains("cannot tell whether the trash has later records of topic online on broker 3");
            assertThat(succeeds(site.restore("offline", "--as", "copy", "--checkpoint", partial)))
                    .contains("Stale: offline-0");
            assertThat(site.read("copy")).isEqualTo(records);
        }
    }

    @Test
    void tieredRestoreWaitsWhileItsUploadsFail() throws Exception {
        try (var site = new TopicRestoreFixture(1, bucket, Map.of())) {
            List<String> records = TopicRestoreTest.tieredTopic(site, "clicks", 1);
            site.deleteAfterCheckpoint("clicks");
            Path logs = RemoteFixture.objects(bucket, "logs")
                    .get(0)
                    .getParent()
                    .getParent()
                    .getParent();
            var obstacle = new AtomicReference<File>();
            List<String> waits = new CopyOnWriteArrayList<>();

            site.restoreObserved("clicks", step -> {
                if (step.contains("read-only until")) { // a file in the place of the new topic's folder
                    ByteString id = site.cluster
                            .admin()
                            .restores()
                            .describe("clicks")
                            .orElseThrow()
                            .getId();
                    obstacle.set(logs.resolve(Ids.topic(id).toString()).toFile());
                    assertThatCode(() -> Files.createFile(obstacle.get().toPath()))
                            .doesNotThrowAnyException();
                } else if (step.contains("has yet to upload")
                        && obstacle.get().isFile()
                        && obstacle.get().delete()) {
                    waits.add(step);
                }
            });

            assertThat(waits)
                    .singleElement()
                    .asString()
                    .matches("Copied about \\d+ of \\d+ bytes; retrying: clicks-0 .*");
            assertThat(site.read("clicks")).isEqualTo(records);
        }
    }
}
