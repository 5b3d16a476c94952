package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.SharePorts;
import io.flotilla.broker.coordinator.share.ShareQuota;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.SharePartitionSummary;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.proto.internal.v1.PurgeRecords;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Share groups with backlogs at one leader, which has 4 MiB for them. */
class LeaderQueueBacklogTest {
    private static final String GROUP = "workers";
    private static final long HOUR_MS = 3_600_000;

    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
    private final SimulatedLoop loop = new SimulatedLoop();
    private final ShareGroups groups = new ShareGroups(GroupQuota.unlimited(), group -> false);
    private final ShareQuota quota = new ShareQuota(4 << 20);
    private MetadataImage image = Cluster.change(Cluster.threeBrokers(), Cluster.orders(Cluster.led(1, EPOCH, 0)))
            .after()
            .withFeatureLevel(FeatureRange.QUEUES);
    private final SharePartitionManager queues = new SharePartitionManager(
            new SharePorts(
                    1,
                    loop,
                    () -> image,
                    id -> Optional.of(leader.partition),
                    new LogReaders(this::read, loop),
                    this::coordinate,
                    (group, topic, entries) -> new CompletableFuture<>(),
                    new FakeRegistry(),
                    quota),
            List.of(loop));
    private final List<Long> bytesAtReads = new ArrayList<>();
    private long peakBytes;

    LeaderQueueBacklogTest() {
        groups.loaded(image);
        loop.pass(leader.clock.wallMs());
    }

    @Test
    void purgeNeedsNoWorkerAndCountsLockedAndUnscannedRecords() {
        produce(5, "a", 0);
        assertThat(purge()).isEqualTo(5);
        produce(9_000, "a", 0);
        assertThat(offsets(receive(GROUP, 1))).containsExactly(5L);

        assertThat(purge()).isEqualTo(9_000);

        assertThat(stored().unfinished()).isZero();
        assertThat(stored().progress().getPurged()).isEqualTo(9_005);
        produce(1, "a", 0);
        assertThat(offsets(receive(GROUP, 9))).containsExactly(9_005L);
    }

    @Test
    void oldRecordInABatchWithADelayedOneExpires() {
        configure(Map.of("share.delivery.delay.ms", "0", "share.record.ttl.ms", "60000"));
        long dueMs = loop.wallMs() + HOUR_MS;
        byte[] value = {1};
        leader.produce(
                        Acks.ALL,
                        new RecordBatchBuilder(Codec.NONE, 0)
                                .add(0, null, value)
                                .add(dueMs, null, value)
                                .build())
                .get();
        loop.pass(HOUR_MS);

        assertThat(offsets(receive(GROUP, 9))).containsExactly(1L);
    }

    @Test
    void memoryIsReservedBeforeALoadAndAScan() {
        produce(5, "a", 0);

        receive(GROUP, 1);

        assertThat(bytesAtReads).hasSize(2).doesNotContain(0L);
    }

    @Test
    void groupsThatReturnAtOnceStayWithinTheQuota() {
        produce(10_000, "a", 0);

        for (int round = 0; round < 2; round++) { // the second one loads what the first has stored
            var requests = IntStream.range(0, 30)
                    .mapToObj(i -> request("group-" + i, 10))
                    .toList();
            requests.forEach(request ->
                    assertThat(offsets(await(request).locked().acquisition())).hasSize(10));
            loop.pass(100);
            IntStream.range(0, 30).forEach(i -> queues.unload("group-" + i));
            loop.run();
        }

        assertThat(peakBytes).isBetween(1L, quota.limitBytes());
        assertThat(quota.usedBytes()).isZero();
    }

    @Test
    void readAheadOfOtherGroupsDoesNotStopAGroupWithRetries() {
        produce(10_000, "a", 0);
        IntStream.range(0, 60).forEach(i -> receive("group-" + i, 1));
        configure(Map.of("share.retry.backoff.ms", Long.toString(HOUR_MS)));

        for (long offset = 0; offset < 300; offset += 10) {
            Acquisition lock = receive(GROUP, 10);
            assertThat(offsets(lock)).isNotEmpty();
            acknowledge(lock, LockAction.RELEASE);
        }
    }

    @Test
    void delayedRecordsHoldUpNoReadyOne() {
        configure(Map.of("share.delivery.delay.ms", "0"));
        produce(120_000, "a", loop.wallMs() + HOUR_MS);
        produce(1, "a", 0);

        Acquisition ready = receive(GROUP, 9);
        assertThat(offsets(ready)).containsExactly(120_000L);
        acknowledge(ready, LockAction.ACCEPT);
        assertThat(stored().waiting()).isEqualTo(120_000);

        loop.pass(HOUR_MS);
        assertThat(offsets(receive(GROUP, 2))).containsExactly(0L, 1L);
        assertThat(peakBytes).isLessThanOrEqualTo(quota.limitBytes());
    }

    @Test
    void delayedRecordsAreRejectedWhileTheTimeIsUnverified() {
        Supplier<ByteBuffer> delayed = () -> new RecordBatchBuilder(Codec.NONE, 0)
                .add(0, null, null, List.of(RecordDelay.header(1)))
                .build();
        leader.clock.jumpMs(HOUR_MS);

        assertThat(leader.produce(Acks.ALL, delayed.get()).code()).isEqualTo(ErrorCode.NOT_ENOUGH_REPLICAS);
        assertThat(leader.produce(Acks.ALL, 1).get().baseOffset())
                .as("without a delay")
                .isZero();

        leader.clock.jumpMs(-HOUR_MS);
        assertThat(leader.produce(Acks.ALL, delayed.get()).get().baseOffset()).isOne();
    }

    @Test
    void ownDelayOfThirtyDaysOutlastsParkingAReloadAndTheTtl() {
        configure(Map.of("share.record.ttl.ms", Long.toString(HOUR_MS)));
        long delayMs = 30 * 24 * HOUR_MS;
        for (int i = 0; i < 500; i++) { // the last batch, which is parked, is due first
            List<RecordHeader> delay = List.of(RecordDelay.header(i < 499 ? 2 * delayMs : delayMs));
            var batch = new RecordBatchBuilder(Codec.NONE, 0);
            IntStream.range(0, 20).forEach(n -> batch.add(0, null, null, delay));
            leader.produce(Acks.ALL, batch.build()).get();
        }
        produce(1, "a", 0);
        Acquisition ready = receive(GROUP, 9);
        assertThat(offsets(ready)).containsExactly(10_000L);
        acknowledge(ready, LockAction.ACCEPT);
        queues.unload(GROUP);

        loop.pass(delayMs - 60_000);
        assertThat(await(request(GROUP, 1)).locked()).isNull();
        loop.pass(60_000);

        assertThat(offsets(receive(GROUP, 99))).hasSize(20).startsWith(9_980L);
    }

    @Test
    void blockedKeyHoldsUpNoOther() {
        configure(Map.of("share.ordering", "key"));
        produce(120_000, "a", 0);
        produce(1, "b", 0);
        Acquisition first = receive(GROUP, 1);

        assertThat(offsets(receive(GROUP, 9))).containsExactly(120_000L);

        acknowledge(first, LockAction.ACCEPT);
        assertThat(offsets(receive(GROUP, 9))).containsExactly(1L);
        assertThat(stored().unfinished()).isEqualTo(120_000);
    }

    @Test
    void nothingIsParkedOrPurgedBeforeTheFeatureLevelIsRaised() {
        image = image.withFeatureLevel(FeatureRange.QUEUES - 1);
        configure(Map.of("share.delivery.delay.ms", "0"));
        produce(20_000, "a", loop.wallMs() + HOUR_MS);
        produce(1, "a", 0);

        assertThat(await(request(GROUP, 1)).locked()).isNull();
        assertThat(queues.update(GROUP, ORDERS_0, (state, now) -> state.parkedBytes()))
                .matches(bytes -> await(bytes) == 0);
        var purge = PurgeRecords.newBuilder().setPartition(ShareGroups.message(ORDERS_0));
        assertThat(queues.purge(GROUP, purge.build())).isCompletedExceptionally();

        image = image.withFeatureLevel(FeatureRange.QUEUES);
        assertThat(offsets(receive(GROUP, 1))).containsExactly(20_000L);
    }

    @Test
    void blockedKeyMayUseTheFreeMemoryBeforeTheFeatureLevelIsRaised() {
        image = image.withFeatureLevel(FeatureRange.QUEUES - 1);
        configure(Map.of("share.ordering", "key"));
        produce(19_000, "a", 0);
        produce(1, "b", 0);
        receive(GROUP, 1);

        assertThat(offsets(receive(GROUP, 9))).containsExactly(19_000L);
        assertThat(peakBytes).isLessThanOrEqualTo(quota.limitBytes());
    }

    @Test
    void summariesOfAnotherGroupHoldUpNoReadyRecord() {
        var configs = Map.of("share.ordering", "key", "share.delivery.delay.ms", "0");
        configure(configs);
        image = Cluster.change(image, new MetadataRecord.GroupConfigsSet("other", configs))
                .after();
        for (int first = 0; first < 32_000; first += 50) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0);
            for (int key = first; key < first + 50; key++) {
                batch.add(loop.wallMs() + HOUR_MS, Integer.toString(key).getBytes(StandardCharsets.UTF_8), null);
            }
            leader.produce(Acks.ALL, batch.build()).get();
        }
        assertThat(await(request(GROUP, 1)).locked()).isNull();
        assertThat(await(request("other", 1)).locked()).isNull();
        produce(1, "a", 0);

        assertThat(offsets(receive(GROUP, 9))).containsExactly(32_000L);
        assertThat(peakBytes).isLessThanOrEqualTo(quota.limitBytes());
    }

    @Test
    void purgeFailsAtATransactionThatStaysOpen() {
        produce(2, "a", 0);
        leader.produceTransactional(TransactionalBatches.data(5, 0, 0, "k=open"));
        leader.transactions.enlists.remove().callback().onResult(1L);
        leader.settle();
        produce(3, "a", 0);

        assertThatThrownBy(this::purge).hasMessageContaining("removed 2 records, but an open transaction at offset 2");

        leader.writeMarker(TransactionalBatches.marker(5, 0, true));
        assertThat(purge()).isEqualTo(4);
    }

    private void configure(Map<String, String> configs) {
        image = Cluster.change(image, new MetadataRecord.GroupConfigsSet(GROUP, configs))
                .after();
    }

    private void produce(int count, String key, long timestampMs) {
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        for (int left = count; left > 0; left -= 80) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0);
            IntStream.range(0, Math.min(left, 80)).forEach(i -> batch.add(timestampMs, bytes, bytes));
            leader.produce(Acks.ALL, batch.build()).get();
        }
    }

    private void read(Runnable task) {
        bytesAtReads.add(quota.usedBytes());
        task.run();
    }

    private long purge() {
        var request = PurgeRecords.newBuilder().setPartition(ShareGroups.message(ORDERS_0));
        return await(queues.purge(GROUP, request.build())).getCount();
    }

    private SharePartitionSummary stored() {
        return groups.describe(GROUP, new EventTime(0, loop.wallMs()))
                .value()
                .partitions()
                .get(0);
    }

    private CompletableFuture<AcquireResult> request(String group, int max) {
        return queues.acquire(group, List.of(ORDERS_0), new AcquireParams(null, max, 1 << 20, 0, false), 5_000);
    }

    private Acquisition receive(String group, int max) {
        AcquireResult result = await(request(group, max));
        assertThat(result.errors()).isEmpty();
        assertThat(result.locked()).as("the records for " + group).isNotNull();
        return result.locked().acquisition();
    }

    private static List<Long> offsets(Acquisition lock) {
        return lock.records().stream().map(Acquisition.Delivery::offset).toList();
    }

    private void acknowledge(Acquisition lock, LockAction action) {
        for (long offset : offsets(lock)) {
            var ack = new LockAck(offset, lock.lockId(), action);
            var error = await(
                    queues.update(GROUP, ORDERS_0, (state, now) -> state.locks().acknowledge(ack, now)));
            assertThat(error).isEmpty();
        }
    }

    private CompletableFuture<ShareResponse> coordinate(ShareRequest.Builder request) {
        peakBytes = Math.max(peakBytes, quota.usedBytes());
        var response = ShareResponse.newBuilder();
        if (request.hasLoad()) {
            response.setLoaded(
                    groups.load(request.getGroup(), request.getLoad()).value());
        } else {
            response.setWritten(
                    groups.write(request.getGroup(), request.getWrite()).value());
        }
        return CompletableFuture.completedFuture(response.build());
    }

    /** Runs both loops for up to 10 simulated seconds. */
    private <T> T await(CompletableFuture<T> response) {
        for (int i = 0; i < 1_000 && !response.isDone(); i++) {
            loop.pass(10);
            while (leader.loop.runOne() > 0) {
                loop.run();
            }
            peakBytes = Math.max(peakBytes, quota.usedBytes());
        }
        assertThat(response).isDone();
        return response.join();
    }
}
