package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static io.flotilla.system.recovery.TopicRestoreFixture.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.flotilla.cli.Main;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.RestoreAdmin;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RestoreBatchesRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores deleted topics into one running node, as docs/operate/backup.md describes. */
@Tag("slow")
@Tag("ci")
class TopicRestoreTest {
    @TempDir
    static Path bucket;

    private static TopicRestoreFixture site;

    /** Ends a restore as a kill would: without its cleanup. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1L;
    }

    @BeforeAll
    static void start() {
        site = new TopicRestoreFixture(1, bucket, Map.of());
    }

    @AfterAll
    static void stop() {
        site.close();
    }

    @Test
    void deletedTopicReturnsWithItsRecordsConfigsAndOffsets() throws Exception {
        create("orders", 3, Map.of("retention.ms", "-1", "max.message.bytes", "5000000"));
        try (var producer =
                site.producer(Map.of("compression.type", "lz4", "linger.ms", "100", "max.request.size", "4000000"))) {
            for (int i = 0; i < 40; i++) {
                var record =
                        new ProducerRecord<>("orders", i % 2, 1_000_000L + i, "key " + i, i == 9 ? null : "value " + i);
                record.headers().add("trace", ("t" + i).getBytes(UTF_8));
                var unused = producer.send(record);
            }
        }
        try (var own = new Producer(site.cluster.config(Map.of("max.request.size", "4000000")))) {
            own.send(io.flotilla.client.ProducerRecord.of("orders", "large", "x".repeat(2_000_000)))
                    .join();
        }
        site.kafka
                .deleteRecords(Map.of(new TopicPartition("orders", 0), RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
        commit("billing", "orders", 7, 20);
        List<String> records = site.read("orders");
        List<ConfigEntry> configs = configs("orders");
        site.deleteAfterCheckpoint("orders");
        assertThat(site.offsets("billing")).isEmpty();

        assertThat(succeeds(site.restore("orders")))
                .containsPattern("from checkpoint 0-\\S+/\\d+ of \\S+, which is \\w+ old")
                .contains("Restored the offsets of group billing");

        assertThat(site.read("orders")).isEqualTo(records);
        assertThat(configs("orders")).isEqualTo(configs);
        assertThat(site.offsets("billing")).isEqualTo(Map.of("orders-0", "7 note", "orders-1", "20 note"));
        assertThat(site.pins("orders")).isEmpty();
        send("orders", "new");
        site.awaitCheckpoint();
        assertThat(succeeds(site.restore("orders"))).contains("nothing was changed");
        assertThat(site.read("orders")).hasSize(records.size() + 1);
    }

    @Test
    void onlyCommittedRecordsReturnAndNoTransactionStaysOpen() throws Exception {
        create("bills", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        try (var producer = site.producer(Map.of("transactional.id", "billing"))) {
            producer.initTransactions();
            for (String value : List.of("aborted", "committed", "open")) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("bills", value)).get();
                switch (value) {
                    case "aborted" -> producer.abortTransaction();
                    case "committed" -> producer.commitTransaction();
                    default -> send("bills", "plain");
                }
            }
            String checkpoint = site.awaitCheckpoint();
            List<String> all = site.read("bills", "read_uncommitted");

            assertThat(succeeds(site.restore("bills", "--as", "bills-copy", "--checkpoint", checkpoint)))
                    .contains("no offsets or share state are restored");

            all.removeIf(line -> line.endsWith("=aborted") || line.endsWith("=open"));
            assertThat(all).hasSize(3);
            assertThat(site.read("bills-copy", "read_uncommitted")).isEqualTo(all);
            assertThat(site.read("bills-copy")).isEqualTo(all);
        }
    }

    @Test
    void longestNameAndASizeLimitBelowTheRecordsStopNoRestore() throws Exception {
        String name = "x".repeat(249);
        create("limited", 1, Map.of());
        try (var producer = site.producer(Map.of())) {
            for (int i = 0; i < 30; i++) {
                producer.send(new ProducerRecord<>("limited", "y".repeat(100_000)))
                        .get();
            }
        }
        String id = site.awaitCheckpoint();

        succeeds(site.restore(
                "limited", "--checkpoint", id, "--as", name, "--topic-config", "partition.max.bytes=1048576"));

        assertThat(fails(
                        site.restore("limited", "--checkpoint", id, "--as", name, "--topic-config", "retention.ms=-1")))
                .contains("without {retention.ms=-1}");
        assertThat(site.read(name).get(0)).isEqualTo("partition 0 from 0 to 30");
    }

    @Test
    void compactedTopicKeepsItsGapsAndTombstones() throws Exception {
        create(
                "profiles",
                1,
                Map.of("cleanup.policy", "compact", "segment.ms", "50", "min.cleanable.dirty.ratio", "0"));
        try (var producer = site.producer(Map.of())) {
            producer.send(new ProducerRecord<>("profiles", "overwritten", "first"))
                    .get();
            producer.send(new ProducerRecord<>("profiles", "deleted", null)).get();
            Await.until("the cleaner has passed", TIMEOUT, () -> {
                Futures.getUnchecked(producer.send(new ProducerRecord<>("profiles", "overwritten", "later")));
                return site.read("profiles").stream().noneMatch(line -> line.endsWith("=first"));
            });
        }
        site.cluster
                .admin()
                .alterConfigs(Map.of(
                        ConfigResource.topic("profiles"),
                        List.of(ConfigChange.set("min.compaction.lag.ms", "86400000"))));
        site.awaitCheckpoint();
        List<String> records = site.read("profiles");
        site.deleteAfterCheckpoint("profiles");

        succeeds(site.restore("profiles"));

        assertThat(site.read("profiles")).containsSubsequence(records).anyMatch(line -> line.endsWith("deleted=null"));
    }

    @Test
    void tieredHistoryIsUploadedAgainAndADamagedObjectIsNamed() throws Exception {
        List<String> records = tieredTopic(site, "clicks", 1);
        String oldId = topicId("clicks");
        site.deleteAfterCheckpoint("clicks");
        List<Path> old = objectsOf(oldId);
        Path object = old.get(old.size() / 2);
        byte[] bytes = Files.readAllBytes(object);

        Files.delete(object);
        assertThat(fails(site.restore("clicks"))).contains(object.toString(), "repeat this command");
        byte[] damaged = bytes.clone();
        damaged[50] ^= 1;
        Files.write(object, damaged);
        assertThat(fails(site.restore("clicks"))).contains(object + " is corrupt");
        assertThat(site.pins("clicks")).hasSize(1);
        Files.write(object, bytes);
        assertThat(succeeds(site.restore("clicks"))).contains("Continuing");

        Await.until(
                "the history has left the disk",
                TIMEOUT,
                () -> RemoteFixture.localStart(site.cluster, 1, "clicks", 0) > 0);
        assertThat(objectsOf(topicId("clicks"))).isNotEmpty();
        for (Path unneeded : old) {
            Files.delete(unneeded);
        }
        assertThat(site.read("clicks")).isEqualTo(records);
    }

    /** Writes 3 MB, with aborted transactions, and returns what a consumer sees once some is only in the bucket. */
    static List<String> tieredTopic(TopicRestoreFixture site, String name, int replicas) throws Exception {
        RemoteFixture.createTieredTopic(site.cluster, name, 1, replicas, Map.of());
        try (var producer = site.producer(Map.of("transactional.id", name))) {
            producer.initTransactions();
            for (int i = 0; i < 15; i++) {
                producer.beginTransaction();
                for (int part = 0; part < 4; part++) {
                    producer.send(new ProducerRecord<>(name, i + "." + part, "v".repeat(50_000)))
                            .get();
                }
                if (i % 4 == 1) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        Await.until(
                "a record is only in the bucket",
                TIMEOUT,
                () -> RemoteFixture.localStart(site.cluster, 1, name, 0) > 0);
        site.awaitCheckpoint();
        return site.read(name);
    }

    @Test
    void restoreThatIsKilledAtEachStepEndsInTheSameState() throws Exception {
        create("events", 2, Map.of());
        try (var producer = site.producer(Map.of())) {
            for (int i = 0; i < 8; i++) {
                producer.send(new ProducerRecord<>("events", i % 2, "" + i, "v".repeat(300_000)))
                        .get();
            }
        }
        commit("audit", "events", 1, 2);
        commit("search", "events", 3, 4);
        List<String> records = site.read("events");
        site.deleteAfterCheckpoint("events");

        // Each attempt is killed at the first step that no earlier one has reached.
        Set<String> reached = ConcurrentHashMap.newKeySet();
        List<String> kills = new CopyOnWriteArrayList<>();
        boolean done = false;
        while (!done) {
            Multiset<String> steps = ConcurrentHashMultiset.create();
            int killsBefore = kills.size();
            try {
                site.restoreObserved("events", step -> {
                    String kind = step.replaceAll("\\d+|, which is .*", "");
                    if (!step.matches("(get \\S+(checkpoints/.*|metadata))|Copied.*")
                            && reached.add(kind + steps.add(kind, 1))) {
                        kills.add(step);
                        throw new Killed();
                    }
                });
                done = true;
            } catch (Killed | IOException | RuntimeException e) {
                assertThat(kills).as("%s", e).hasSizeGreaterThan(killsBefore);
            }
        }

        assertThat(kills)
                .anyMatch(step -> step.contains("read-only until"))
                .anyMatch(step -> step.contains("group audit"))
                .anyMatch(step -> step.contains("It is writable"))
                .anyMatch(step -> step.startsWith("delete"));
        assertThat(site.read("events")).isEqualTo(records);
        assertThat(site.offsets("search")).isEqualTo(Map.of("events-0", "3 note", "events-1", "4 note"));
        assertThat(site.pins("events")).isEmpty();
    }

    @Test
    void incompleteTopicIsReadOnlyAndItsRunningConsumerContinuesAtItsOffset() throws Exception {
        create("mail", 1, Map.of());
        send("mail", "read", "unread");
        commit("senders", "mail", 1);
        commit("moved", "mail", 1);
        site.deleteAfterCheckpoint("mail");
        try (var consumer = site.consumer(
                Map.of("group.id", "senders", "auto.offset.reset", "earliest", "group.protocol", "consumer"))) {
            consumer.subscribe(List.of("mail"));
            List<String> values = new ArrayList<>();
            Await.until(
                    "the consumer has joined",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofMillis(100)).isEmpty()
                            && consumer.groupMetadata().generationId() > 0);
            interrupt("mail");

            var output = new StringWriter();
            Main.commandLine()
                    .setOut(new PrintWriter(output))
                    .setErr(new PrintWriter(output, true))
                    .execute("topics", "--bootstrap-server", site.cluster.address(1), "--describe", "--topic", "mail");
            assertThat(output.toString()).contains("Topic mail is incomplete", "backup restore-topic");
            assertThat(Command.run("cluster", "health", "--bootstrap-server", site.cluster.address(1))
                            .output())
                    .contains("note: 1 topic with an incomplete restore", "topic 'mail'", "backup restore-topic");
            assertThatThrownBy(() -> send("mail", "early")).hasMessageContaining("read-only until its restore");
            assertThat(fails(site.restore("orders", "--as", "mail"))).contains("is being restored", "delete the topic");
            commit("moved", "mail", 2);
            Await.until(
                    "the consumer has the partition",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofMillis(100)).isEmpty()
                            && !consumer.assignment().isEmpty());
            assertThatThrownBy(() -> consumer.position(new TopicPartition("mail", 0), Duration.ofMillis(500)))
                    .isInstanceOf(org.apache.kafka.common.errors.TimeoutException.class);

            assertThat(succeeds(site.restore("mail")))
                    .contains("group moved, except that it keeps its own for the partitions [0]");

            Await.until("the consumer gets a record", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return !values.isEmpty();
            });
            assertThat(values).containsExactly("unread");
        }
        assertThat(site.offsets("moved")).isEqualTo(Map.of("mail-0", "2 note"));
    }

    @Test
    void deletingTheTopicCancelsItsRestore() throws Exception {
        create("drafts", 1, Map.of());
        send("drafts", "first");
        List<String> records = site.read("drafts");
        site.deleteAfterCheckpoint("drafts");

        assertThatThrownBy(() -> site.restoreObserved("drafts", step -> {
                    if (step.contains("read-only until")) {
                        site.deleteAfterCheckpoint("drafts");
                    }
                }))
                .hasMessage("the topic was deleted");

        assertThat(site.pins("drafts")).isEmpty();
        assertThat(site.cluster.admin().listTopics()).doesNotContain("drafts");
        succeeds(site.restore("drafts"));
        assertThat(site.read("drafts")).isEqualTo(records);
    }

    @Test
    void neitherAnExistingTopicIsReplacedNorAnotherOneChosenSilently() throws Exception {
        create("carts", 1, Map.of());
        send("carts", "lost");
        List<String> records = site.read("carts");
        site.awaitCheckpoint();
        String time = Instant.now().toString();
        site.deleteAfterCheckpoint("carts");

        assertThat(fails(site.restore("cart"))).contains("no checkpoint has", "has the topics [");
        assertThat(fails(site.restore("carts", "--checkpoint", "latest")))
                .contains("does not have topic 'carts'", "The last is 0-");
        assertThat(fails(site.restore("__consumer_offsets"))).contains("is internal");
        create("carts", 1, Map.of());
        assertThat(fails(site.restore("carts"))).contains("already exists", "--as", "stop the producer");
        site.deleteAfterCheckpoint("carts");
        assertThat(fails(site.restore("carts"))).contains("2 topics were named 'carts'");

        succeeds(site.restore("carts", "--checkpoint", time));
        assertThat(site.read("carts")).isEqualTo(records);
    }

    @Test
    void topicThatOptedOutOfTheBackupIsRefused() throws Exception {
        create("scratch", 1, Map.of("backup.enable", "false"));
        send("scratch", "unsaved");
        site.deleteAfterCheckpoint("scratch");

        assertThat(fails(site.restore("scratch"))).contains("lacks the records", "backup.enable=false");
        assertThat(site.cluster.admin().listTopics()).doesNotContain("scratch");
    }

    @Test
    void retentionThatWouldDeleteRestoredRecordsMustBeChangedOrAccepted() throws Exception {
        create("history", 1, Map.of("retention.ms", "-1"));
        try (var producer = site.producer(Map.of())) {
            producer.send(new ProducerRecord<>("history", 0, 1_000L, "key", "old"))
                    .get();
        }
        List<String> records = site.read("history");
        String checkpoint = site.awaitCheckpoint();
        String[] expiring = {"--as", "recent", "--checkpoint", checkpoint, "--topic-config", "retention.ms=60000"};
        assertThat(succeeds(site.restore("history", expiring)))
                .contains("Warning: retention.ms=60000 lets retention delete");

        // Only a default, which has changed since, kept these.
        alter(ConfigResource.allBrokers(), ConfigChange.set("log.retention.ms", "-1"));
        alter(ConfigResource.topic("history"), ConfigChange.delete("retention.ms"));
        site.deleteAfterCheckpoint("history");
        alter(ConfigResource.allBrokers(), ConfigChange.delete("log.retention.ms"));

        assertThat(fails(site.restore("history")))
                .contains("retention.ms=604800000", "1970-01-01", "--topic-config retention.ms=-1");
        assertThat(site.cluster.admin().listTopics()).doesNotContain("history");
        assertThat(site.pins("history")).isEmpty();
        succeeds(site.restore("history", "--topic-config", "retention.ms=-1"));
        assertThat(site.read("history")).isEqualTo(records);
    }

    @Test
    void mistakenRetentionIsReportedWithTheLastCheckpointBeforeTheLoss() throws Exception {
        create("ledger", 1, Map.of());
        send("ledger", Collections.nCopies(300, "entry").toArray(String[]::new));
        List<String> records = site.read("ledger");
        site.awaitCheckpoint();
        alter(ConfigResource.topic("ledger"), ConfigChange.set("retention.ms", "7"));
        awaitStart("ledger", 300);
        alter(ConfigResource.topic("ledger"), ConfigChange.delete("retention.ms"));
        site.deleteAfterCheckpoint("ledger");

        String refusal = fails(site.restore("ledger"));

        assertThat(refusal).contains("has no records", "up to 300 records");
        assertThat(site.cluster.admin().listTopics()).doesNotContain("ledger");
        assertThat(succeeds(site.restore(
                        "ledger", "--checkpoint", beforeLoss(refusal), "--topic-config", "retention.ms=-1")))
                .containsPattern("300 records from 20\\S+Z to 20\\S+Z")
                .doesNotContain("before the loss");
        assertThat(site.read("ledger")).isEqualTo(records);
    }

    @Test
    void restoreAfterDeletedRecordsSaysWhatIsMissing() throws Exception {
        create("trimmed", 1, Map.of());
        send("trimmed", "a", "b", "c");
        site.awaitCheckpoint();
        site.cluster.admin().deleteRecords(Map.of(new io.flotilla.client.TopicPartition("trimmed", 0), 2L));
        site.deleteAfterCheckpoint("trimmed");

        String output = succeeds(site.restore("trimmed"));

        assertThat(output).contains("up to 2 records", " 1 records from", "Retention deletes restored records from");
        assertThat(succeeds(site.restore("trimmed", "--as", "whole", "--checkpoint", beforeLoss(output))))
                .contains(" 3 records from");
    }

    @Test
    void ordinaryExpiryIsNoLoss() throws Exception {
        create("metrics", 1, Map.of("retention.ms", "3000"));
        send("metrics", "expires");
        site.awaitCheckpoint();
        awaitStart("metrics", 1);
        alter(ConfigResource.topic("metrics"), ConfigChange.set("retention.ms", "600000"));
        send("metrics", "stays");
        site.deleteAfterCheckpoint("metrics");

        assertThat(succeeds(site.restore("metrics")))
                .contains(" 1 records from")
                .doesNotContain("before the loss");
    }

    @Test
    void compactionThatTheTopicDidNotHaveMustBeChangedOrAccepted() throws Exception {
        create("versions", 1, Map.of());
        try (var producer = site.producer(Map.of())) {
            producer.send(new ProducerRecord<>("versions", "key", "first")).get();
            producer.send(new ProducerRecord<>("versions", "key", "second")).get();
        }
        String id = site.awaitCheckpoint();
        alter(ConfigResource.topic("versions"), ConfigChange.set("cleanup.policy", "compact"));
        site.deleteAfterCheckpoint("versions");

        assertThat(fails(site.restore("versions"))).contains("before the loss", "--topic-config cleanup.policy=delete");
        alter(ConfigResource.allBrokers(), ConfigChange.set("log.cleanup.policy", "compact"));
        try {
            assertThat(fails(site.restore("versions", "--checkpoint", id)))
                    .contains("--topic-config cleanup.policy=delete");
        } finally {
            alter(ConfigResource.allBrokers(), ConfigChange.delete("log.cleanup.policy"));
        }
        assertThat(succeeds(site.restore("versions", "--topic-config", "cleanup.policy=delete")))
                .contains(" 2 records from");
    }

    @Test
    void defaultOfAnyBrokerThatWouldDeleteRestoredRecordsIsRefused(@TempDir Path store) throws Exception {
        try (var two = new TopicRestoreFixture(2, store, Map.of("log.retention.ms", "-1"))) {
            two.cluster.createTopic(new NewTopic("archive", 1, 2));
            try (var producer = two.producer(Map.of())) {
                producer.send(new ProducerRecord<>("archive", 0, 1_000L, "key", "old"))
                        .get();
            }
            two.deleteAfterCheckpoint("archive");

            for (int broker = 1; broker <= 2; broker++) {
                var resource = ConfigResource.broker(broker);
                two.cluster.admin().alterConfigs(Map.of(resource, List.of(ConfigChange.set("log.retention.ms", "9"))));
                assertThat(fails(two.restore("archive"))).contains("retention.ms=9", "retention.ms=-1");
                two.cluster.admin().alterConfigs(Map.of(resource, List.of(ConfigChange.delete("log.retention.ms"))));
            }
        }
    }

    private static String beforeLoss(String output) {
        assertThat(output).contains("The last checkpoint before the loss is ");
        return output.replaceFirst("(?s).*before the loss is (\\S+).*", "$1");
    }

    private static void awaitStart(String topic, long offset) {
        var earliest = Map.of(new io.flotilla.client.TopicPartition(topic, 0), OffsetSpec.earliest());
        Await.until(
                topic + " starts at " + offset,
                TIMEOUT,
                () -> site.cluster.admin().listOffsets(earliest).containsValue(offset));
    }

    @Test
    void deletedQueueReturnsWithItsUnfinishedJobsConfigsAndDeadLetters() throws Exception {
        QueueAdmin queues = site.cluster.admin().queues();
        try (var jobs = new StubQueue(site.cluster, "unused")) {
            queues.createQueue("jobs", 1, 1, Map.of("share.delivery.count.limit", "50", "share.retry.backoff.ms", "0"));
            jobs.publishTo("jobs", StubQueue.record("delayed").setDelayMs(86_400_000));
            run("finished", AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
            run("dead", AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
            run("failed", AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE);
            // A checkpoint between the letter's write and the job's end restores both, and so repeats the letter.
            Await.until("the dead letter is written, and its job is finished", TIMEOUT, () -> {
                var queue = queues.describeQueue("jobs");
                return queue.deadLetters().orElse(0) == 1 && queue.deadLettering() == 0;
            });
            jobs.publishTo("jobs", StubQueue.record("ready"));
        }
        List<ConfigEntry> configs = site.cluster.admin().describeConfigs(ConfigResource.group("jobs"));
        site.awaitCheckpoint();
        queues.deleteQueue("jobs");

        assertThat(succeeds(site.restore("jobs"))).contains("Restored topic jobs.dlq,", "state of share group jobs.");

        assertThat(site.cluster.admin().describeConfigs(ConfigResource.group("jobs")))
                .isEqualTo(configs);
        assertThat(receive(2, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT)).containsExactly("failed#2", "ready#1");
        assertThat(queues.describeQueue("jobs").waiting()).isEqualTo(1);
        assertThat(queues.redriveQueue("jobs")).isEqualTo(1);
        assertThat(receive(1, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT)).containsExactly("dead#1");
    }

    @Test
    void deadLetterTopicFromTheTrashIsReportedAndCanBeAdopted() throws Exception {
        succeeds(flotilla("queues --create --queue chores"));
        send("chores.dlq", "expired", "dead");
        site.kafka
                .deleteRecords(Map.of(new TopicPartition("chores.dlq", 0), RecordsToDelete.beforeOffset(1)))
                .all()
                .get();
        site.awaitCheckpoint();
        succeeds(flotilla("queues --delete --queue chores"));
        succeeds(flotilla("trash --restore chores.dlq --cause topic-deletion"));
        String adopt = "queues --create --adopt --queue chores";

        assertThat(List.of(
                        succeeds(site.restore("chores")),
                        succeeds(flotilla("queues --describe --queue chores")),
                        fails(flotilla("queues --redrive --queue chores")),
                        fails(flotilla("queues --create --queue chores"))))
                .allSatisfy(output -> assertThat(output).contains("'chores.dlq' exists", "flotilla " + adopt));
        assertThat(succeeds(flotilla(adopt))).contains("adopted", "are now dead letters");

        var queue = site.cluster.admin().queues().describeQueue("chores");
        assertThat(queue.deadLetters()).hasValue(1);
        assertThat(queue.warnings()).isEmpty();
        assertThat(site.cluster.admin().queues().redriveQueue("chores")).isEqualTo(1);
        assertThat(site.read("chores")).last().asString().endsWith("=dead");
        assertThat(succeeds(flotilla(adopt))).contains("exists").doesNotContain("dead letters");
    }

    @Test
    void deadLetterTopicThatAnotherGroupUsesIsNotAdopted() throws Exception {
        create("read.dlq", 1, Map.of());
        commit("auditors", "read.dlq", 0);
        create("kept.dlq", 1, Map.of("retention.share.groups", "keepers"));
        create("fed.dlq", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        alter(ConfigResource.group("feeders"), ConfigChange.set("errors.deadletterqueue.topic.name", "fed.dlq"));

        Map.of("read", "auditors", "kept", "keepers", "fed", "feeders").forEach((queue, group) -> {
            List<ConfigEntry> before = configs(queue + ".dlq");
            assertThat(fails(flotilla("queues --create --adopt --queue " + queue)))
                    .contains("group '" + group + "'");
            assertThat(configs(queue + ".dlq")).isEqualTo(before);
        });

        site.kafka.deleteConsumerGroups(List.of("auditors")).all().get();
        succeeds(flotilla("queues --create --adopt --queue read"));
        assertThat(configs("read.dlq"))
                .filteredOn(config -> config.source() == ConfigEntry.Source.DYNAMIC_TOPIC_CONFIG)
                .extracting(ConfigEntry::key)
                .contains("retention.share.groups", "errors.deadletterqueue.group.enable")
                .doesNotContain("retention.ms", "partition.max.bytes");
    }

    @Test
    void compactedTopicIsNotAdoptedForDeadLetters() {
        create("table.dlq", 1, Map.of("cleanup.policy", "compact"));
        List<ConfigEntry> before = configs("table.dlq");

        assertThat(fails(flotilla("queues --create --adopt --queue table"))).contains("cleanup.policy");
        assertThat(configs("table.dlq")).isEqualTo(before);
    }

    @Test
    void laterOffsetsInTheTrashAreReportedWithTheCommandThatRestoresThem() throws Exception {
        create("taps", 1, Map.of());
        send("taps", "of", "an", "earlier", "topic", "of", "that", "name");
        site.cluster.admin().deleteTopics(List.of("taps")).get(0).orThrow();
        create("taps", 1, Map.of());
        send("taps", "a", "b");
        String early = site.awaitCheckpoint();
        send("taps", "c", "d", "e");
        List<String> records = site.read("taps");
        String command = "trash --restore taps --topic-id " + topicId("taps") + " --as ";
        String last = site.deleteAfterCheckpoint("taps");

        assertThat(succeeds(site.restore("taps", "--checkpoint", early)))
                .contains("the trash has up to 3 later offsets", "flotilla " + command);
        assertThat(succeeds(site.restore("taps", "--checkpoint", last, "--as", "taps-whole")))
                .doesNotContain("trash");

        succeeds(flotilla(command + "taps-newest"));
        assertThat(site.read("taps-newest")).isEqualTo(records);
    }

    @Test
    void copyFromTheTrashDoesNotHideTheCheckpointWithTheGroupsOffsets() throws Exception {
        create("views", 1, Map.of());
        send("views", "a", "b");
        commit("viewers", "views", 1);
        site.deleteAfterCheckpoint("views");
        succeeds(flotilla("trash --restore views"));
        site.deleteAfterCheckpoint("views");

        String refusal = fails(site.restore("views"));

        assertThat(refusal).containsOnlyOnce("restored from the trash");
        String original = refusal.replaceFirst("(?s).*the right one: (\\S+) .*", "$1");
        succeeds(site.restore("views", "--checkpoint", original));
        assertThat(site.offsets("viewers")).isEqualTo(Map.of("views-0", "1 note"));
    }

    private static Command flotilla(String command) {
        String server = site.cluster.config(Map.of()).get("bootstrap.servers");
        return Command.run((command + " --bootstrap-server " + server).split(" "));
    }

    @Test
    void shareGroupGetsItsFilterBackUnlessItHasAnother() throws Exception {
        String filter = "$value LIKE 'eu-%'";
        try (var parcels = new StubQueue(site.cluster, "parcels")) {
            for (String group : List.of("unset", "changed")) {
                alter(ConfigResource.group(group), ConfigChange.set("share.filter", filter));
                site.cluster
                        .admin()
                        .shareGroups()
                        .alterShareGroupOffsets(group, Map.of(new io.flotilla.client.TopicPartition("parcels", 0), 0L))
                        .forEach(result -> result.orThrow());
            }
            parcels.publish("us-1", "eu-1");
            site.awaitCheckpoint();
            site.cluster.admin().deleteTopics(List.of("parcels")).get(0).orThrow();
            alter(ConfigResource.group("unset"), ConfigChange.delete("share.filter"));
            alter(ConfigResource.group("changed"), ConfigChange.set("share.filter", "$value IS NULL"));

            assertThat(succeeds(site.restore("parcels")))
                    .contains("Restored the filter of share group unset: " + filter)
                    .contains("changed keeps its filter, but in the checkpoint it had: " + filter);

            parcels.publish("us-2", "eu-2");
            List<ReceivedRecord> received = new ArrayList<>();
            Await.until("both records are received", TIMEOUT, () -> {
                received.addAll(parcels.receive("unset", 200));
                return received.size() >= 2;
            });
            assertThat(StubQueue.describe(received)).containsExactly("eu-1#1", "eu-2#1");
            assertThat(site.cluster
                            .admin()
                            .shareGroups()
                            .describeShareGroup("changed")
                            .filter())
                    .isEqualTo("$value IS NULL");
        }
    }

    private static void run(String job, AcknowledgeType outcome) throws Exception {
        send("jobs", job);
        assertThat(receive(1, outcome)).containsExactly(job + "#1");
    }

    private static List<String> receive(int count, AcknowledgeType outcome) {
        List<ReceivedRecord> received = new ArrayList<>();
        ManagedChannel channel = Grpc.newChannelBuilder(site.cluster.address(1), InsecureChannelCredentials.create())
                .build();
        try {
            var stub = StreamServiceGrpc.newBlockingStub(channel);
            var request =
                    ReceiveRequest.newBuilder().setGroup("jobs").setWaitMs(200).build();
            Await.until(count + " jobs are received", TIMEOUT, () -> {
                received.addAll(stub.receive(request).getRecordsList());
                return received.size() >= count;
            });
            var acknowledgements = AcknowledgeRequest.newBuilder().setGroup("jobs");
            received.forEach(job -> acknowledgements
                    .addAcknowledgementsBuilder()
                    .setReceipt(job.getReceipt())
                    .setType(outcome));
            var unused = stub.acknowledge(acknowledgements.build());
        } finally {
            channel.shutdownNow();
        }
        return StubQueue.describe(received);
    }

    @Test
    void futureTimeIsRefused() throws Exception {
        create("plans", 1, Map.of());
        site.awaitCheckpoint();

        assertThat(fails(site.restore("plans", "--as", "plans-2", "--checkpoint", "2999-01-01T00:00Z")))
                .contains("2999-01-01T00:00Z", "in the future");
    }

    @Test
    void unknownSkippedGroupIsRefusedBeforeTheTopicIsCreated() throws Exception {
        create("memos", 1, Map.of());
        send("memos", "first");
        commit("clerks", "memos", 1);
        site.deleteAfterCheckpoint("memos");

        assertThat(fails(site.restore("memos", "--skip-group", "clerk"))).contains("[clerk]", "[clerks]");
        assertThat(fails(site.restore("memos", "--as", "memos-2", "--skip-group", "clerks")))
                .contains("--as");
        assertThat(site.cluster.admin().restores().describe("memos")).isEmpty();
        assertThat(site.pins("memos")).isEmpty();
    }

    @Test
    void groupsOfAQueueAndOfItsDeadLetterTopicCanBeSkipped() throws Exception {
        var queues = site.cluster.admin().queues();
        queues.createQueue("mails", 1, 1, Map.of());
        site.awaitCheckpoint();
        queues.deleteQueue("mails");

        assertThat(succeeds(site.restore("mails", "--skip-group", "mails", "--skip-group", "mails.dlq")))
                .contains("Skipped group mails:", "Skipped group mails.dlq:");
    }

    @Test
    void groupThatCannotBeRestoredKeepsTheTopicIncompleteUntilItIsSkipped() throws Exception {
        create("tasks", 1, Map.of());
        send("tasks", "first");
        commit("reused", "tasks", 1);
        site.deleteAfterCheckpoint("tasks");
        site.kafka
                .deleteConsumerGroups(List.of("reused"))
                .all()
                .toCompletionStage()
                .exceptionally(gone -> null)
                .toCompletableFuture()
                .join();
        create("others", 1, Map.of());
        site.kafka
                .alterShareGroupOffsets("reused", Map.of(new TopicPartition("others", 0), 0L))
                .all()
                .get();

        assertThat(fails(site.restore("tasks"))).contains("group 'reused'", "--skip-group");
        assertThat(site.cluster
                        .admin()
                        .restores()
                        .describe("tasks")
                        .orElseThrow()
                        .getRestoring())
                .isTrue();
        assertThat(succeeds(site.restore("tasks", "--skip-group", "reused"))).contains("Skipped group reused");
    }

    @Test
    void leaderRejectsBatchesThatAreDamagedOrMisplacedAndAnyOnceTheTopicIsWritable() throws Exception {
        create("raw", 1, Map.of());
        site.deleteAfterCheckpoint("raw");
        interrupt("raw");
        RestoreAdmin restores = site.cluster.admin().restores();
        ByteString id = restores.describe("raw").orElseThrow().getId();
        RestoreAdmin.Leader leader = restores.findLeader(id, 0).orElseThrow();
        Consumer<ByteString> append = batches -> restores.restoreBatches(
                leader,
                RestoreBatchesRequest.newBuilder()
                        .setTopicId(id)
                        .setBatches(batches)
                        .build());
        ByteBuffer marker = new TransactionMarker(1, 0, true, 0, 0, 1, -1).encode(1);
        BatchPatch.assign(BatchView.at(marker, 0), 0, 0, 1);

        assertThatThrownBy(() -> append.accept(filler(0, 1).substring(0, 50))).hasMessageContaining("is cut");
        assertThatThrownBy(() -> append.accept(filler(0, 1).concat(filler(2, 3))))
                .hasMessageContaining("must start at offset 1");
        Await.until(
                "the leader has created its log",
                Duration.ofSeconds(30),
                () -> !String.valueOf(catchThrowable(() -> append.accept(filler(5, 6))))
                        .contains("still being created"));
        assertThatThrownBy(() -> append.accept(filler(5, 6))).hasMessageContaining("ends at offset 0, not 5");
        assertThatThrownBy(() -> append.accept(ByteString.copyFrom(marker)))
                .hasMessageContaining("belongs to a transaction");
        succeeds(site.restore("raw"));
        assertThatThrownBy(() -> append.accept(filler(0, 1))).hasMessageContaining("is not being restored");
        assertThat(site.read("raw")).containsExactly("partition 0 from 0 to 0");
    }

    private static ByteString filler(long from, long to) {
        var writer = new MirrorBatchWriter(from, 0);
        writer.skipTo(to, 1);
        return ByteString.copyFrom(writer.finish());
    }

    /** Kills a restore once it has created the topic. */
    private static void interrupt(String topic) {
        assertThatThrownBy(() -> site.restoreObserved(topic, step -> {
                    if (step.contains("read-only until")) {
                        throw new Killed();
                    }
                }))
                .isInstanceOf(Killed.class);
    }

    private static void create(String name, int partitions, Map<String, String> configs) {
        site.cluster.createTopic(new NewTopic(name, partitions, 1).withConfigs(configs));
    }

    private static void alter(ConfigResource resource, ConfigChange change) {
        site.cluster
                .admin()
                .alterConfigs(Map.of(resource, List.of(change)))
                .get(0)
                .orThrow();
    }

    private static List<ConfigEntry> configs(String topic) {
        return site.cluster.admin().describeConfigs(ConfigResource.topic(topic));
    }

    private static String topicId(String topic) {
        return Ids.topic(site.cluster
                        .admin()
                        .restores()
                        .describe(topic)
                        .orElseThrow()
                        .getId())
                .toString();
    }

    private static List<Path> objectsOf(String topicId) {
        return RemoteFixture.objects(bucket, "logs").stream()
                .filter(object -> object.toString().contains(topicId))
                .toList();
    }

    private static void send(String topic, String... values) throws Exception {
        try (var producer = site.producer(Map.of())) {
            for (String value : values) {
                producer.send(new ProducerRecord<>(topic, 0, null, value)).get();
            }
        }
    }

    private static void commit(String group, String topic, long... offsets) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        for (int partition = 0; partition < offsets.length; partition++) {
            commits.put(new TopicPartition(topic, partition), new OffsetAndMetadata(offsets[partition], "note"));
        }
        site.kafka.alterConsumerGroupOffsets(group, commits).all().get();
    }
}
