package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Kv;
import io.flotilla.client.KvEntry;
import io.flotilla.client.KvLease;
import io.flotilla.client.KvLock;
import io.flotilla.client.KvTxn;
import io.flotilla.client.KvUpdate;
import io.flotilla.client.KvWatch;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The key-value store through its Java client, on three nodes. */
@Timeout(180)
class KvTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            3,
            Map.of(
                    "kv.max.bytes",
                    "8000000",
                    "kv.history.max.bytes",
                    "2000000",
                    "transaction.state.log.num.partitions",
                    "1"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final byte[] LARGEST = new byte[256 << 10];

    private final Kv kv = new Kv(Map.of("bootstrap.servers", CLUSTER.address(1)));

    @AfterEach
    void deleteAllKeys() {
        kv.list("").forEach(entry -> kv.delete(entry.key()));
        kv.close();
    }

    @Test
    void transactionsCompareCountAndNumberKeys() {
        long revision = kv.put("/config", "a");

        assertThat(kv.commit(new KvTxn().ifExists("/config").ifAbsent("/config").put("/config", bytes("b")))
                        .failedCondition())
                .isEqualTo(1);
        KvTxn.Result result = kv.commit(new KvTxn()
                .ifRevision("/config", revision)
                .ifValue("/config", bytes("a"))
                .put("/config", bytes("c"))
                .add("/n", 7)
                .putSequential("/q/", bytes("x"), 0));

        assertThat(result.operations().get(2).sequentialKey()).isEqualTo("/q/%019d".formatted(result.revision()));
        assertThat(kv.add("/n", -2)).isEqualTo(5);
        assertThat(kv.list("/")).extracting(KvEntry::text).containsExactly("c", "5", "x");
        assertThat(kv.get("/config").orElseThrow().createRevision()).isEqualTo(revision);
    }

    @Test
    void concurrentWritesShareCallsButNotTheirErrors() throws Exception {
        kv.put("/text", "not a number");
        ExecutorService threads = Executors.newFixedThreadPool(16);
        try {
            List<Future<Long>> counts = threads.invokeAll(IntStream.range(0, 400)
                    .<Callable<Long>>mapToObj(i -> () -> kv.add(i % 2 == 0 ? "/n" : "/text", 1))
                    .toList());

            Set<Long> seen = new TreeSet<>();
            for (int i = 0; i < counts.size(); i += 2) {
                seen.add(counts.get(i).get());
                assertThatThrownBy(counts.get(i + 1)::get).hasMessageContaining("not a 64-bit integer");
            }
            assertThat(seen).hasSize(200).contains(1L, 200L);
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aClientLearnsTheOtherBrokersFromItsOnlyBootstrapServer() {
        kv.get("/a");
        CLUSTER.stop(1);
        try {
            assertThat(kv.add("/a", 1)).isEqualTo(1);
        } finally {
            CLUSTER.startInOrder(1);
            CLUSTER.awaitReady(3);
            CLUSTER.awaitFullIsr();
        }
    }

    @Test
    void aWatchMissesAndRepeatsNothingWhileEveryBrokerRestarts() throws Exception {
        kv.put("/w/n", "0");
        try (KvWatch watch = kv.watch("/w/");
                KvLease lease = kv.lease(Duration.ofSeconds(30));
                KvLock lock = kv.lock("/kept", lease)) {
            assertThat(watch.poll(TIMEOUT).orElseThrow().snapshot()).isTrue();
            var restarts =
                    CompletableFuture.runAsync(() -> IntStream.rangeClosed(1, 3).forEach(node -> {
                        CLUSTER.stop(node);
                        CLUSTER.startInOrder(node);
                        CLUSTER.awaitReady(3);
                        CLUSTER.awaitFullIsr();
                    }));
            for (long expected = 1; !restarts.isDone(); expected++) {
                assertThat(kv.add("/w/n", 1)).isEqualTo(expected);
                assertThat(watch.poll(TIMEOUT).orElseThrow().events())
                        .extracting(event -> event.entry().text())
                        .containsExactly(Long.toString(expected));
            }
            restarts.get();
            assertThat(kv.commit(new KvTxn().ifHeld(lock).delete("/none")).succeeded())
                    .isTrue();
        }
    }

    @Test
    void aSnapshotOfSeveralPagesArrivesWholeAndLargeChangesFollow() {
        IntStream.range(0, 12).forEach(i -> kv.put("/s/" + i, LARGEST));
        try (KvWatch watch = kv.watch("/s/")) {
            assertThat(watch.poll(TIMEOUT).orElseThrow().events()).hasSize(12);

            long revision = kv.commit(
                            new KvTxn().put("/s/0", LARGEST).delete("/s/1").put("/unwatched", LARGEST))
                    .revision();

            KvUpdate update = watch.poll(TIMEOUT).orElseThrow();
            assertThat(update.events()).extracting(KvUpdate.Event::deleted).containsExactly(false, true);
            assertThat(update.revision()).isEqualTo(revision);
        }
    }

    @Test
    void aStalledWatcherIsToldThatItFellBehindButAnIdleOneIsNot() {
        try (var stalled = new StubClient(CLUSTER.address(1));
                KvWatch idle = kv.watch("/quiet");
                Kv idleWriter = new Kv(CLUSTER.config(Map.of()))) {
            assertThat(idle.poll(TIMEOUT).orElseThrow().events()).isEmpty();
            var responses = KvServiceGrpc.newBlockingStub(stalled.channel())
                    .watchKeys(WatchKeysRequest.newBuilder().setKey("/busy").build());
            long start = responses.next().getRevision();

            IntStream.range(0, 200).forEach(i -> kv.put("/busy", LARGEST));

            assertThatThrownBy(() -> responses.forEachRemaining(response -> {}))
                    .hasMessageContainingAll("OUT_OF_RANGE", "kv.history.max.bytes");
            assertThatThrownBy(() ->
                            kv.watch("/busy", false, OptionalLong.of(start)).poll(TIMEOUT))
                    .hasMessageContaining("REVISION_COMPACTED");
            idleWriter.put("/quiet", "at last");
            assertThat(idle.poll(TIMEOUT).orElseThrow().events()).hasSize(1);
        }
    }

    @Test
    void invalidRequestsNameTheValueAndTheLimit() {
        assertThatThrownBy(() -> kv.put("/v", new byte[LARGEST.length + 1]))
                .hasMessageContainingAll("MESSAGE_TOO_LARGE", "262145", "262144");
        assertThatThrownBy(() -> kv.put("k".repeat(1_025), "")).hasMessageContaining("is 1025; use 1 to 1024");
        assertThatThrownBy(() -> kv.get("a\nb")).hasMessageContaining("control character at index 1");
        assertThatThrownBy(() -> kv.commit(new KvTxn())).hasMessageContaining("use 1 to 128");
        assertThatThrownBy(() ->
                        kv.watch("/", true, OptionalLong.of(Long.MAX_VALUE)).poll(TIMEOUT))
                .hasMessageContaining("is ahead of the store's");
        assertThatThrownBy(() -> IntStream.range(0, 40).forEach(i -> kv.put("/fill/" + i, LARGEST)))
                .hasMessageContainingAll("STORE_FULL", "kv.max.bytes=8000000");
        assertThat(kv.status().usedBytes()).isLessThanOrEqualTo(8_000_000);
    }

    @Test
    void itsTopicCannotBeWeakenedOrDeleted() {
        kv.status();

        assertThatThrownBy(() -> CLUSTER.admin()
                        .deleteTopics(List.of(InternalTopics.KV))
                        .get(0)
                        .orThrow())
                .hasMessageContaining("internal");
        assertThat(InProcessCommand.run(
                                "configs",
                                CLUSTER.address(1),
                                "--alter",
                                "--entity-type",
                                "topics",
                                "--entity-name",
                                InternalTopics.KV,
                                "--add-config",
                                "retention.ms=1")
                        .output())
                .contains("fixed at -1");
    }

    @Test
    void aLockIsGrantedInOrderOfArrivalAndAWaiterThatGivesUpLeaves() throws Exception {
        KvLock first = kv.lock("/l", kv.lease(TIMEOUT));
        List<CompletableFuture<KvLock>> waiters = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            KvLease lease = kv.lease(TIMEOUT);
            waiters.add(CompletableFuture.supplyAsync(() -> kv.lock("/l", lease), task -> new Thread(task).start()));
            Await.until("the waiter is queued", TIMEOUT, () -> kv.list("/l/").size() == waiters.size() + 1);
        }
        assertThat(kv.tryLock("/l", kv.lease(TIMEOUT), bytes("impatient"), Duration.ofMillis(200)))
                .isEmpty();
        assertThat(kv.list("/l/")).hasSize(4);

        KvLock holder = first;
        for (CompletableFuture<KvLock> waiter : waiters) {
            assertThat(waiter).isNotDone();
            holder.close();
            assertThat(waiter.get().token()).isGreaterThan(holder.token());
            holder = waiter.get();
        }
    }

    @Test
    void threadsThatShareALeaseExcludeEachOther() {
        KvLease lease = kv.lease(TIMEOUT);
        kv.put("/n", "0");
        Runnable increments = () -> {
            for (int i = 0; i < 50; i++) {
                KvLock lock = kv.lock("/l", lease);
                kv.put(
                        "/n",
                        Long.toString(Long.parseLong(kv.get("/n").orElseThrow().text()) + 1));
                lock.close();
            }
        };

        IntStream.range(0, 4)
                .mapToObj(i -> CompletableFuture.runAsync(increments, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(kv.get("/n").orElseThrow().text()).isEqualTo("200");
    }

    @Test
    void closingANestedLockKeepsTheOuterOne() {
        KvLease lease = kv.lease(TIMEOUT);
        KvLease other = kv.lease(TIMEOUT);
        KvLock outer = kv.lock("/l", lease);

        kv.lock("/l", lease).close();

        assertThat(kv.tryLock("/l", other, new byte[0], Duration.ZERO)).isEmpty();
        outer.close();
        assertThat(kv.tryLock("/l", other, new byte[0], Duration.ZERO)).isPresent();
    }

    @Test
    void aLockThatTheClientDoesNotKnowOfIsReleasedByTheNextRenewal() {
        KvLease lease = kv.lease(Duration.ofSeconds(9));
        try (var stub = new StubClient(CLUSTER.address(1))) { // as a call whose response was lost
            assertThat(KvServiceGrpc.newBlockingStub(stub.channel())
                            .lock(LockRequest.newBuilder()
                                    .setName("/l")
                                    .setLease(lease.id())
                                    .build())
                            .hasLock())
                    .isTrue();
        }

        assertThat(kv.tryLock("/l", kv.lease(TIMEOUT), new byte[0], TIMEOUT)).isPresent();
        assertThat(lease.lost()).isNotDone();
    }

    @Test
    void aNewClientWritesPastADeadBrokerAfterTheHistoryHasWrapped() {
        IntStream.range(0, 10).forEach(i -> kv.put("/busy", LARGEST));

        for (int i = 1; i <= 10; i++) {
            try (var fresh = new Kv(
                    Map.of("bootstrap.servers", "127.0.0.1:" + FreePorts.take(1).get(0) + "," + CLUSTER.address(1)))) {
                assertThat(fresh.add("/n", 1)).isEqualTo(i);
            }
        }
    }

    @Test
    void aCancelledLockCallLeavesTheQueue() {
        kv.lock("/l", kv.lease(TIMEOUT));
        try (var client = new StubClient(CLUSTER.address(2))) {
            var call = KvServiceGrpc.newFutureStub(client.channel())
                    .lock(LockRequest.newBuilder()
                            .setName("/l")
                            .setLease(kv.lease(TIMEOUT).id())
                            .build());
            Await.until("the waiter is queued", TIMEOUT, () -> kv.list("/l/").size() == 2);

            call.cancel(true);

            Await.until("the waiter has left", TIMEOUT, () -> kv.list("/l/").size() == 1);
        }
    }

    @Test
    void aDeposedLeaderCanNeitherWriteNorFenceItsSuccessor() throws Exception {
        CLUSTER.createTopic(new NewTopic("fenced", 1, 3));
        Map<String, String> config = CLUSTER.config(Map.of("transactional.id", "leader"));
        try (var deposed = new Producer(config);
                var successor = new Producer(config);
                var restarted = new Producer(config)) {
            KvLock old = kv.lock("/leader", kv.lease(Duration.ofSeconds(9)));
            deposed.initTransactions(old);
            kv.delete(kv.list("/leader/").get(0).key());
            successor.initTransactions(kv.lock("/leader", kv.lease(TIMEOUT)));

            assertThatThrownBy(() -> commitOne(deposed))
                    .hasMessageFindingMatch("PRODUCER_FENCED|INVALID_PRODUCER_EPOCH");
            assertThatThrownBy(() -> restarted.initTransactions(old))
                    .hasMessageContaining("does not hold lock '/leader'");
            commitOne(successor);
            assertThat(old.lost().get().message()).contains("was deleted");
        }
    }

    private static void commitOne(Producer producer) {
        producer.beginTransaction();
        var unused = producer.send(ProducerRecord.of("fenced", null, "v"));
        producer.commitTransaction();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
