package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static io.flotilla.system.recovery.TopicRestoreFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.google.common.util.concurrent.Futures;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.Ids;
import io.flotilla.server.backup.topic.TrashRestorer;
import io.flotilla.system.support.Command;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Undoes deletions in a new cluster of three nodes without a backup, as docs/operate/trash.md describes. */
@Tag("slow")
@Tag("ci")
class TrashTest {
    private static final long DAY_MS = 86_400_000;

    @TempDir
    static Path bucket;

    private static TopicRestoreFixture site;

    @BeforeAll
    static void start() {
        site = new TopicRestoreFixture(
                3, bucket, Map.of("backup.interval.ms", "0", "log.retention.check.interval.ms", "200"));
    }

    @AfterAll
    static void stop() {
        site.close();
    }

    @Test
    void deletedTopicIsGoneAtOnceAndReturnsUnderItsName() {
        create("orders", 3, 3, Map.of("max.message.bytes", "5000000", "retention.ms", "" + 400 * DAY_MS));
        try (var producer = site.producer(Map.of("compression.type", "lz4"))) {
            for (int i = 0; i < 40; i++) {
                var unused = producer.send(new ProducerRecord<>("orders", i % 2, daysAgo(30), "key " + i, "v" + i));
            }
        }
        List<String> records = site.read("orders");

        delete("orders");

        assertThat(site.cluster.admin().listTopics()).doesNotContain("orders");
        assertThat(succeeds(trash("--list")))
                .containsPattern("orders +\\S+ +topic-deletion +\\S+ +\\S+ +40 +0 +\\d+ +1,2,3");
        assertThat(succeeds(trash("--restore", "orders")))
                .contains("Restored 40 records in 3 partitions", "{retention.ms=34560000000}")
                .doesNotContain("mistake", "config change");
        assertThat(site.read("orders")).isEqualTo(records);
        assertThat(config("orders", "max.message.bytes")).isEqualTo("5000000");
        assertThat(config("orders", "retention.ms")).isEqualTo("-1");
        assertThat(config("orders", "trash.retention.ms")).isEqualTo("" + DAY_MS);
        assertThat(fails(trash("--restore", "orders"))).contains("already exists", "--as");
        send("orders", 0, "writable");
    }

    @Test
    void deleteRecordsInsideTheActiveSegmentIsUndone() {
        create("trimmed", 1, 3, Map.of());
        send("trimmed", 0, "a", "b", "c", "d", "e");
        List<String> records = site.read("trimmed");

        deleteRecords("trimmed", 2);
        deleteRecords("trimmed", 4);

        assertThat(entries("trimmed")).as("one entry on each replica").hasSize(3);
        succeeds(trash("--restore", "trimmed", "--as", "trimmed-head"));
        assertThat(values("trimmed-head")).containsExactly("a", "b", "c", "d");

        delete("trimmed");
        succeeds(trash("--restore", "trimmed", "--as", "trimmed-tail", "--cause", "topic-deletion"));
        assertThat(values("trimmed-tail")).containsExactly("e");
        assertThat(succeeds(trash("--restore", "trimmed"))).contains("all of [delete-records, topic-deletion]");
        assertThat(site.read("trimmed")).isEqualTo(records);
    }

    @Test
    void routinePurgesAreReportedButNotKept() {
        create("shuffled", 1, 3, Map.of());
        for (int round = 1; round <= 6; round++) {
            send("shuffled", 0, "v" + round);
            deleteRecords("shuffled", round);
        }

        assertThat(fails(trash("--restore", "shuffled", "--as", "shuffled-back")))
                .contains("offsets 3 to 5 were not kept, because the partition is purged routinely");
        assertThat(values("shuffled-back")).containsExactly("v1", "v2", "v3");
    }

    @Test
    void emptyPartitionsAreNeitherKeptNorMissing() {
        create("sparse", 12, 1, Map.of());
        send("sparse", 0, "only");

        delete("sparse");

        assertThat(entries("sparse"))
                .flatMap(found -> found.entry().getLogsList())
                .hasSize(1);
        assertThat(succeeds(trash("--restore", "sparse"))).contains("Restored 1 records in 12 partitions");
    }

    @Test
    void tightenedRetentionIsUndoneButOrdinaryExpiryIsNot() {
        create("aged", 1, 3, Map.of("retention.ms", "" + 20 * DAY_MS, "segment.ms", "1000"));
        send("aged", 30, "expired");
        awaitStart("aged", 1);
        send("aged", 10, "older");
        send("aged", 5, "newer");
        assertThat(entries("aged")).isEmpty();

        configure("aged", "retention.ms", "7");
        awaitStart("aged", 3);

        Await.until(
                "every replica has kept them", TIMEOUT, () -> entries("aged").size() == 3);
        assertThat(succeeds(trash("--list", "--topic", "aged"))).contains("retention-change");
        assertThat(succeeds(trash("--restore", "aged", "--as", "aged-back")))
                .contains("original had {retention.ms=7 (may be the mistake)}", "Do not set that value again")
                .doesNotContain("--reset-offsets");
        assertThat(site.read("aged-back").get(0)).isEqualTo("partition 0 from 1 to 3");
        assertThat(values("aged-back")).containsExactly("older", "newer");

        configure("aged", "retention.ms", "" + DAY_MS);
        send("aged", 0, "last");
        delete("aged");
        assertThat(succeeds(trash("--restore", "aged", "--cause", "topic-deletion")))
                .as("the mistake is among the configs, whichever removal is undone")
                .contains("(may be the mistake)");
    }

    @Test
    void firstCompactionAfterAChangeOfPolicyIsUndone() {
        Map<String, String> eager = Map.of("max.compaction.lag.ms", "100", "min.cleanable.dirty.ratio", "0");
        create("events", 1, 3, eager);
        create("table", 1, 3, Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "100"));
        send("events", 0, "1", "2", "3");
        send("table", 0, "1", "2", "3");
        List<String> records = site.read("events");

        configure("events", "cleanup.policy", "compact");
        Await.until(
                "both are compacted",
                TIMEOUT,
                () -> values("events").size() + values("table").size() == 2);

        assertThat(entries("table")).as("ordinary compaction").isEmpty();
        assertThat(succeeds(trash("--restore", "events", "--as", "events-back")))
                .contains("original had {cleanup.policy=compact (may be the mistake)}");
        assertThat(site.read("events-back")).isEqualTo(records);
        assertThat(config("events-back", "cleanup.policy")).isEqualTo("delete");
    }

    @Test
    void onlyCommittedRecordsReturn() throws Exception {
        create("bills", 1, 3, Map.of());
        try (var producer = site.producer(Map.of("transactional.id", "billing"))) {
            producer.initTransactions();
            for (String value : List.of("committed", "aborted", "open")) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("bills", value)).get();
                switch (value) {
                    case "committed" -> producer.commitTransaction();
                    case "aborted" -> producer.abortTransaction();
                    default -> send("bills", 0, "plain");
                }
            }
            deleteRecords("bills", 3); // between the aborted record and its marker
            succeeds(trash("--restore", "bills", "--as", "bills-head"));
            assertThat(values("bills-head")).containsExactly("committed");

            delete("bills");

            assertThat(fails(trash("--restore", "bills")))
                    .contains("bills-0: 1 records belong to transactions that were still open");
            assertThat(values("bills")).containsExactly("committed", "plain");
            assertThat(site.read("bills").get(2)).startsWith("5 ");
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void topicThatWasDeletedTwiceIsChosenByItsId() {
        List<String> ids = new ArrayList<>();
        for (String value : List.of("first", "second")) {
            create("twice", 1, 3, Map.of());
            ids.add(Ids.topic(site.cluster
                            .admin()
                            .restores()
                            .describe("twice")
                            .orElseThrow()
                            .getId())
                    .toString());
            send("twice", 0, value);
            delete("twice");
        }
        create("twice", 1, 3, Map.of()); // as by a client's auto-creation
        delete("twice");

        assertThat(fails(trash("--restore", "twice"))).contains("2 topics named", ids.get(0), ids.get(1));
        succeeds(trash("--restore", "twice", "--topic-id", ids.get(0)));
        assertThat(values("twice")).containsExactly("first");
    }

    @Test
    void brokerThatWasDownIsReportedAndKeepsItsLogWhenItReturns() {
        site.cluster.createTopic(new NewTopic("split", 0, 0, Map.of(), Map.of(0, List.of(1), 1, List.of(3))));
        try (var producer = site.producer(Map.of())) {
            var unused = producer.send(new ProducerRecord<>("split", 0, null, "on 1"));
            unused = producer.send(new ProducerRecord<>("split", 1, null, "on 3"));
        }
        List<String> records = site.read("split");
        site.cluster.stop(3);
        try {
            delete("split");

            assertThat(fails(trash("--restore", "split", "--as", "split-half")))
                    .contains("broker 3 may have more", "split-half-1: no broker has its log");
            assertThat(fails(trash("--list"))).contains("split", "brokers [3]");
            assertThat(fails(trash("--purge", "--topic", "other"))).contains("brokers [3] may still have records");
        } finally {
            site.cluster.startInOrder(3);
            site.cluster.awaitFullIsr();
        }

        succeeds(trash("--restore", "split"));
        assertThat(site.read("split")).isEqualTo(records);
    }

    @Test
    void lostSegmentIsReadFromAnotherReplicaOrReported() throws IOException {
        create("damaged", 1, 3, Map.of());
        send("damaged", 0, "one damaged value", "two");
        delete("damaged");
        assertThat(entries("damaged")).hasSize(3);
        List<Path> copies = filesWith("one damaged value");
        assertThat(copies).hasSize(3);

        Files.write(copies.get(0), new byte[(int) Files.size(copies.get(0))]);
        Files.delete(copies.get(1));
        succeeds(trash("--restore", "damaged", "--as", "damaged-1"));
        assertThat(values("damaged-1")).containsExactly("one damaged value", "two");

        Files.delete(copies.get(2));
        assertThat(fails(trash("--restore", "damaged", "--as", "damaged-2"))).contains("offsets 0 to 1 cannot be read");
    }

    @Test
    void interruptedRestoreContinues() throws Exception {
        create("resumed", 1, 3, Map.of());
        send("resumed", 0, "a", "b");
        delete("resumed");
        var killed = new TrashRestorer(site.cluster.admin(), new SystemClock(), line -> {
            throw new IllegalStateException("killed");
        });
        assertThatThrownBy(() -> killed.run("resumed", Optional.empty(), Set.of(), "resumed"))
                .hasMessage("killed");

        String remedy = "'flotilla trash --restore', repeat that command if it was interrupted, or delete the topic";
        Await.until(
                "broker 2 knows the topic",
                TIMEOUT,
                () -> flotilla("topics --describe").output().contains("resumed"));
        assertAll(
                () -> assertThat(flotilla("cluster health").output()).contains("note: 1 topic with", "resumed", remedy),
                () -> assertThat(succeeds(flotilla("topics --describe --topic resumed")))
                        .contains(remedy),
                () -> assertThat(succeeds(flotilla("topics --describe"))).contains(remedy));

        assertThat(succeeds(trash("--restore", "resumed"))).contains("Restored 2 records");
        Await.until(
                "broker 2 knows that the restore is complete",
                TIMEOUT,
                () -> !succeeds(flotilla("topics --describe")).contains(remedy));
        assertThat(flotilla("cluster health").output()).doesNotContain(remedy);
    }

    @Test
    void subscribedGroupReadsTheRestoredRecordsAndAnotherGetsTheCommandForThat() throws Exception {
        create("pay", 1, 3, Map.of());
        send("pay", 0, "purged");
        deleteRecords("pay", 1);
        send("pay", 0, "a", "b");
        List<String> read = new ArrayList<>();
        String output;
        try (var consumer = site.consumer(Map.of("group.id", "running", "metadata.max.age.ms", "100"))) {
            BiConsumer<String, BooleanSupplier> pollUntil = (what, done) -> Await.until(what, TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
                return done.getAsBoolean();
            });
            consumer.subscribe(List.of("pay"));
            pollUntil.accept("it is assigned", () -> !consumer.assignment().isEmpty());
            delete("pay");
            pollUntil.accept("it is revoked", () -> consumer.assignment().isEmpty());

            output = succeeds(trash("--restore", "pay", "--cause", "topic-deletion"));

            pollUntil.accept(
                    "it is at the end",
                    () -> consumer.assignment().stream().anyMatch(partition -> consumer.position(partition) == 3));
        }
        assertAll(
                () -> assertThat(read).containsExactly("a", "b"),
                () -> assertThat(output).contains("skip the restored records").doesNotContain("offset 0"));
        String command = output.lines().toList().getLast().strip();
        assertThat(command).startsWith("flotilla consumer-groups");
        succeeds(Command.run(
                command.replace("flotilla ", "").replace("GROUP", "idle").split(" ", -1)));
        assertThat(site.offsets("idle")).containsEntry("pay-0", "1");
    }

    @Test
    void purgeAndARetentionOfZeroErase() {
        for (String topic : List.of("purged", "opted-out", "turned-off", "short")) {
            create(topic, 1, 3, Map.of());
            send(topic, 0, "secret of " + topic);
        }
        configure("opted-out", "trash.retention.ms", "0");
        configure("short", "trash.retention.ms", "500");
        deleteRecords("turned-off", 1);
        assertThat(entries("turned-off")).hasSize(3);
        configure("turned-off", "trash.retention.ms", "0");
        Stream.of("opted-out", "turned-off", "short", "purged").forEach(TrashTest::delete);

        assertThat(succeeds(trash("--purge", "--topic", "purged")))
                .contains("Purged 3 entries", "until their whole segment is deleted");

        assertThat(entries("purged")).isEmpty();
        assertThat(entries("opted-out")).isEmpty();
        assertThat(fails(trash("--restore", "purged"))).contains("the trash has nothing of topic 'purged'");
        Await.until(
                "no file has the records",
                TIMEOUT,
                () -> filesWith("secret of ").isEmpty());
    }

    @Test
    void purgeWaitsForAReplicaThatMissedTheRemoval() {
        site.cluster.createTopic(
                new NewTopic("missed", 0, 0, Map.of("min.insync.replicas", "1"), Map.of(0, List.of(1, 3))));
        send("missed", 0, "erased");
        site.cluster.stop(3);
        try {
            deleteRecords("missed", 1);
        } finally {
            site.cluster.startInOrder(3);
        }

        assertThat(succeeds(trash("--purge", "--topic", "missed"))).contains("Purged 2 entries");

        site.cluster.awaitFullIsr();
        assertThat(entries("missed")).isEmpty();
    }

    @Test
    void purgeNamesAReplicaThatStaysOutOfSync(@TempDir Path folder) throws Exception {
        Path impatient = Files.writeString(
                folder.resolve("client.properties"), "request.timeout.ms=3000\ndefault.api.timeout.ms=3000\n");
        String rate = "follower.replication.throttled.rate";
        configure(ConfigResource.allBrokers(), ConfigChange.set(rate, "1"));
        try {
            site.cluster.createTopic(new NewTopic("slow", 0, 0, Map.of(), Map.of(0, List.of(1))));
            send("slow", 0, Collections.nCopies(3, "x".repeat(900_000)).toArray(String[]::new));
            reassign("slow", List.of(1, 3));

            assertThat(fails(trash("--purge", "--topic", "slow", "--command-config", impatient.toString())))
                    .contains("brokers [3] may still have records", "slow-0 is not in sync");
            succeeds(trash("--purge", "--topic", "other"));
        } finally {
            configure(ConfigResource.allBrokers(), ConfigChange.delete(rate));
        }
        succeeds(trash("--purge", "--topic", "slow"));
    }

    @Test
    void reassignedReplicaLeavesNothingAndAQueueReturnsAsAPlainTopic() throws Exception {
        site.cluster.createTopic(
                new NewTopic("moved", 0, 0, Map.of("retention.share.groups", "workers"), Map.of(0, List.of(1))));
        send("moved", 0, "job");
        reassign("moved", List.of(2));
        Await.until(
                "it has moved",
                TIMEOUT,
                () -> site.cluster.partition("moved", 0).replicas().equals(List.of(2)));
        assertThat(entries("moved")).isEmpty();

        delete("moved");

        assertThat(entries("moved")).extracting(TrashAdmin.Entry::brokerId).containsExactly(2);
        assertThat(succeeds(trash("--restore", "moved"))).contains("retention.share.groups=workers");
        assertThat(values("moved")).containsExactly("job");
        assertThat(config("moved", "retention.share.groups")).isEmpty();
    }

    @Test
    void purgeOfAQueueHasNoUndoAndItsHelpSaysSo() {
        succeeds(queues("--create --queue chores --partitions 1 --config segment.ms=1000"));
        send("chores", 30, "purged");

        assertThat(succeeds(queues("--purge --queue chores")))
                .containsPattern("chores +1")
                .doesNotContain("trash", "restore");
        awaitStart("chores", 1);

        assertThat(fails(trash("--restore", "chores", "--as", "chores-back"))).contains("has nothing", "purged jobs");
        assertThat(queues("--help").output().replaceAll("\\s+", " "))
                .contains("even locked ones; this cannot be undone");
    }

    @Test
    void tieredRecordsAreReportedAsMissing() {
        create(
                "tiered",
                1,
                3,
                Map.of(
                        "remote.storage.enable",
                        "true",
                        "retention.ms",
                        "-1",
                        "local.retention.ms",
                        "" + DAY_MS,
                        "segment.ms",
                        "1000"));
        send("tiered", 30, "in the bucket");
        send("tiered", 0, "on disk");
        Await.until(
                "only the bucket has the first",
                TIMEOUT,
                () -> filesWith("in the bucket").isEmpty());

        delete("tiered");

        assertThat(fails(trash("--restore", "tiered"))).contains("offsets below 1", "restore-topic");
        assertThat(values("tiered")).containsExactly("on disk");
    }

    @Test
    void optionsOfAnotherActionAreRefused() {
        assertThat(trash("--purge", "--as", "x").code()).isEqualTo(2);
        assertThat(trash("--purge", "--topic", "").code())
                .as("an unset variable must not purge all")
                .isEqualTo(2);
        assertThat(fails(trash("--restore", "__consumer_offsets"))).contains("has nothing");
    }

    private static Command trash(String... options) {
        return Command.run(
                Stream.concat(Stream.of("trash", "--bootstrap-server", site.cluster.address(2)), Stream.of(options))
                        .toArray(String[]::new));
    }

    private static Command queues(String options) {
        return flotilla("queues " + options);
    }

    private static Command flotilla(String command) {
        return Command.run((command + " --bootstrap-server " + site.cluster.address(2)).split(" ", -1));
    }

    private static List<TrashAdmin.Entry> entries(String topic) {
        TrashAdmin.Listing listing = site.cluster.admin().trash().list(topic);
        assertThat(listing.failures()).isEmpty();
        return listing.entries();
    }

    private static void create(String topic, int partitions, int replicas, Map<String, String> configs) {
        site.cluster.createTopic(new NewTopic(topic, partitions, replicas, configs, Map.of()));
    }

    private static void delete(String topic) {
        site.cluster.admin().deleteTopics(List.of(topic)).get(0).orThrow();
    }

    private static void reassign(String topic, List<Integer> replicas) throws Exception {
        site.kafka
                .alterPartitionReassignments(Map.of(
                        new org.apache.kafka.common.TopicPartition(topic, 0),
                        Optional.of(new NewPartitionReassignment(replicas))))
                .all()
                .get();
    }

    private static void deleteRecords(String topic, long offset) {
        assertThat(site.cluster
                        .admin()
                        .deleteRecords(Map.of(new TopicPartition(topic, 0), offset))
                        .get(0)
                        .error())
                .isEmpty();
    }

    private static void configure(String topic, String key, String value) {
        configure(ConfigResource.topic(topic), ConfigChange.set(key, value));
    }

    private static void configure(ConfigResource resource, ConfigChange change) {
        site.cluster
                .admin()
                .alterConfigs(Map.of(resource, List.of(change)))
                .get(0)
                .orThrow();
    }

    private static String config(String topic, String key) {
        return site.cluster.admin().describeConfigs(ConfigResource.topic(topic)).stream()
                .filter(entry -> entry.key().equals(key))
                .findFirst()
                .orElseThrow()
                .value();
    }

    private static long daysAgo(int days) {
        return System.currentTimeMillis() - days * DAY_MS;
    }

    /** Sends a batch for each value, all with one key. */
    private static void send(String topic, int ageDays, String... values) {
        try (var producer = site.producer(Map.of())) {
            for (String value : values) {
                Futures.getUnchecked(producer.send(new ProducerRecord<>(topic, 0, daysAgo(ageDays), "key", value)));
            }
        }
    }

    private static List<String> values(String topic) {
        return site.read(topic, "read_uncommitted").stream()
                .filter(line -> !line.startsWith("partition "))
                .map(line -> line.substring(line.lastIndexOf('=') + 1))
                .toList();
    }

    private static void awaitStart(String topic, long offset) {
        Await.until(
                topic + " starts at " + offset,
                TIMEOUT,
                () -> site.read(topic).get(0).contains("from " + offset + " "));
    }

    /** The segments of logs and of the trash that hold the text. */
    private static List<Path> filesWith(String text) {
        List<Path> found = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            try (Stream<Path> files = Files.walk(site.cluster.data(node))) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".log")).toList()) {
                    if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                        found.add(file);
                    }
                }
            } catch (IOException | UncheckedIOException e) {
                return filesWith(text); // a file was deleted meanwhile
            }
        }
        return found;
    }
}
