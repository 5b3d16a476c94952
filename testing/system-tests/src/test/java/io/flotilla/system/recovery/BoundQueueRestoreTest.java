package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.QueueSource;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a bound queue, its source, or both. In the checkpoint, the queue has finished only the job "eu-0". */
@Tag("slow")
@Tag("ci")
class BoundQueueRestoreTest {
    private static final String RETAINED = "retention.share.groups";

    @TempDir
    static Path bucket;

    private static TopicRestoreFixture site;
    private static Admin admin;

    @BeforeAll
    static void start() {
        site = new TopicRestoreFixture(1, bucket, Map.of());
        admin = site.cluster.admin();
    }

    @AfterAll
    static void stop() {
        site.close();
    }

    @Test
    void sourceBringsBackItsDeletedQueue() {
        try (var source = bind("orders", "packing")) {
            delete("orders");
            admin.queues().deleteQueue("packing");

            assertThat(succeeds(site.restore("orders"))).contains("Restored topic packing,", "topic packing.dlq,");

            assertThat(admin.queues().describeQueue("packing").source()).isEqualTo("orders");
            assertThat(config("orders", RETAINED)).isEqualTo("packing");
            assertThat(receive(source, "packing", 1)).containsExactly("eu-2#1");
        }
    }

    @Test
    void queueThatIsRestoredBeforeItsSourceNamesIt() {
        try (var source = bind("bills", "dunning")) {
            delete("bills");
            admin.queues().deleteQueue("dunning");

            assertThat(succeeds(site.restore("dunning"))).contains("restore-topic --topic bills");
            succeeds(site.restore("bills"));

            assertThat(receive(source, "dunning", 1)).containsExactly("eu-2#1");
        }
    }

    @Test
    void queueResumesInItsLiveSourceAtTheFirstUnfinishedJob() {
        try (var source = bind("parcels", "customs")) {
            admin.queues().deleteQueue("customs");
            source.publish("us-3", "eu-4");

            assertThat(succeeds(site.restore("customs"))).contains("first unfinished", "run again");

            assertThat(config("parcels", RETAINED)).isEqualTo("customs");
            assertThat(receive(source, "customs", 2)).containsExactly("eu-2#1", "eu-4#1");
        }
    }

    @Test
    void recordsThatTheSourceHasDeletedMeanwhileAreNamed() throws Exception {
        try (var source = bind("scans", "tracking")) {
            admin.queues().deleteQueue("tracking");
            source.publish("eu-3");
            site.kafka
                    .deleteRecords(Map.of(new TopicPartition("scans", 0), RecordsToDelete.beforeOffset(3)))
                    .all()
                    .get();

            assertThat(succeeds(site.restore("tracking"))).containsPattern("Warning: .* to 2 of scans-0");

            assertThat(receive(source, "tracking", 1)).containsExactly("eu-3#1");
        }
    }

    @Test
    void queueStartsAtTheBeginningOfASourceThatWasCreatedAgain() {
        bind("leads", "calls").close();
        admin.queues().deleteQueue("calls");
        delete("leads");
        try (var source = new StubQueue(site.cluster, "leads")) {
            source.publish("eu-new");

            assertThat(succeeds(site.restore("calls"))).contains("starts at its beginning");

            assertThat(receive(source, "calls", 1)).containsExactly("eu-new#1");
        }
    }

    @Test
    void copyUnderAnotherNameIsRetainedForNoQueue() {
        bind("claims", "review").close();

        succeeds(site.restore("claims", "--as", "claims-copy"));
        succeeds(site.restore("review", "--as", "review-copy"));

        assertThat(config("claims-copy", RETAINED)).isEmpty();
        assertThat(config("review-copy", RETAINED)).isEmpty();
        assertThat(config("review-copy", "retention.ms")).isEqualTo("-1");
    }

    @Test
    void sourceIsNotRetainedForASkippedQueueOrAnotherOfItsName() {
        bind("events", "alerts").close();
        admin.queues().createQueue("digests", new QueueSource("events", ""));
        site.awaitCheckpoint();
        delete("events");
        List.of("alerts", "digests").forEach(admin.queues()::deleteQueue);
        admin.queues().createQueue("alerts");

        assertThat(succeeds(site.restore("events", "--skip-group", "digests")))
                .contains("Queue alerts is not restored");

        assertThat(config("events", RETAINED)).isEmpty();
        assertThat(admin.queues().listQueues()).doesNotContain("digests");
        assertThat(admin.shareGroups().describeShareGroup("alerts").partitions().keySet())
                .noneMatch(partition -> partition.topic().equals("events"));
    }

    @Test
    void trashNamesTheQueuesThatReadARestoredSourceAgain() {
        try (var source = bind("visits", "scoring")) {
            delete("visits");
            Await.until(
                    "the trash has the topic",
                    TopicRestoreFixture.TIMEOUT,
                    () -> !admin.trash().list("visits").entries().isEmpty());

            assertThat(succeeds(
                            Command.run("trash", "--bootstrap-server", site.cluster.address(1), "--restore", "visits")))
                    .contains("[scoring]", "run again");

            assertThat(receive(source, "scoring", 2)).containsExactly("eu-0#1", "eu-2#1");
        }
    }

    private static StubQueue bind(String topic, String queue) {
        var source = new StubQueue(site.cluster, topic);
        admin.queues().createQueue(queue, new QueueSource(topic, "$value LIKE 'eu-%'"));
        source.publish("eu-0");
        List<ReceivedRecord> first = new ArrayList<>();
        Await.until(
                "a job is received", TopicRestoreFixture.TIMEOUT, () -> first.addAll(source.receiveJobs(queue, 200)));
        source.acknowledge(queue, first, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, "");
        source.publish("us-1", "eu-2");
        site.awaitCheckpoint();
        return source;
    }

    private static List<String> receive(StubQueue source, String queue, int count) {
        List<ReceivedRecord> jobs = new ArrayList<>();
        Await.until(count + " jobs are received", TopicRestoreFixture.TIMEOUT, () -> {
            jobs.addAll(source.receiveJobs(queue, 200));
            return jobs.size() >= count;
        });
        return StubQueue.describe(jobs);
    }

    private static void delete(String topic) {
        admin.deleteTopics(List.of(topic)).get(0).orThrow();
    }

    private static String config(String topic, String key) {
        return admin.describeConfigs(ConfigResource.topic(topic)).stream()
                .filter(entry -> entry.key().equals(key))
                .map(ConfigEntry::value)
                .findFirst()
                .orElseThrow();
    }
}
