package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore deletes nothing, and starts no cluster that differs from the original without saying so. */
@Tag("slow")
class RestoreSafetyTest extends RestoreFixture {
    private static final TopicPartition BILLS = new TopicPartition("bills", 0);

    @Test
    void lostRetentionSettingIsRestoredAndKeepsOldRecordsAfterAdoption() throws IOException {
        loseClusterWithOldRecords();
        Site copy = site(1, Map.of("offsets.retention.minutes", "5"));

        assertThat(fails(copy.tool().onCheckpoint("restore", 1, "latest", "--settings", "check")))
                .contains("lacks settings", "log.cleaner.backoff.ms=9000");
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 1, "latest")))
                .contains(
                        "Added",
                        "log.cleaner.backoff.ms=9000",
                        "log.retention.ms=-1",
                        "Keeping this node's offsets.retention.minutes=5");
        copy.tool().reload(1);
        copy.cluster().start();

        copy.cluster().createTopic(new NewTopic("short", 1, 1).withConfigs(Map.of("retention.ms", "1000")));
        open(new Producer(copy.cluster().config(Map.of())))
                .send(record("short", 0, 1_000, "old"))
                .join();

        assertThat(succeeds(adopt(copy)))
                .contains("short: up to 1 records", "Adopted", "Expiry has resumed")
                .doesNotContain("bills");
        awaitStart(copy, new TopicPartition("short", 0), 1);
        assertThat(read(copy.cluster(), "bills", 0, 1)).containsExactly("old");
    }

    @Test
    void nothingExpiresBeforeAdoptionWhichRefusesToDeleteWhatTheOriginalKept() throws IOException {
        loseClusterWithOldRecords();
        Site copy =
                site(1, Map.of("log.retention.hours", "168", "log.retention.bytes", "0", "backup.retention.ms", "1"));
        succeeds(copy.tool().onCheckpoint("restore", 1, "latest", "--settings", "skip"));
        copy.cluster().start();
        for (int i = 0; i < 4; i++) { // many retention checks
            awaitCheckpoint("1-");
        }

        assertThat(held(copy)).isEqualTo(1);
        assertThat(objects("1-", "checkpoints")).hasSizeGreaterThanOrEqualTo(4);
        assertThat(fails(adopt(copy))).contains("bills: up to 1 records", "retention.ms=-1", "--force");
        assertThat(succeeds(adopt(copy, "--dry-run", "--force")))
                .contains("bills")
                .doesNotContain("Adopted");
        assertThat(read(copy.cluster(), "bills", 0, 1)).containsExactly("old");

        succeeds(adopt(copy, "--force"));
        awaitStart(copy, BILLS, 1);
        assertThat(held(copy)).isZero();
    }

    @Test
    void offlineRestoreHoldsExpiryUnderADynamicDefaultAndATopicsOwnRetention(@TempDir Path backup) throws IOException {
        var cluster = open(InProcessCluster.ofNodes(1, Map.of("log.retention.check.interval.ms", "3600000")));
        Site site = new Site(cluster, new BackupTool(cluster));
        site.cluster().start().createTopic(new NewTopic("bills", 1, 1));
        site.cluster().createTopic(new NewTopic("own", 1, 1).withConfigs(Map.of("retention.ms", "60000")));
        alterDefault(site, "log.retention.ms=60000");
        writeMonthOldRecords(site, "bills", 1, 100);
        writeMonthOldRecords(site, "own", 1, 100);
        site.cluster().stop(1);
        succeeds(site.tool().create(1, backup));
        site.tool().loseDisk(1);

        site.tool().configure(1, false, Map.of("log.retention.check.interval.ms", "1", "log.retention.ms", "-1"));
        String restored = succeeds(site.tool().restore(1, backup, "--generation", "1", "--keep-voters"));
        site.cluster().start();

        assertThat(succeeds(adopt(site, "--dry-run"))).contains("bills: up to 100 records", "own: up to 100 records");
        assertThat(restored).contains("Nothing will expire until you run flotilla backup adopt");
        alterDefault(site, "log.retention.ms=-1");
        assertThat(succeeds(adopt(site))).contains("Expiry has resumed").doesNotContain("bills");
        awaitStart(site, new TopicPartition("own", 0), 100);
        assertThat(read(site.cluster(), "bills", 0, 100)).hasSize(100);
    }

    @Test
    void adoptionRefusesWhileAclsHideATopicFromItsPreview() throws IOException {
        loseClusterWithOldRecords();
        Site copy = site(
                1,
                Map.of(
                        "authorizer.class.name",
                        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "allow.everyone.if.no.acl.found",
                        "true"));
        succeeds(copy.tool().onCheckpoint("restore", 1, "latest", "--settings", "skip"));
        Admin admin = copy.cluster().start().admin();
        var bills = new ResourcePattern(Resource.Type.TOPIC, false, "bills");
        admin.security().createAcls(List.of(new Acl(bills, Acl.ANY_USER, Acl.ANY_HOST, AclOperation.ALL, false)));
        Await.until(
                "the topic is hidden", TIMEOUT, () -> !admin.describeTopics().containsKey("bills"));

        assertThat(fails(adopt(copy))).contains("ACLs hide 1 of", "--force").doesNotContain("bills");
        fails(adopt(copy, "--expiry-only"));
        assertThat(held(copy)).isEqualTo(1);
        assertThat(succeeds(adopt(copy, "--force")))
                .contains("Warning", "ACLs hide 1 of")
                .doesNotContain("No record is due");
    }

    @Test
    void adoptionNamesThePinsThatBlockItsDeletions() throws IOException {
        loseClusterWithOldRecords();
        Site copy = site(1, Map.of());
        succeeds(copy.tool().onCheckpoint("pin", 1, "latest", "--name", "audit"));
        succeeds(copy.tool().onCheckpoint("restore", 1, "latest"));
        copy.tool().reload(1);
        copy.cluster().start();
        String pin = "--checkpoint (0-\\S+) --name audit";

        assertThat(succeeds(adopt(copy, "--dry-run"))).containsPattern(pin);
        assertThat(succeeds(adopt(copy))).containsPattern(pin).doesNotContain("restore-1");
        String checkpoint = succeeds(adopt(copy)).replaceFirst("(?s).*" + pin + ".*", "$1");
        succeeds(copy.tool().onCheckpoint("unpin", 1, checkpoint, "--name", "audit"));
        assertThat(succeeds(adopt(copy))).doesNotContain("unpin");
        Await.until(
                "the checkpoints are deleted",
                TIMEOUT,
                () -> objects("0-", "checkpoints").isEmpty());
    }

    @Test
    void heldTopicsStillLeaveTheDiskAfterTheirOwnOrTheBrokersRetention() throws IOException {
        loseClusterWithOldRecords();
        Site copy = site(1, Map.of("log.retention.hours", "168"));
        succeeds(copy.tool().onCheckpoint("restore", 1, "latest", "--settings", "skip"));
        var cluster = copy.cluster().start();
        RemoteFixture.createTieredTopic(
                cluster, "own", 1, 1, Map.of("local.retention.bytes", "-2", "retention.ms", "1"));
        RemoteFixture.createTieredTopic(cluster, "default", 1, 1, Map.of("local.retention.bytes", "-2"));
        Producer producer = open(new Producer(cluster.config(Map.of())));
        send(producer, "own", "kept");
        producer.send(record("default", 0, 1_000, "kept")).join();

        for (String topic : List.of("own", "default")) {
            Await.until(
                    topic + " is only in the bucket",
                    TIMEOUT,
                    () -> RemoteFixture.localStart(cluster, 1, topic, 0) > 0);
            assertThat(read(cluster, topic, 0, 1)).containsExactly("kept");
        }
    }

    @Test
    void rehearsalKeepsItsRecordsAfterTheOriginalHasDeletedThem() throws IOException {
        Site live = site(1, Map.of());
        RemoteFixture.createTieredTopic(live.cluster().start(), "events", 1, 1, Map.of());
        List<String> events = writeUntilTiered(live.cluster());
        String checkpoint = awaitCheckpoint("0-");
        Site copy = site(1, Map.of());
        succeeds(copy.tool().onCheckpoint("restore", 1, checkpoint));

        live.cluster().admin().deleteTopics(List.of("events"));
        String later = awaitCheckpoint("0-");
        succeeds(Command.run(
                "configs",
                "--bootstrap-server",
                live.cluster().address(1),
                "--alter",
                "--entity-type",
                "brokers",
                "--entity-default",
                "--add-config",
                "backup.retention.ms=1000"));
        Await.until(
                "later checkpoints are deleted",
                TIMEOUT,
                () -> objects("0-", "checkpoints").stream()
                        .noneMatch(object -> object.toString().contains("0" + later.split("/", -1)[1] + "-1")));
        awaitCheckpoint("0-");

        assertThat(read(copy.cluster().start(), "events", 0, events.size())).isEqualTo(events);
        succeeds(live.tool().onCheckpoint("pin", 1, checkpoint, "--name", "audit"));
        assertThat(succeeds(BackupTool.run("list", "--config", live.tool().file(1))))
                .containsPattern(checkpoint + " .* audit,restore-1");
        succeeds(live.tool().onCheckpoint("verify", 1, checkpoint));

        assertThat(fails(live.tool().onCheckpoint("unpin", 1, checkpoint))).contains("[audit, restore-1]");
        assertThat(succeeds(live.tool().onCheckpoint("unpin", 1, checkpoint, "--name", "restore-1")))
                .contains("still has the pins [audit]");
        succeeds(live.tool().onCheckpoint("unpin", 1, checkpoint, "--name", "audit"));
        Await.until(
                "the tiered objects are deleted",
                TIMEOUT,
                () -> objects("0-", "logs").isEmpty());
    }

    @Test
    void latestIsEachClustersOwnBesideARehearsal() throws IOException {
        Site live = site(1, Map.of());
        live.cluster().start().createTopic(new NewTopic("bills", 1, 1));
        Site copy = site(1, Map.of());
        succeeds(copy.tool().onCheckpoint("restore", 1, awaitCheckpoint("0-")));
        copy.cluster().start();
        Map<String, Site> sites = Map.of("0-", live, "1-", copy);
        sites.forEach((generation, site) ->
                send(open(new Producer(site.cluster().config(Map.of()))), "bills", generation));
        sites.keySet().forEach(this::awaitCheckpoint);

        sites.forEach((generation, site) -> {
            succeeds(site.tool()
                    .onCheckpoint(
                            "restore-topic",
                            1,
                            "latest",
                            "--bootstrap-server",
                            site.cluster().address(1),
                            "--topic",
                            "bills",
                            "--as",
                            "again"));
            assertThat(read(site.cluster(), "again", 0, 1)).containsExactly(generation);
            Await.until(
                    "the node's directory names its generation",
                    TIMEOUT,
                    () -> site.tool().onCheckpoint("list", 1, "latest").output().contains("Checkpoint: " + generation));
        });
    }

    @Test
    void secureClusterStartsOpenOnlyOnRequest() throws IOException {
        Site secure = site(
                1,
                Map.of(
                        "listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT",
                        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"));
        secure.cluster().node(1).start();
        awaitCheckpoint("0-");
        secure.cluster().stop(1);

        Site open = site(1, Map.of());
        assertThat(fails(open.tool().onCheckpoint("restore", 1, "latest"))).contains("authenticated", "--insecure");
        assertThat(succeeds(open.tool().onCheckpoint("restore", 1, "latest", "--insecure")))
                .doesNotContain("authorizer");

        Site withLogins = site(1, Map.of("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT"));
        assertThat(succeeds(withLogins.tool().onCheckpoint("restore", 1, "latest")))
                .contains("authorizer.class.name=");
    }

    @Test
    void threeBrokersAreRestoredAsTwo() throws IOException {
        Site lost = site(3, Map.of("default.replication.factor", "3"));
        lost.cluster().start().createTopic(new NewTopic("bills", 1, 3));
        lost.cluster().createTopic(new NewTopic("single", 3, 1));
        Producer producer = open(new Producer(lost.cluster().config(Map.of())));
        send(producer, "bills", "kept");
        for (int partition = 0; partition < 3; partition++) {
            producer.send(record("single", partition, System.currentTimeMillis(), "kept"))
                    .join();
        }
        String checkpoint = awaitCheckpoint("0-"); // those that are taken while the nodes stop may be partial
        lost.cluster().stop(1, 2, 3);

        Site copy = site(2, Map.of());
        assertThat(fails(copy.tool().onCheckpoint("restore", 2, checkpoint, "--brokers", "1")))
                .contains("node 2 is one");
        for (int id = 1; id <= 2; id++) {
            assertThat(succeeds(copy.tool().onCheckpoint("restore", id, checkpoint, "--brokers", "1,2")))
                    .containsPattern("falls to 2 for .*bills")
                    .contains("default.replication.factor=0");
        }
        copy.cluster().start().awaitFullIsr();

        Admin admin = copy.cluster().admin();
        assertThat(admin.describeCluster().brokers()).hasSize(2);
        assertThat(admin.describeTopics().get("bills").replicationFactor()).isEqualTo(2);
        for (int partition = 0; partition < 3; partition++) {
            assertThat(admin.listOffsets(Map.of(new TopicPartition("single", partition), OffsetSpec.latest()))
                            .values())
                    .containsExactly(1L);
        }
        assertThat(send(open(new Producer(copy.cluster().config(Map.of()))), "bills", "new"))
                .isEqualTo(1);
        assertThat(read(copy.cluster(), "bills", 0, 2)).containsExactly("kept", "new");
        awaitCheckpoint("1-");
    }

    @Test
    void clusterThatIsRestoredToFewerBrokersAndGrowsWithBareFilesKeepsItsOldRecords() throws IOException {
        Site lost = site(2, Map.of("log.retention.ms", "-1"));
        lost.cluster().start().createTopic(new NewTopic("bills", 2, 1));
        writeMonthOldRecords(lost, "bills", 2, 400);
        String checkpoint = awaitCheckpoint("0-");
        lost.cluster().stop(1, 2);
        var layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 3), false);
        var cluster = open(InProcessCluster.of(layout, properties(Map.of())));
        Site copy = new Site(cluster, new BackupTool(cluster));
        copy.tool().configure(1, false, properties(Map.of()));

        succeeds(copy.tool().onCheckpoint("restore", 1, checkpoint, "--brokers", "1"));
        String file = Files.readString(cluster.home(1).resolve("server.properties"));
        Admin admin = cluster.start().admin();
        cluster.createTopic(new NewTopic("short", 1, 1).withConfigs(Map.of("retention.ms", "1000")));
        writeMonthOldRecords(copy, "short", 1, 1);
        var expiring = new TopicPartition("short", 0);
        admin.alterPartitionReassignments(Map.of(BILLS, List.of(3), expiring, List.of(3)))
                .forEach(OperationResult::orThrow);
        Await.until(
                "the added broker leads",
                TIMEOUT,
                () -> cluster.partition("bills", 0).leader() == 3
                        && cluster.partition("short", 0).leader() == 3);

        assertThat(succeeds(adopt(copy, "--expiry-only"))).doesNotContain("bills");
        awaitStart(copy, expiring, 1);
        assertThat(read(cluster, "bills", 0, 200)).hasSize(200);
        assertThat(admin.listOffsets(Map.of(new TopicPartition("bills", 1), OffsetSpec.earliest())))
                .containsValue(0L);
        assertThat(file).doesNotContain("log.retention.ms");
    }

    /** "bills" keeps its month-old record through the node's file. */
    private void loseClusterWithOldRecords() {
        Site lost = site(
                1,
                Map.of("log.retention.ms", "-1", "offsets.retention.minutes", "9", "log.cleaner.backoff.ms", "9000"));
        lost.cluster().start().createTopic(new NewTopic("bills", 1, 1));
        Producer producer = open(new Producer(lost.cluster().config(Map.of())));
        long monthAgoMs = Instant.now().minus(Duration.ofDays(30)).toEpochMilli();
        producer.send(record("bills", 0, monthAgoMs, "old")).join();
        awaitCheckpoint("0-");
        lost.cluster().stop(1);
        RemoteFixture.expireHeartbeats(bucket);
    }

    private static void writeMonthOldRecords(Site site, String topic, int partitions, int count) {
        long monthAgoMs = Instant.now().minus(Duration.ofDays(30)).toEpochMilli();
        try (var producer = new Producer(site.cluster().config(Map.of()))) {
            IntStream.range(0, count)
                    .mapToObj(i -> producer.send(record(topic, i % partitions, monthAgoMs, "old")))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static void alterDefault(Site site, String config) {
        String command = "configs --alter --entity-type brokers --entity-default --add-config " + config;
        succeeds(Command.run((command + " --bootstrap-server " + site.cluster().address(1)).split(" ", -1)));
    }

    private static ProducerRecord record(String topic, int partition, long timestampMs, String value) {
        return new ProducerRecord(topic, partition, timestampMs, null, value.getBytes(UTF_8), List.of());
    }

    private static Command adopt(Site site, String... options) {
        return BackupTool.run(Stream.concat(
                        Stream.of("adopt", "--bootstrap-server", site.cluster().address(1)), Stream.of(options))
                .toArray(String[]::new));
    }

    private static double held(Site site) throws IOException {
        return Scrape.of(site.cluster().layout().http(1)).value("flotilla_restore_expiry_held");
    }

    private static void awaitStart(Site site, TopicPartition partition, long offset) {
        Await.until(
                partition + " has expired",
                TIMEOUT,
                () -> site.cluster()
                                .admin()
                                .listOffsets(Map.of(partition, OffsetSpec.earliest()))
                                .get(partition)
                        == offset);
    }
}
