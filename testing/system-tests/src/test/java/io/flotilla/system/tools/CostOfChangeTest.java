package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.cli.Main;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A config change says which records it deletes. The brokers' files keep records for 20 days. */
@Tag("system")
class CostOfChangeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Map<String, String> FOREVER = Map.of("retention.ms", "-1");
    private static final Map<String, String> SERVER = Map.of(
            "log.retention.hours", "480",
            "log.retention.check.interval.ms", "3600000",
            "http.api.enable", "true",
            "offsets.topic.num.partitions", "1",
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found", "true");

    private static InProcessCluster cluster;

    private record Output(String out, String err) {}

    @BeforeAll
    static void start() {
        cluster = InProcessCluster.ofNodes(3, SERVER).start();
        cluster.createOffsetsTopic();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void loweredRetentionNamesTheRecordsAndTheGroupsThatHaveNotReadThem() {
        create("orders", FOREVER, 10, 200);
        write("orders", 0, 100);
        commit("billing", "orders", 50);
        commit("search", "orders", 200);

        Output validated = alterTopic("orders", "--add-config retention.ms=86400000 --validate-only");

        assertThat(validated.err().lines())
                .containsExactly(
                        "warning: this change deletes records:",
                        "  orders: up to 200 records are older than retention.ms=86400000",
                        "  orders: group billing has not read 150 of them");
        assertThat(retentionMs("orders")).isEqualTo("-1");
        Output applied = alterTopic("orders", "--add-config retention.ms=86400000");
        assertThat(applied.err()).isEqualTo(validated.err());
        assertThat(applied.out().lines()).singleElement().asString().startsWith("changed configs of");
        assertThat(retentionMs("orders")).isEqualTo("86400000");
    }

    @Test
    void changeThatDeletesNothingPrintsNoWarning() {
        create("young", Map.of("retention.ms", "86400000"), 0, 5);

        assertThat(alterTopic("young", "--add-config retention.ms=7200000,retention.bytes=1000000")
                        .err())
                .isEmpty();
        assertThat(alterTopic("young", "--delete-config retention.ms").err()).isEmpty();
    }

    @Test
    void recordsThatAreAboutToExpireAreCountedApart() {
        create("soon", FOREVER, 3, 2);
        write("soon", 1, 4);
        write("soon", 0, 8);
        commit("audit", "soon", 5);

        assertThat(alterTopic("soon", "--add-config retention.ms=88200000 --validate-only")
                        .err()
                        .lines())
                .containsExactly(
                        "warning: this change deletes records:",
                        "  soon: up to 2 records are older than retention.ms=88200000",
                        "  soon: up to 4 more records will expire within an hour under retention.ms=88200000",
                        "  soon: group audit has not read 1 of them");
        assertThat(alterTopic("soon", "--add-config retention.ms=60000 --validate-only")
                        .err())
                .contains("up to 6 records are older", "up to 8 more records will expire");
    }

    @Test
    void everyBrokerCountsOverHttpAndListsTheTrashOfAll() throws Exception {
        create("remote", FOREVER, 10, 9);
        commit("readers", "remote", 2);
        cluster.createTopic(new NewTopic("dropped", 1, 3));
        write("dropped", 0, 6);
        cluster.admin().deleteTopics(List.of("dropped")).get(0).orThrow();
        var spec = new HttpApiSpec(
                Scrape.get(cluster.layout().http(1), "/v1/openapi.yaml").body());

        for (int node = 1; node <= 3; node++) {
            String cost = http(
                    node,
                    "/v1/topics/remote/cost",
                    "{\"changes\":[{\"key\":\"retention.ms\",\"value\":\"86400000\"}]}");
            spec.checkResponse("POST", "/v1/topics/remote/cost", 200, new ObjectMapper().readTree(cost));
            assertThat(cost).contains("up to 9 records are older", "group readers has not read 7", "\"gaps\":[]");
            String trash = Scrape.get(cluster.layout().http(node), "/v1/trash?topic=dropped")
                    .body();
            spec.checkResponse("GET", "/v1/trash", 200, new ObjectMapper().readTree(trash));
            assertThat(trash).containsOnlyOnce("\"offsets\":6,").contains("\"gaps\":[]");
            String deletion = Scrape.get(cluster.layout().http(node), "/v1/topics/remote/deletion")
                    .body();
            spec.checkResponse("GET", "/v1/topics/remote/deletion", 200, new ObjectMapper().readTree(deletion));
            assertThat(deletion).contains("\"trash_retention_ms\":86400000,\"room\":\"ENOUGH\"");
        }
        assertThat(retentionMs("remote")).isEqualTo("-1");
    }

    @Test
    void everyBrokerCountsOverHttpWithTheDefaultsOfTheReplicasBroker() {
        create("pinned", FOREVER, 30, 2);
        int holder = cluster.leader("pinned", 0);
        String inherit = "{\"changes\":[{\"key\":\"retention.ms\"}]}";
        Map<Integer, String> losses = Map.of(
                holder,
                "up to 2 records are older than retention.ms=1296000000",
                holder % 3 + 1,
                "up to 2 records are older than retention.ms=1728000000");

        for (var loss : losses.entrySet()) {
            String broker = "--entity-name " + loss.getKey();
            alterBrokers(broker + " --add-config log.retention.ms=1296000000");
            try {
                for (int node = 1; node <= 3; node++) {
                    int asked = node;
                    Await.until(
                            "node " + node + " says: " + loss.getValue(),
                            TIMEOUT,
                            () -> http(asked, "/v1/topics/pinned/cost", inherit).contains(loss.getValue()));
                }
            } finally {
                alterBrokers(broker + " --delete-config log.retention.ms");
            }
        }
    }

    @Test
    void deletionPreviewForeseesThatAFullDiskKeepsNothing(@TempDir Path dir) throws Exception {
        Map<String, String> server = new HashMap<>(SERVER);
        server.put("log.free.bytes.min", Long.toString(Files.getFileStore(dir).getUsableSpace() / 3 * 2));
        try (var own = InProcessCluster.ofNodes(1, server).start()) {
            own.createTopic(new NewTopic("crowded", 1, 1));
            write(own, "crowded", 0, 4);
            String http = own.layout().http(1);

            assertThat(Scrape.get(http, "/v1/topics/crowded/deletion").body()).contains("LACKING");
            own.admin().deleteTopics(List.of("crowded")).get(0).orThrow();
            Await.until(
                    "the records are evicted",
                    TIMEOUT,
                    () -> Scrape.get(http, "/v1/trash").body().contains("\"offsets\":0,\"evicted_offsets\":4"));
        }
    }

    @Test
    void deletedKeyOfAQueueCountsWithTheQueuesDefault() {
        run("queues --create --queue reports --partitions 1 --config retention.ms=864000000");
        write("reports", 2, 3);
        run("queues --cancel --queue reports --partition 0 --offset 0");

        assertThat(run("queues --alter --queue reports --delete-config retention.ms")
                        .err())
                .contains("reports: up to 1 finished jobs are older than retention.ms=3600000");
    }

    @Test
    void queueNamesTheOtherGroupsThatLoseItsJobsOnceTheyAreFinished() {
        create("shared", FOREVER, 1, 40);
        commit("behind", "shared", 5);
        commit("ahead", "shared", 40);
        run("queues --create --queue shared --adopt");

        assertThat(run("queues --alter --queue shared --config retention.ms=60000")
                        .err())
                .containsOnlyOnce("shared: ")
                .contains("group behind has not read 35 jobs that will be deleted as soon as they are finished");
        for (int offset = 0; offset < 7; offset++) {
            run("queues --cancel --queue shared --partition 0 --offset " + offset);
        }
        assertThat(run("queues --alter --queue shared --config retention.ms=1000")
                        .err())
                .contains("up to 7 finished jobs", "behind has not read 2 of them", "behind has not read 33 jobs");
    }

    @Test
    void adoptionCountsOnlyWhatOtherGroupsLose() {
        create("followed", FOREVER, 1, 40);
        commit("follower", "followed", 5);
        create("unfollowed", FOREVER, 1, 40);
        String adopt = "queues --create --adopt --config retention.ms=60000 --queue ";

        assertThat(run(adopt + "followed").err())
                .contains("followed: group follower has not read 35 jobs")
                .doesNotContain("up to");
        assertThat(run(adopt + "unfollowed").err()).doesNotContain("warning:");
        assertThat(run(adopt + "absent").err()).doesNotContain("warning:");
    }

    @Test
    void lagSaysHowManyOfItsRecordsAreDeleted() throws Exception {
        create("outrun", FOREVER, 0, 40);
        commit("slow", "outrun", 5);
        for (int start : List.of(3, 12, 40)) {
            trim("outrun", start);
            var group = new ObjectMapper()
                    .readTree(Scrape.get(cluster.layout().http(1), "/v1/groups/slow")
                            .body());

            assertThat(group.at("/offsets/0/lag/records").asLong()).isEqualTo(35);
            assertThat(group.at("/offsets/0/lag/deleted_records").asLong()).isEqualTo(Math.max(0, start - 5));
            assertThat(Scrape.get(cluster.layout().http(1), "/v1/topics/outrun/consumers")
                            .body())
                    .contains("\"lag\":" + (40 - Math.max(5, start)));
        }
    }

    @Test
    void deletedKeyCountsWithTheValueBehindIt() {
        create("history", FOREVER, 30, 7);
        write("history", 10, 3);

        assertThat(alterTopic("history", "--delete-config retention.ms --validate-only")
                        .err())
                .contains("history: up to 7 records are older than retention.ms=1728000000");
    }

    @Test
    void sizeLimitAndPoliciesAreCounted() {
        create("large", FOREVER, 0, 100);
        create("table", Map.of("cleanup.policy", "compact"), 30, 4);

        assertThat(alterTopic("large", "--add-config retention.bytes=0 --validate-only")
                        .err())
                .contains("large: about 100 records exceed retention.bytes=0");
        assertThat(alterTopic("large", "--add-config cleanup.policy=[compact,delete] --validate-only")
                        .err())
                .contains("large: of 100 records, compaction keeps only the last of each key");
        assertThat(alterTopic("table", "--delete-config cleanup.policy --validate-only")
                        .err())
                .contains("table: up to 4 records are older than");
    }

    @Test
    void defaultsCountOnlyForTheTopicsThatInheritThem() {
        create("inherits", Map.of(), 10, 6);
        create("overrides", FOREVER, 10, 6);
        int holder = cluster.leader("inherits", 0);
        String lowered = " --add-config log.retention.ms=86400000 --validate-only";

        assertThat(alterBrokers("--entity-default" + lowered).err())
                .contains("inherits: up to 6 records")
                .doesNotContain("overrides");
        assertThat(alterBrokers("--entity-name " + holder + lowered).err()).contains("inherits: up to 6 records");
        assertThat(alterBrokers("--entity-name " + (holder % 3 + 1) + lowered).err())
                .doesNotContain("inherits");

        alterBrokers("--entity-default --add-config log.retention.ms=-1");
        create("kept", Map.of(), 30, 9);
        assertThat(alterBrokers("--entity-default --delete-config log.retention.ms")
                        .err())
                .contains("kept: up to 9 records")
                .doesNotContain("inherits");
    }

    @Test
    void groupThatIsNoLongerListedMayLoseItsBacklogToTheCleaner() {
        run("topics --create --topic routed --partitions 1 --config retention.share.groups=eu,us"
                + " --config partition.max.bytes=16777216");
        write("routed", 0, 5);

        assertThat(alterTopic("routed", "--add-config retention.share.groups=[us,eu,asia]")
                        .err())
                .doesNotContain("warning");
        assertThat(alterTopic("routed", "--add-config retention.share.groups=[eu,asia]")
                        .err())
                .contains("routed: group us has 5 unfinished records", "partition.max.bytes");
    }

    @Test
    void queueThatLosesItsRetainingGroupLosesUnfinishedJobs() {
        run("queues --create --queue jobs --partitions 1 --config retention.ms=86400000");
        write("jobs", 10, 5);

        assertThat(run("queues --alter --queue jobs --config retention.ms=1000").err())
                .doesNotContain("warning");
        String release = "--delete-config retention.share.groups --add-config retention.ms=1000 --validate-only";
        assertThat(alterTopic("jobs", release).err())
                .contains("jobs: up to 5 records", "group jobs has not read 5 of them");
        for (int offset = 0; offset < 3; offset++) {
            run("queues --cancel --queue jobs --partition 0 --offset " + offset);
        }
        assertThat(run("queues --alter --queue jobs --config retention.ms=500").err())
                .contains("jobs: up to 3 finished jobs")
                .doesNotContain("has not read");
    }

    @Test
    void shortenedTrashOfATopicNamesTheRecordsThatLeaveIt() {
        create("trimmed", Map.of(), 0, 3);
        cluster.admin().deleteTopics(List.of("trimmed")).get(0).orThrow(); // an earlier topic of that name
        cluster.createTopic(new NewTopic("trimmed", 1, 3).withConfigs(Map.of("trash.retention.ms", "172800000")));
        write("trimmed", 0, 10);
        trim("trimmed", 4);

        assertThat(alterTopic("trimmed", "--delete-config trash.retention.ms").err())
                .isEmpty();
        assertThat(alterTopic("trimmed", "--add-config trash.retention.ms=3600000")
                        .err())
                .isEmpty();
        Output validated = alterTopic("trimmed", "--add-config trash.retention.ms=1 --validate-only");

        assertThat(validated.err().lines())
                .containsExactly(
                        "warning: this change deletes records:",
                        "  trimmed: up to 4 records in the trash (delete-records)");
        assertThat(alterTopic("trimmed", "--add-config trash.retention.ms=0").err())
                .isEqualTo(validated.err());
        Await.until(
                "only the earlier topic's entry is left",
                TIMEOUT,
                () -> cluster.admin().trash().list("trimmed").entries().size() == 1);
    }

    @Test
    void trashThatIsTurnedOffLosesWhatNoOtherSettingOrBrokerKeeps() {
        Map<String, String> own = Map.of("trash.retention.ms", "86400000");
        create("single", Map.of(), 0, 5);
        int holder = cluster.leader("single", 0);
        create("own-deleted", own, 0, 5);
        create("own-live", own, 0, 5);
        cluster.createTopic(new NewTopic("copied", 1, 3));
        write("copied", 0, 7);
        trim("copied", 7);
        trim("own-live", 5);
        cluster.admin().deleteTopics(List.of("single", "own-deleted")).forEach(result -> result.orThrow());
        String off = " --add-config log.trash.retention.ms=0 --validate-only";

        assertThat(alterBrokers("--entity-default" + off).err())
                .contains(
                        "single: up to 5 records in the trash (topic-deletion)",
                        "copied: up to 7 records in the trash (delete-records)")
                .doesNotContain("own-");
        assertThat(alterBrokers("--entity-name " + holder + off).err())
                .contains("single: up to 5")
                .doesNotContain("copied");
        assertThat(alterBrokers("--entity-name " + (holder % 3 + 1) + off).err())
                .doesNotContain("single");
    }

    @Test
    void userWhoMayNotDescribeTheClusterStillGetsACountAndTheChange() {
        var pattern = new ResourcePattern(Resource.Type.CLUSTER, false, Resource.CLUSTER.name());
        var acls = List.of(
                new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, AclOperation.ALTER, true),
                new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, AclOperation.DESCRIBE, false));
        try (var own = InProcessCluster.ofNodes(1, SERVER).start()) {
            own.createTopic(new NewTopic("tenant", 1, 1).withConfigs(FOREVER));
            write(own, "tenant", 30, 8);
            own.admin().security().createAcls(acls);
            String command = "configs --alter --entity-type topics --entity-name tenant --delete-config retention.ms"
                    + " --add-config retention.bytes=5";

            assertThat(run(own, command).err())
                    .contains("up to 8 records are older than retention.ms=1728000000", "their size is unknown");
            assertThat(own.admin().describeTopics().get("tenant").configs()).containsEntry("retention.bytes", "5");
            String trash = "configs --alter --entity-type topics --entity-name tenant --add-config trash.retention.ms=";
            assertThat(run(own, trash + "172800000").err()).isEmpty();
            assertThat(run(own, trash + "0").err()).contains("may delete records that cannot be counted");
        }
    }

    @Test
    void offlinePartitionDelaysTheChangeOnlyBriefly() {
        create("offline", FOREVER, 10, 1);
        int holder = cluster.leader("offline", 0);
        cluster.stop(holder);
        try {
            Await.until(
                    "the partition is offline",
                    TIMEOUT,
                    () -> cluster.partition("offline", 0).leader() < 0);

            assertThat(alterTopic("offline", "--add-config retention.ms=1").err())
                    .contains("may delete records that cannot be counted", "offline");
            assertThat(retentionMs("offline")).isEqualTo("1");
            assertThat(alterTopic("offline", "--add-config trash.retention.ms=0 --validate-only")
                            .err())
                    .contains("cannot be counted, in the trash of broker " + holder);
        } finally {
            cluster.startInOrder(holder);
            cluster.awaitReady(3);
            cluster.awaitFullIsr();
        }
    }

    private static String http(int node, String path, String body) {
        var request = HttpRequest.newBuilder(
                        URI.create("http://" + cluster.layout().http(node) + path))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        try (var client = HttpClient.newHttpClient()) {
            return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                    .join()
                    .body();
        }
    }

    private static void create(String topic, Map<String, String> configs, int ageDays, int records) {
        cluster.createTopic(new NewTopic(topic, 1, 1).withConfigs(configs));
        write(topic, ageDays, records);
    }

    private static void write(String topic, int ageDays, int records) {
        write(cluster, topic, ageDays, records);
    }

    private static void write(InProcessCluster target, String topic, int ageDays, int records) {
        long timeMs = Instant.now().minus(Duration.ofDays(ageDays)).toEpochMilli();
        try (var producer = new Producer(target.config(Map.of()))) {
            IntStream.range(0, records)
                    .mapToObj(i ->
                            producer.send(new ProducerRecord(topic, 0, timeMs, new byte[1], new byte[9], List.of())))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    /** Returns once every replica has the records in its trash. */
    private static void trim(String topic, long offset) {
        assertThat(cluster.admin()
                        .deleteRecords(Map.of(new TopicPartition(topic, 0), offset))
                        .get(0)
                        .error())
                .isEmpty();
    }

    private static void commit(String group, String topic, long offset) {
        cluster.admin()
                .groups()
                .alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), offset))
                .get(0)
                .orThrow();
    }

    private static String retentionMs(String topic) {
        cluster.admin().alterConfigs(Map.of(ConfigResource.topic(topic), List.of())); // learns the newest revision
        return cluster.admin()
                .describeTopics(List.of(topic))
                .get(topic)
                .configs()
                .get("retention.ms");
    }

    private static Output alterTopic(String topic, String options) {
        return run("configs --alter --entity-type topics --entity-name " + topic + " " + options);
    }

    private static Output alterBrokers(String options) {
        return run("configs --alter --entity-type brokers " + options);
    }

    private static Output run(String command) {
        return run(cluster, command);
    }

    private static Output run(InProcessCluster target, String command) {
        var out = new StringWriter();
        var err = new StringWriter();
        int code = Main.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute((command + " --bootstrap-server " + target.layout().bootstrapServers()).split(" ", -1));
        assertThat(code).as(err.toString()).isZero();
        return new Output(out.toString(), err.toString());
    }
}
