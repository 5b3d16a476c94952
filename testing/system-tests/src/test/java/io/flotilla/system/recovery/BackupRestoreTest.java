package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.client.MirrorAdmin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QuorumAdmin;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.ScramUser;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.quorum.raft.storage.HaltMarker;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/operate/offline-backup.md, with clients that keep running through the restore. */
@Tag("slow")
class BackupRestoreTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Map<String, String> SERVER = Map.of("transaction.state.log.num.partitions", "1");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    Path backup;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private InProcessCluster cluster;
    private BackupTool tool;

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    @Test
    void restoredClusterHasEverythingInTheBackupAndLosesNoLaterWrite() throws Exception {
        start(3);
        StubQueue jobs = open(new StubQueue(cluster, "jobs"));
        Producer survivor = producer(Map.of());
        KafkaProducer<String, String> kafkaSurvivor = open(new KafkaProducer<>(
                new HashMap<>(cluster.config(Map.of())), new StringSerializer(), new StringSerializer()));
        send(survivor, "orders", "first");
        sendWithKafka(kafkaSurvivor, "second");
        Producer transaction = writeState(jobs);
        backUpAndRestart();

        send(survivor, "orders", "lost 1");
        sendWithKafka(kafkaSurvivor, "lost 2");
        Producer newerThanBackup = producer(Map.of());
        send(newerThanBackup, "orders", "lost 3");
        Consumer reader = reader("orders");
        assertThat(poll(reader, 5)).endsWith("lost 3");
        Kv kv = open(new Kv(cluster.config(Map.of())));
        long lostRevision = kv.put("/rate", "lost");
        restoreCluster(1);

        send(producer(Map.of()), "orders", "new producer");
        send(newerThanBackup, "orders", "newer than backup");
        send(survivor, "orders", "survivor");
        sendWithKafka(kafkaSurvivor, "Kafka survivor");
        String[] later = {"new producer", "newer than backup", "survivor", "Kafka survivor"};
        assertThat(poll(reader, 4))
                .as("a consumer that was ahead of the backup")
                .containsExactly(later);
        assertThat(poll(reader("orders"), 6))
                .startsWith("first", "second")
                .endsWith(later)
                .hasSize(6);
        assertState(jobs, transaction);
        assertThat(kv.put("/rate", "0.20")).isGreaterThan(lostRevision);
        assertThat(cluster.admin().describeQuorum().voters()).hasSize(3);
    }

    @Test
    void restoredNodeCatchesUpAndLosesNoWriteMadeSinceTheBackup() throws Exception {
        start(3);
        StubQueue jobs = open(new StubQueue(cluster, "jobs"));
        Producer survivor = producer(Map.of());
        send(survivor, "orders", "first");
        send(survivor, "orders", "second");
        Producer transaction = writeState(jobs);
        int id = cluster.leader("jobs", 0); // its only replica
        cluster.stop(id);
        succeeds(tool.create(id, backup));
        cluster.startInOrder(id);
        cluster.awaitFullIsr();
        send(survivor, "orders", "after the backup");

        cluster.stop(id);
        tool.loseDisk(id);
        assertThat(fails(tool.restore(id, backup, "--rejoin"))).contains("must rejoin as a new voter");
        var patience = new QuorumAdmin.Patience(TIMEOUT, step -> {});
        cluster.admin().quorum().removeController(id, patience);
        tool.configure(id, true, SERVER);
        assertThat(succeeds(tool.restore(id, backup, "--rejoin"))).contains("add-controller");
        cluster.node(id).start();
        cluster.admin().quorum().addController(id, cluster.layout().internal(id), patience);
        cluster.awaitNodeReady(id);
        assertThat(cluster.partition("jobs", 0).leader())
                .as("a restored log is not trusted")
                .isNegative();
        Await.until("the restored replica leads", TIMEOUT, () -> {
            cluster.admin().electLeaders(ElectionKind.UNCLEAN, List.of(new TopicPartition("jobs", 0)));
            return cluster.partition("jobs", 0).leader() == id;
        });
        cluster.awaitFullIsr();

        send(survivor, "orders", "after the restore");
        assertThat(poll(reader("orders"), 4))
                .containsExactly("first", "second", "after the backup", "after the restore");
        assertState(jobs, transaction);
        Await.until(
                "all replicas are equal",
                TIMEOUT,
                () -> cluster.admin().verifyReplicas("orders", List.of()).stream()
                                .map(replica -> replica.sha256())
                                .distinct()
                                .count()
                        == 1);
        assertThat(cluster.admin().describeQuorum().voters()).hasSize(3);
    }

    @Test
    void epochsReceiptsAndTokensFromAfterTheBackupMatchNothingNew() throws Exception {
        start(1);
        StubQueue jobs = open(new StubQueue(cluster, "jobs"));
        transactional();
        jobs.publish("old");
        jobs.finish(1, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
        backUpAndRestart();

        Producer zombie = transactional();
        jobs.publish("lost");
        List<ReceivedRecord> staleReceipts = receive(jobs);
        long staleToken = lockToken();
        restoreCluster(1);

        Producer successor = transactional();
        zombie.beginTransaction();
        assertThatThrownBy(() -> send(zombie, "bills", "zombie")).hasMessageContaining("billing");
        successor.beginTransaction();
        send(successor, "bills", "successor");
        successor.commitTransaction();
        assertThat(poll(reader("bills"), 1)).containsExactly("successor");

        jobs.publish("new");
        List<ReceivedRecord> fresh = receive(jobs);
        assertThat(jobs.acknowledge(staleReceipts, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, ""))
                .hasSize(1);
        assertThat(jobs.acknowledge(fresh, AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE, ""))
                .isEmpty();
        assertThat(StubQueue.describe(receive(jobs))).containsExactly("new#2");
        assertThat(lockToken()).isGreaterThan(staleToken);
    }

    @Test
    void secondRestoreNeedsAHigherGenerationAndReusesNoProducerId() throws Exception {
        start(1);
        backUpAndRestart();
        assertThat(fails(tool.restore(1, backup, "--generation=1"))).contains("a controller is running");
        restoreCluster(1);
        Producer survivor = producer(Map.of());
        send(survivor, "bills", "lost");

        assertThat(fails(tool.restore(1, backup, "--generation=1"))).contains("has had generation 1");
        restoreCluster(2);

        Producer fresh = producer(Map.of());
        send(fresh, "bills", "first");
        send(fresh, "bills", "second");
        send(survivor, "bills", "survivor");
        assertThat(poll(reader("bills"), 3)).containsExactly("first", "second", "survivor");
    }

    @Test
    void controllerAndBrokerWithTwoDisksAreRestoredAtOtherAddressesAndPaths() throws IOException {
        createControllerAndBroker();
        cluster.start();
        for (String topic : List.of("orders", "bills")) { // one in each directory
            cluster.createTopic(new NewTopic(topic, 1, 1));
            send(producer(Map.of()), topic, "old");
        }
        cluster.stop(2, 1);
        succeeds(tool.create(1, backup));
        succeeds(tool.create(2, backup));

        createControllerAndBroker();
        assertThat(fails(tool.restore(2, backup, "--generation=1", "--override=log.dirs=" + cluster.data(2))))
                .contains("had 2 log directories");
        succeeds(tool.restore(1, backup, "--generation=1"));
        succeeds(tool.restore(2, backup, "--generation=1"));
        cluster.start();

        for (String topic : List.of("orders", "bills")) {
            send(producer(Map.of()), topic, "new");
            assertThat(poll(reader(topic), 2)).containsExactly("old", "new");
        }
    }

    @Test
    void restoreThatWasRefusedOnAReplacedVoterContinuesWithTheVotersOfTheOthers() throws IOException {
        cluster = open(InProcessCluster.ofNodes(2, Map.of("controlled.shutdown.enable", "false")))
                .start();
        tool = new BackupTool(cluster);
        cluster.createTopic(new NewTopic("orders", 1, 2));
        cluster.stop(1, 2);
        String key = "controller.quorum.voters";
        String voters = cluster.layout().properties(1, cluster.home(1), false).get(key);
        tool.configure(2, true, Map.of("controlled.shutdown.enable", "false"));
        for (int id : List.of(1, 2)) {
            succeeds(tool.create(id, backup));
            tool.loseDisk(id);
        }

        succeeds(tool.restore(1, backup, "--generation=1"));
        assertThat(fails(tool.restore(2, backup, "--generation=1"))).contains("--override " + key);
        succeeds(tool.restore(2, backup, "--generation=1", "--override", key + "=" + voters));

        assertThat(cluster.start().admin().listTopics()).contains("orders");
    }

    @Test
    void votersWithDifferentListsAreRefused() throws IOException {
        cluster = open(InProcessCluster.ofNodes(2, Map.of("controlled.shutdown.enable", "false")))
                .start();
        tool = new BackupTool(cluster);
        cluster.stop(1, 2);
        for (int id : List.of(1, 2)) {
            succeeds(tool.create(id, backup));
            tool.loseDisk(id);
        }
        String alone =
                "controller.quorum.voters=1@127.0.0.1:" + cluster.layout().raftPort(1);
        succeeds(tool.restore(1, backup, "--generation=1", "--override", alone));

        assertThat(fails(tool.restore(2, backup, "--generation=1", "--keep-voters")))
                .contains("node 1 was restored with the voters [1]", "--generation 2");
        assertThat(cluster.data(2)).doesNotExist();

        tool.loseDisk(1);
        succeeds(tool.restore(2, backup, "--generation=2", "--keep-voters"));
        succeeds(tool.restore(1, backup, "--generation=2", "--keep-voters"));
    }

    @Test
    void haltOfAStartWithoutTheMetadataDiskIsNotRestored() throws IOException {
        cluster = open(InProcessCluster.ofNodes(1, Map.of())).start();
        tool = new BackupTool(cluster);
        cluster.createTopic(new NewTopic("orders", 1, 1));
        cluster.stop(1);
        Path added = cluster.home(1).resolve("added");
        Map<String, String> twoDisks = Map.of("log.dirs", added + "," + cluster.data(1));
        tool.configure(1, false, twoDisks);
        cluster.startInOrder(1);
        cluster.stop(1);
        new HaltMarker(0, "the other disk is not mounted").write(added.resolve("__metadata"));
        succeeds(tool.create(1, backup));
        tool.loseDisk(1);
        MoreFiles.deleteRecursively(added, RecursiveDeleteOption.ALLOW_INSECURE);

        succeeds(tool.restore(1, backup, "--generation=1"));

        tool.configure(1, false, twoDisks);
        assertThat(cluster.start().admin().listTopics()).contains("orders");
    }

    private void createControllerAndBroker() {
        cluster = open(InProcessCluster.ofBrokers(2));
        tool = new BackupTool(cluster);
        tool.configure(1, false, Map.of("cluster.id", "moved"));
        tool.configure(
                2, false, Map.of("cluster.id", "moved", "log.dirs", cluster.data(2) + "-a," + cluster.data(2) + "-b"));
    }

    @Test
    void restoredMirrorContinuesFromTheBackup() throws Exception {
        InProcessCluster source = open(InProcessCluster.ofNodes(1)).start();
        source.createTopic(new NewTopic("copied", 1, 1));
        Producer producer = open(new Producer(source.config(Map.of())));
        send(producer, "copied", "first");
        start(1);
        MirrorAdmin mirrors = open(new Admin(cluster.config(Map.of()))).mirrors();
        mirrors.createMirror(
                "old",
                MirrorSettings.newBuilder()
                        .setSourceBootstrapServers(source.address(1))
                        .build());
        cluster.awaitLeader("copied", 0);
        poll(reader("copied"), 1);
        backUpAndRestart();
        send(producer, "copied", "second");
        poll(reader("copied"), 2);

        restoreCluster(1);

        assertThat(poll(reader("copied"), 2)).containsExactly("first", "second");
        mirrors.promoteMirror("old", "", false);
        send(producer(Map.of()), "copied", "local");
        assertThat(poll(reader("copied"), 3)).containsExactly("first", "second", "local");
    }

    private void start(int nodes) {
        cluster = open(InProcessCluster.ofNodes(nodes, SERVER)).start();
        tool = new BackupTool(cluster);
        cluster.createTopic(new NewTopic("orders", 1, nodes));
        cluster.createTopic(new NewTopic("bills", 1, nodes));
    }

    /** Writes an offset, a user, a key and a half-finished queue. Returns the producer of an open transaction. */
    private Producer writeState(StubQueue jobs) {
        open(new Consumer(cluster.config(Map.of("group.id", "shipping"))))
                .commitSync(Map.of(ORDERS, new OffsetAndMetadata(1, OptionalInt.empty(), "")));
        cluster.admin().security().setPassword("alice", "correct horse", 4096);
        open(new Kv(cluster.config(Map.of()))).put("/rate", "0.19");
        jobs.publish("finished");
        jobs.finish(1, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
        jobs.publish("waiting");
        Producer transaction = transactional();
        transaction.beginTransaction();
        send(transaction, "bills", "open");
        cluster.awaitFullIsr();
        return transaction;
    }

    private void assertState(StubQueue jobs, Producer transaction) {
        assertThat(open(new Consumer(cluster.config(Map.of("group.id", "shipping"))))
                        .committed(Set.of(ORDERS))
                        .get(ORDERS)
                        .offset())
                .isEqualTo(1);
        assertThat(cluster.admin().security().describeUsers().keySet())
                .extracting(ScramUser::name)
                .contains("alice");
        assertThat(open(new Kv(cluster.config(Map.of())))
                        .get("/rate")
                        .orElseThrow()
                        .text())
                .isEqualTo("0.19");
        assertThat(StubQueue.describe(receive(jobs))).containsExactly("waiting#1");
        send(transaction, "bills", "continued");
        transaction.commitTransaction();
        transaction.beginTransaction();
        send(transaction, "bills", "next");
        transaction.commitTransaction();
        assertThat(poll(reader("bills"), 3)).containsExactly("open", "continued", "next");
    }

    private void backUpAndRestart() throws IOException {
        stopAll();
        for (int id : cluster.layout().ids()) {
            succeeds(tool.create(id, backup));
        }
        succeeds(BackupTool.run("verify", backup.toString()));
        cluster.start().awaitFullIsr();
    }

    private void restoreCluster(int generation) throws IOException {
        stopAll();
        for (int id : cluster.layout().ids()) {
            tool.loseDisk(id);
            assertThat(succeeds(tool.restore(id, backup, "--whole-cluster"))).contains("in generation " + generation);
        }
        cluster.start().awaitFullIsr();
    }

    private void stopAll() {
        cluster.nodes().stream()
                .map(node -> CompletableFuture.runAsync(node::shutDown, task -> new Thread(task, "stop-node").start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private Producer producer(Map<String, String> config) {
        return open(new Producer(cluster.config(config)));
    }

    private Producer transactional() {
        Producer producer = producer(Map.of("transactional.id", "billing", "transaction.timeout.ms", "900000"));
        producer.initTransactions();
        return producer;
    }

    private long lockToken() {
        try (Kv kv = new Kv(cluster.config(Map.of()));
                KvLease lease = kv.lease(TIMEOUT)) {
            return kv.lock("/leader", lease).token();
        }
    }

    private static void send(Producer producer, String topic, String value) {
        producer.send(ProducerRecord.of(topic, null, value)).join();
    }

    private static void sendWithKafka(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>("orders", value))
                .get();
    }

    private static List<ReceivedRecord> receive(StubQueue jobs) {
        List<ReceivedRecord> records = new ArrayList<>();
        Await.until("a job is received", TIMEOUT, () -> records.addAll(jobs.receive(jobs.name, 1_000)));
        return records;
    }

    private Consumer reader(String topic) {
        Consumer consumer = open(new Consumer(cluster.config(Map.of("auto.offset.reset", "earliest"))));
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        return consumer;
    }

    private static List<String> poll(Consumer consumer, int count) {
        List<String> values = new ArrayList<>();
        Await.until(count + " records are read", TIMEOUT, () -> {
            for (ConsumerRecord record : consumer.poll(Duration.ofMillis(100))) {
                values.add(new String(record.value(), UTF_8));
            }
            return values.size() >= count;
        });
        return values;
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }
}
