package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import com.google.common.io.MoreFiles;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.Producer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.ScramUser;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores the checkpoints of running clusters, as docs/operate/backup.md describes. */
@Tag("slow")
class CheckpointRestoreTest extends RestoreFixture {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);

    @Test
    void restoredClusterHasAllStateAndServesWithoutItsTieredHistory() throws IOException {
        Site site = site(1, Map.of());
        InProcessCluster cluster = site.cluster().start();
        RemoteFixture.createTieredTopic(cluster, "events", 1, 1, Map.of());
        List<String> events = writeUntilTiered(cluster);
        cluster.createTopic(new NewTopic("bills", 1, 1));
        StubQueue jobs = open(new StubQueue(cluster, "jobs"));
        Producer transaction = writeState(cluster, jobs);
        String checkpoint = awaitCheckpoint("0-");
        Kv kv = open(new Kv(cluster.config(Map.of())));
        long lostRevision = kv.put("/rate", "lost");
        cluster.stop(1);
        assertThat(fails(site.tool().onCheckpoint("restore", 1, checkpoint))).contains("is not empty");
        site.tool().loseDisk(1);
        Path history = bucket.resolve("shop/" + checkpoint).resolveSibling("logs");
        Path hidden = Files.move(history, history.resolveSibling("hidden"));

        assertThat(succeeds(site.tool().onCheckpoint("restore", 1, checkpoint))).contains("Beginning", "generation 1");
        cluster.start();

        Producer producer = open(new Producer(cluster.config(Map.of())));
        assertThat(send(producer, "events", "new")).isEqualTo(events.size());
        assertThat(read(cluster, "events", events.size(), 1)).containsExactly("new");
        assertThat(RemoteFixture.localStart(cluster, 1, "events", 0)).isPositive();
        Files.move(hidden, history);
        events.add("new");
        assertThat(read(cluster, "events", 0, events.size())).isEqualTo(events);
        send(producer, "bills", "new");
        assertThat(read(cluster, "bills", 0, 2)).containsExactly("committed", "new");
        assertThatThrownBy(transaction::commitTransaction).hasMessageContaining("billing");
        assertThat(group(cluster).committed(Set.of(EVENTS)).get(EVENTS).offset())
                .isEqualTo(1);
        assertThat(cluster.admin().security().describeUsers().keySet())
                .extracting(ScramUser::name)
                .contains("alice");
        assertThat(kv.get("/rate").orElseThrow().text()).isEqualTo("0.19");
        assertThat(kv.put("/rate", "0.20")).isGreaterThan(lostRevision);
        List<ReceivedRecord> received = new ArrayList<>();
        Await.until("a job is received", TIMEOUT, () -> received.addAll(jobs.receive("jobs", 1_000)));
        assertThat(StubQueue.describe(received)).containsExactly("waiting#1");
    }

    @Test
    void rehearsalBesideTheLiveClusterChangesNoneOfItsObjectsUntilItAdoptsThem() throws IOException {
        Site live = site(2, Map.of());
        RemoteFixture.createTieredTopic(live.cluster().start(), "events", 1, 2, Map.of());
        List<String> events = writeUntilTiered(live.cluster());
        String checkpoint = awaitCheckpoint("0-");
        Await.until(
                "there is no orphan",
                TIMEOUT,
                () -> succeeds(live.tool().onCheckpoint("verify", 1, "latest")).contains("Orphans:    0"));
        Map<Path, byte[]> before = new TreeMap<>();
        for (Path object : Iterables.concat(objects("0-", "logs"), objects("0-", "backup"))) {
            before.put(object, Files.readAllBytes(object));
        }
        assertThat(fails(live.tool().onCheckpoint("restore", 1, "latest"))).contains("a controller is running");

        Site copy = site(2, Map.of("backup.retention.ms", "1000"));
        String first = succeeds(copy.tool().onCheckpoint("restore", 1, "latest"));
        awaitCheckpoint("0-");
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 2, "latest")))
                .contains(first.lines().findFirst().orElseThrow().replace("Beginning", "Continuing"), "generation 1");
        copy.cluster().start().awaitFullIsr();
        assertThat(read(copy.cluster(), "events", 0, events.size())).isEqualTo(events);
        succeeds(BackupTool.run(
                "adopt", "--expiry-only", "--bootstrap-server", copy.cluster().address(1)));
        writeUntilTiered(copy.cluster());
        assertThat(objects("1-", "logs")).isNotEmpty();
        Await.until("the topic is deleted", TIMEOUT, () -> {
            copy.cluster().admin().deleteTopics(List.of("events"));
            return !copy.cluster().admin().describeTopics().containsKey("events");
        });
        Await.until(
                "the copy deletes its own objects",
                TIMEOUT,
                () -> objects("1-", "logs").isEmpty());

        before.forEach((object, bytes) -> assertThat(object).hasBinaryContent(bytes));
        succeeds(live.tool().onCheckpoint("verify", 1, checkpoint));
        assertThat(read(live.cluster(), "events", 0, events.size())).isEqualTo(events);

        live.cluster().stop(1, 2);
        RemoteFixture.expireHeartbeats(bucket);
        assertThat(succeeds(BackupTool.run(
                        "adopt", "--bootstrap-server", copy.cluster().address(1))))
                .contains("[0-");
        Await.until(
                "the adopted objects are deleted",
                TIMEOUT,
                () -> before.keySet().stream().noneMatch(Files::exists));
    }

    @Test
    void adoptionIsRefusedWhileTheOriginalRunsWithoutCheckpoints() {
        Site live = site(1, Map.of());
        live.cluster().start();
        awaitCheckpoint("0-");
        live.cluster().stop(1);
        RemoteFixture.expireHeartbeats(bucket);
        live.tool()
                .configure(
                        1,
                        false,
                        Map.of(
                                "cluster.id",
                                "shop",
                                "remote.storage.uri",
                                bucket.toUri().toString(),
                                "backup.interval.ms",
                                "0"));
        live.cluster().start();
        Await.until(
                "it uses the bucket", TIMEOUT, () -> !objects("0-", "heartbeat").isEmpty());
        Site copy = site(1, Map.of());
        succeeds(copy.tool().onCheckpoint("restore", 1, "latest"));
        copy.cluster().start();

        assertThat(fails(BackupTool.run(
                        "adopt", "--bootstrap-server", copy.cluster().address(1))))
                .contains("may still be running", "/shop/0-", "rehearsal");
    }

    @Test
    void damagedObjectsAreNamedAndAFailedRestoreCanBeRepeated(@TempDir Path disks) throws IOException {
        Site site = site(1, Map.of());
        RemoteFixture.createTieredTopic(site.cluster().start(), "events", 1, 1, Map.of());
        List<String> events = writeUntilTiered(site.cluster());
        awaitCheckpoint("0-");
        Await.until(
                "there is no orphan",
                TIMEOUT,
                () -> succeeds(site.tool().onCheckpoint("verify", 1, "latest")).contains("Orphans:    0"));
        site.cluster().stop(1);
        Path tiered = objects("0-", "logs").get(0);
        Path moved = Files.move(tiered, tiered.resolveSibling("orphan"));
        assertThat(fails(site.tool().onCheckpoint("verify", 1, "latest")))
                .contains(tiered.toString(), moved.toString());
        invertFirstBytes(Files.move(moved, tiered));
        assertThat(fails(site.tool().onCheckpoint("verify", 1, "latest"))).contains(tiered + " is corrupt");
        invertFirstBytes(tiered);
        succeeds(BackupTool.run("verify", "--override", "remote.storage.uri=" + bucket.toUri()));

        Site twoDisks = site(1, Map.of("log.dirs", disks.resolve("a") + "," + disks.resolve("b")));
        Path[] packs = objects("0-", "backup").stream()
                .filter(path -> !path.toString().endsWith(".metadata"))
                .toArray(Path[]::new);
        invertFirstBytes(packs);
        assertThat(fails(twoDisks.tool().onCheckpoint("verify", 1, "latest"))).containsPattern("/backup/.* is corrupt");
        assertThat(fails(twoDisks.tool().onCheckpoint("restore", 1, "latest")))
                .containsPattern("/backup/.* is corrupt");
        assertThat(InProcessCluster.startupFailure(twoDisks.cluster().node(1)))
                .contains("run flotilla backup restore again");
        invertFirstBytes(packs);

        assertThat(succeeds(twoDisks.tool().onCheckpoint("restore", 1, "latest")))
                .contains("Continuing", "generation 1");
        assertThat(succeeds(twoDisks.tool().onCheckpoint("restore", 1, "latest")))
                .contains("Continuing", "generation 1");
        assertThat(read(twoDisks.cluster().start(), "events", 0, events.size())).isEqualTo(events);
    }

    @Test
    void corruptPartitionIsCarriedForwardAndRestoredOnlyOnRequest() throws IOException {
        Site site = site(1, Map.of());
        InProcessCluster cluster = site.cluster().start();
        cluster.createTopic(new NewTopic("bills", 1, 1));
        RemoteFixture.createTieredTopic(cluster, "events", 1, 1, Map.of());
        Producer producer = open(new Producer(cluster.config(Map.of())));
        send(producer, "events", "saved");
        awaitCheckpoint("0-");
        // Without checkpoints, so that the manifest passes the saved log.
        restart(site, Map.of("backup.interval.ms", "0"));
        writeUntilTiered(cluster);
        // An open transaction is not tiered.
        Producer open = open(new Producer(cluster.config(Map.of("transactional.id", "billing"))));
        open.initTransactions();
        open.beginTransaction();
        send(open, "events", "unreadable");
        cluster.stop(1);
        open.close(Duration.ZERO);
        corrupt(MoreFiles.fileTraverser().breadthFirst(cluster.data(1)), "unreadable");
        site.tool().configure(1, false, properties(Map.of()));
        cluster.start();
        send(producer, "bills", "later");

        String partial = awaitCheckpoint("0-");

        assertThat(succeeds(site.tool().onCheckpoint("verify", 1, partial))).contains("events-0 as of 2");
        Await.until(
                "the metric shows it",
                TIMEOUT,
                () -> Scrape.of(cluster.layout().http(1)).value("flotilla_backup_stale_partitions") == 1);
        cluster.stop(1);
        Site copy = site(1, Map.of());
        assertThat(fails(copy.tool().onCheckpoint("restore", 1, "latest"))).contains("partial", "last complete");
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 1, partial))).contains("events-0 as of 2");
        assertThat(read(copy.cluster().start(), "bills", 0, 1)).containsExactly("later");
        assertThat(read(copy.cluster(), "events", 0, 2)).startsWith("saved", "first");
        assertThat(send(open(new Producer(copy.cluster().config(Map.of()))), "events", "new"))
                .isGreaterThan(1);
        assertThat(succeeds(copy.tool().onCheckpoint("verify", 1, awaitCheckpoint("1-"))))
                .doesNotContain("partial");
    }

    @Test
    void deletingACorruptPackRepairsLaterCheckpoints() throws IOException {
        Site site = site(1, Map.of("remote.storage.sweep.interval.ms", "50"));
        site.cluster().start().createTopic(new NewTopic("bills", 1, 1));
        send(open(new Producer(site.cluster().config(Map.of()))), "bills", "unreadable");
        awaitCheckpoint("0-");
        // The second time, the damaged checkpoint is one that builds on no other.
        for (int i = 0; i < 2; i++) {
            List<Path> packs = corrupt(objects("0-", "backup"), "unreadable");
            assertThat(fails(site.tool().onCheckpoint("verify", 1, "latest"))).contains("is corrupt");
            for (Path pack : packs) {
                Files.delete(pack);
            }
            Await.until(
                    "a checkpoint is intact",
                    TIMEOUT,
                    () -> site.tool().onCheckpoint("verify", 1, "latest").code() == 0);
        }
    }

    /** Returns the producer of an open transaction. */
    private Producer writeState(InProcessCluster cluster, StubQueue jobs) {
        group(cluster).commitSync(Map.of(EVENTS, new OffsetAndMetadata(1)));
        cluster.admin().security().setPassword("alice", "correct horse", 4096);
        open(new Kv(cluster.config(Map.of()))).put("/rate", "0.19");
        jobs.publish("finished");
        jobs.finish(1, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
        jobs.publish("waiting");
        Producer producer = open(new Producer(
                cluster.config(Map.of("transactional.id", "billing", "transaction.timeout.ms", "900000"))));
        producer.initTransactions();
        producer.beginTransaction();
        send(producer, "bills", "aborted");
        producer.abortTransaction();
        producer.beginTransaction();
        send(producer, "bills", "committed");
        producer.commitTransaction();
        producer.beginTransaction();
        send(producer, "bills", "open");
        return producer;
    }

    private Consumer group(InProcessCluster cluster) {
        return open(new Consumer(cluster.config(Map.of("group.id", "shipping"))));
    }
}
