package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.DeadLetterSink;
import io.flotilla.broker.coordinator.share.QueueSweeper;
import io.flotilla.broker.coordinator.share.Redrives;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.SharePorts;
import io.flotilla.broker.coordinator.share.ShareQuota;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.CancelRecord;
import io.flotilla.proto.internal.v1.CancelledRecord;
import io.flotilla.proto.internal.v1.DeadLetterSource;
import io.flotilla.proto.internal.v1.PurgeRecords;
import io.flotilla.proto.internal.v1.ReopenRecords;
import io.flotilla.proto.internal.v1.ReopenedRecords;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.ShareState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A leader's side of a share group. The test decides when the coordinator and the dead-letter topic respond. */
class LeaderQueueTest {
    private static final String GROUP = "workers";
    private static final int LOCK_MS = 20_000;

    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
    private final SimulatedLoop loop = new SimulatedLoop();
    private final ShareGroups groups = new ShareGroups(GroupQuota.unlimited(), group -> false);
    private final CompletableFuture<Void> deadLetterAck = new CompletableFuture<>();
    private final List<DeadLetterSink.Entry> deadLetters = new ArrayList<>();
    private SharePage lastPage = SharePage.getDefaultInstance();
    private int coordinatorRequests;
    private long refusedOffset = -1;
    private CompletableFuture<Void> commit = CompletableFuture.completedFuture(null);
    private MetadataImage image = Cluster.change(Cluster.threeBrokers(), Cluster.orders(Cluster.led(1, EPOCH, 0)))
            .after()
            .withFeatureLevel(FeatureRange.SHARE_GROUPS);
    private final SharePartitionManager queues = new SharePartitionManager(
            new SharePorts(
                    1,
                    loop,
                    () -> image,
                    id -> Optional.of(leader.partition),
                    new LogReaders(Runnable::run, loop),
                    this::coordinate,
                    (group, topic, entries) -> writeDeadLetters(entries),
                    new FakeRegistry(),
                    new ShareQuota(1 << 20)),
            List.of(loop));

    private final QueueSweeper sweeper = new QueueSweeper(queues);

    LeaderQueueTest() {
        groups.loaded(image);
    }

    @Test
    void acceptIsConfirmedOnlyOnceItIsCommitted() {
        produce();
        Acquisition lock = locked(receive());
        commit = new CompletableFuture<>();

        var accepted = acknowledge(lock, LockAction.ACCEPT);
        assertThat(accepted).isNotDone();

        commit.complete(null);
        assertThat(settled(accepted)).isCompletedWithValue(Optional.empty());
    }

    @Test
    void failedWriteIsResentAfterTheCoordinatorsRetryDelay() {
        produce();
        Acquisition lock = locked(receive());
        commit = CompletableFuture.failedFuture(FlotillaError.notApplied(ErrorCode.OVERLOADED, "busy")
                .withRetryAfterMs(500)
                .exception());
        var accepted = acknowledge(lock, LockAction.ACCEPT);
        commit = CompletableFuture.completedFuture(null);

        loop.pass(499);
        assertThat(settled(accepted)).isNotDone();
        loop.pass(1);
        assertThat(settled(accepted)).isCompletedWithValue(Optional.empty());
    }

    @Test
    void deferrableAcceptIsStoredWithTheNextUrgentChangeOrAfterTheLinger() {
        for (Runnable trigger :
                List.<Runnable>of(() -> assertThat(startOffset()).isDone(), () -> loop.pass(50))) {
            produce();
            Acquisition lock = locked(receive());
            var ack = new LockAck(lock.records().get(0).offset(), lock.lockId(), LockAction.ACCEPT);

            var accepted = queues.update(
                    GROUP, ORDERS_0, true, (state, now) -> state.locks().acknowledge(ack, now));
            assertThat(settled(accepted)).isNotDone();

            trigger.run();
            assertThat(settled(accepted)).isCompletedWithValue(Optional.empty());
        }
    }

    @Test
    void orderedRecordIsDeliveredOnlyOnceItsLockIsCommitted() {
        configure("share.ordering", "key");
        produce();
        commit = new CompletableFuture<>();

        var received = receive();
        assertThat(received).isNotDone();

        commit.complete(null);
        assertThat(locked(received).records()).hasSize(1);
    }

    @Test
    void rejectedRecordIsFinishedOnlyOnceItsDeadLetterIsAcknowledged() {
        configure("errors.deadletterqueue.topic.name", "failed");
        produce();

        assertThat(acknowledge(locked(receive()), LockAction.REJECT)).isCompletedWithValue(Optional.empty());
        assertThat(startOffset()).isCompletedWithValue(0L);

        deadLetterAck.complete(null);
        assertThat(startOffset()).isCompletedWithValue(1L);
    }

    @Test
    void refusedDeadLetterStaysAndIsSentAgainOnlyAfterAConfigChange() {
        refusedOffset = 0;
        rejectOne();
        rejectOne();
        loop.pass(3_000);
        assertThat(startOffset()).isCompletedWithValue(0L);
        assertThat(deadLetters).extracting(entry -> entry.letter().offset()).containsExactly(0L, 1L);

        refusedOffset = -1;
        configure("errors.deadletterqueue.topic.name", "larger");
        loop.pass(3_000);
        assertThat(startOffset()).isCompletedWithValue(2L);
    }

    @Test
    void redriveReopensOnlyTheRecordThatTheDeadLetterWasMadeOf() {
        rejectOne();
        String id = deadLetters.get(0).sourceId();

        for (var other : List.of(
                source().setSourceId(id.replace(":" + EPOCH + ":", ":" + (EPOCH - 1) + ":")),
                source().setSourceId(id).setOffset(1),
                source().setFailedMs(-1),
                source().setValueHash(7))) {
            assertThat(reopen(other).getGoneLettersList()).as("%s", other).hasSize(1);
        }
        assertThat(startOffset()).isCompletedWithValue(1L);
        assertThat(reopen(source().setSourceId(id)).getCount()).isOne();
        assertThat(startOffset()).isCompletedWithValue(0L);
    }

    @Test
    void redriveSkipsARecordThatWasAcceptedAfterAReset() {
        image = image.withFeatureLevel(FeatureRange.QUEUES);
        groups.loaded(image);
        rejectOne();
        rejectOne();
        groups.reset(GROUP, Map.of(ORDERS_0, 1L));
        queues.unload(GROUP);
        assertThat(acknowledge(locked(receive()), LockAction.ACCEPT)).isDone();

        var source = source().setBaseEpoch(deadLetters.get(0).groupEpoch());
        assertThat(reopen(source.setOffset(1)).getCount()).isZero();
        assertThat(reopen(source.setOffset(0)).getCount()).isOne();
    }

    @Test
    void expiredLockWakesAWaitingWorker() {
        produce();
        locked(receive());
        var waiting = receive();
        assertThat(waiting).isNotDone();

        loop.pass(LOCK_MS + 5_000);

        assertThat(locked(waiting).records()).hasSize(1);
    }

    @Test
    void abortedRecordIsNotDelivered() {
        configure("share.isolation.level", "read_committed");
        leader.produceTransactional(TransactionalBatches.data(5, 0, 0, "k=aborted"));
        leader.transactions.enlists.remove().callback().onResult(1L);
        leader.settle().writeMarker(TransactionalBatches.marker(5, 0, false));
        produce();

        assertThat(locked(receive()).records())
                .extracting(Acquisition.Delivery::offset)
                .containsExactly(2L);
    }

    @Test
    void purgeCountsNoMarkerOrAbortedRecordAndSparesLaterRecords() {
        image = image.withFeatureLevel(FeatureRange.QUEUES);
        produce();
        leader.produceTransactional(TransactionalBatches.data(5, 0, 0, "k=aborted"));
        leader.transactions.enlists.remove().callback().onResult(1L);
        leader.settle().writeMarker(TransactionalBatches.marker(5, 0, false));
        produce();
        produce();
        var request = PurgeRecords.newBuilder()
                .setPartition(ShareGroups.message(ORDERS_0))
                .setEndOffset(4)
                .build();

        assertThat(settled(queues.purge(GROUP, request))).isCompletedWithValueMatching(done -> done.getCount() == 2);
        queues.unload(GROUP);
        assertThat(settled(queues.purge(GROUP, request))).isCompletedWithValueMatching(done -> done.getCount() == 0);

        var stored = settled(queues.update(
                        GROUP, ORDERS_0, (state, now) -> state.loadedHead().getProgress()))
                .join();
        assertThat(stored.getPurged()).isEqualTo(2);
        assertThat(stored.getLost()).isZero();
        assertThat(locked(receive()).records())
                .extracting(Acquisition.Delivery::offset)
                .containsExactly(4L);
    }

    @Test
    void purgeWithoutTimeToScanCountsOffsets() {
        image = image.withFeatureLevel(FeatureRange.QUEUES);
        produce();
        produce();
        var purged = queues.purge(
                GROUP,
                PurgeRecords.newBuilder()
                        .setPartition(ShareGroups.message(ORDERS_0))
                        .build());
        loop.run();
        loop.pass(3_000); // the load waits for the partition's loop
        assertThat(purged).isNotDone();

        assertThat(settled(purged)).isCompletedWithValueMatching(done -> done.getCount() == 2);
        assertThat(startOffset()).isCompletedWithValue(2L);
    }

    @Test
    void remoteRecordIsNeitherLostNorLockedWhileItCannotBeRead() {
        produce();
        assertThat(acknowledge(locked(receive()), LockAction.UNDO)).isDone();
        produce();
        var history = new RemoteHistory(leader, 1);
        assertThat(receive().join().errors()).containsValue(TieredLog.LOADING);

        history.open(0);
        history.download = new CompletableFuture<>();
        var received = receive();
        loop.pass(LOCK_MS + 5_000);
        assertThat(received).isNotDone();

        history.download.complete(null);
        assertThat(locked(received).records().get(0))
                .matches(first -> first.offset() == 0 && first.deliveryCount() == 1);
    }

    @Test
    void requestDoesNotWaitLongPastItsDeadlineForARemoteScan() {
        produce();
        produce();
        var history = new RemoteHistory(leader, 1);
        history.open(0);
        history.download = new CompletableFuture<>();
        var received = receive();
        loop.pass(2 * LOCK_MS + 500);
        assertThat(received).isCompletedWithValueMatching(result -> result.locked() == null);

        history.download.complete(null);
        assertThat(locked(receive()).records().get(0).offset()).isZero();
    }

    @Test
    void cancelFinishesOneRecordDurablyAndTellsItsState() {
        image = image.withFeatureLevel(FeatureRange.JOB_CONTROL);
        produce();
        Acquisition held = locked(receive());
        produce();
        assertThat(acknowledge(locked(receive()), LockAction.UNDO)).isDone();
        commit = new CompletableFuture<>();

        var cancelled = cancel(0);
        assertThat(cancelled).isNotDone();
        commit.complete(null);

        assertThat(settled(cancelled)).isCompletedWithValue(ShareState.SHARE_STATE_LOCKED);
        queues.unload(GROUP);
        assertThat(acknowledge(held, LockAction.RENEW).join()).isPresent();
        assertThat(cancel(0)).isCompletedWithValue(ShareState.SHARE_STATE_UNSPECIFIED);
        assertThat(cancel(1)).isCompletedWithValue(ShareState.SHARE_STATE_AVAILABLE);
        assertThat(cancel(2)).isCompletedExceptionally();
        assertThat(startOffset()).isCompletedWithValue(2L);
    }

    @Test
    void cancelFarAheadOfTheScanLeavesTheOtherRecordsInOrder() {
        image = image.withFeatureLevel(FeatureRange.JOB_CONTROL);
        for (int i = 0; i < 120; i++) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0);
            LongStream.range(0, 50).forEach(each -> batch.add(0, new byte[1], new byte[1]));
            leader.produce(Acks.ALL, batch.build()).get();
        }

        assertThat(cancel(5_000)).isCompletedWithValue(ShareState.SHARE_STATE_AVAILABLE);
        queues.unload(GROUP);

        List<Long> delivered = new ArrayList<>();
        for (var next = receive(); next.isDone(); next = receive()) {
            Acquisition lock = locked(next);
            for (Acquisition.Delivery record : lock.records()) {
                delivered.add(record.offset());
                var ack = new LockAck(record.offset(), lock.lockId(), LockAction.ACCEPT);
                var unused = queues.update(
                        GROUP, ORDERS_0, (state, now) -> state.locks().acknowledge(ack, now));
            }
        }
        assertThat(delivered).hasSize(5_999).isSorted().doesNotContain(5_000L);
    }

    @Test
    void sweepCountsNoAbortedRecordAndThenLeavesAnIdleQueueAlone() {
        makeQueue();
        leader.produceTransactional(TransactionalBatches.data(5, 0, 0, "k=aborted"));
        leader.transactions.enlists.remove().callback().onResult(1L);
        leader.settle();
        produce();
        sweepFor(2);
        leader.writeMarker(TransactionalBatches.marker(5, 0, false));
        leader.settle();

        sweepFor(10);

        var stored = groups.describe("orders", new EventTime(0, 0))
                .value()
                .partitions()
                .get(0);
        assertThat(stored.nextOffset()).isEqualTo(3);
        assertThat(stored.unfinished()).isOne();
        coordinatorRequests = 0;
        sweepFor(700);
        assertThat(coordinatorRequests).isZero();
    }

    @Test
    void standbyIsSweptOnlyAfterItsPromotion() {
        makeQueue();
        produce();
        var mirror = Optional.of(TopicMirror.created("source", Optional.empty(), 0));
        image = Cluster.change(image, new MetadataRecord.TopicMirrorSet(Cluster.ORDERS, mirror))
                .after();
        sweepFor(10);
        assertThat(coordinatorRequests).isZero();

        image = Cluster.change(image, new MetadataRecord.TopicMirrorSet(Cluster.ORDERS, Optional.empty()))
                .after();
        sweepFor(1);
        assertThat(coordinatorRequests).isPositive();
    }

    @Test
    void expiredLockIdIsStoredOnlyFromItsFeatureLevel() {
        configure("share.retry.backoff.ms", "0");
        produce();
        for (int level : List.of(FeatureRange.QUEUES, FeatureRange.JOB_CONTROL)) {
            image = image.withFeatureLevel(level);
            long lockId = locked(receive()).lockId();
            loop.pass(LOCK_MS);
            assertThat(startOffset()).isDone();

            assertThat(lastPage.getRuns(0).getLockId()).isEqualTo(level == FeatureRange.QUEUES ? 0 : -lockId);
        }
    }

    @Test
    void sweptJobsFollowALaterChangeOfTheDelayAndTheOrdering() {
        makeQueue();
        var delayed = Map.of("share.delivery.delay.ms", Long.toString(loop.wallMs() + 3_600_000));
        image = Cluster.change(image, new MetadataRecord.GroupConfigsSet("orders", delayed))
                .after();
        produce();
        produce();
        sweepFor(2);
        var ordered = Map.of("share.delivery.delay.ms", "-1", "share.ordering", "key");
        image = Cluster.change(image, new MetadataRecord.GroupConfigsSet("orders", ordered))
                .after();

        var params = new AcquireParams(null, 10, 1 << 20, LOCK_MS, false);
        assertThat(locked(queues.acquire("orders", List.of(ORDERS_0), params, LOCK_MS))
                        .records())
                .hasSize(1);
    }

    @Test
    void sweepsWaitForTheirFeatureLevel() {
        makeQueue();
        image = image.withFeatureLevel(FeatureRange.QUEUES);
        produce();
        sweepFor(2);

        assertThat(coordinatorRequests).isZero();
    }

    private void makeQueue() {
        var retained =
                new MetadataRecord.TopicConfigSet(Cluster.ORDERS, "retention.share.groups", Optional.of("orders"));
        image = Cluster.change(image, retained).after().withFeatureLevel(FeatureRange.JOB_CONTROL);
        groups.reset("orders", Map.of(ORDERS_0, 0L));
    }

    private void sweepFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            sweeper.poll(List.of(leader.partition));
            var unused = settled(commit);
            loop.pass(1_000);
        }
    }

    private CompletableFuture<ShareState> cancel(long offset) {
        var request = CancelRecord.newBuilder()
                .setPartition(ShareGroups.message(ORDERS_0))
                .setOffset(offset);
        return settled(queues.cancel(GROUP, request.build()).thenApply(CancelledRecord::getState));
    }

    private void rejectOne() {
        if (deadLetterAck.complete(null)) {
            configure("errors.deadletterqueue.topic.name", "failed");
        }
        produce();
        assertThat(acknowledge(locked(receive()), LockAction.REJECT)).isDone();
    }

    private CompletableFuture<Void> writeDeadLetters(List<DeadLetterSink.Entry> entries) {
        deadLetters.addAll(entries);
        entries.stream()
                .filter(entry -> entry.letter().offset() == refusedOffset)
                .forEach(entry -> entry.onFailure().accept(new DeadLetterSink.Failure("too large", true)));
        return deadLetterAck;
    }

    @Test
    void redriveThatNamesOnlyOffsetsIsRefused() {
        var request = ReopenRecords.newBuilder()
                .setPartition(ShareGroups.message(ORDERS_0))
                .addOffsets(0);

        assertThat(Redrives.reopen(queues, GROUP, request.build()))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("roll the cluster to 1.1.0 first, or stop all nodes");
    }

    private static DeadLetterSource.Builder source() {
        return DeadLetterSource.newBuilder();
    }

    private ReopenedRecords reopen(DeadLetterSource.Builder source) {
        var request = ReopenRecords.newBuilder()
                .setPartition(ShareGroups.message(ORDERS_0))
                .addOffsets(source.getOffset())
                .addSources(source);
        var result = settled(Redrives.reopen(queues, GROUP, request.build()));
        assertThat(result).isDone();
        return result.join();
    }

    private void configure(String name, String value) {
        image = Cluster.change(image, new MetadataRecord.GroupConfigsSet(GROUP, Map.of(name, value)))
                .after();
    }

    private void produce() {
        byte[] key = {1};
        leader.produce(
                        Acks.ALL,
                        new RecordBatchBuilder(Codec.NONE, 0).add(0, key, key).build())
                .get();
    }

    private CompletableFuture<AcquireResult> receive() {
        var params = new AcquireParams(null, 10, 1 << 20, LOCK_MS, false);
        return settled(queues.acquire(GROUP, List.of(ORDERS_0), params, 2 * LOCK_MS));
    }

    private Acquisition locked(CompletableFuture<AcquireResult> received) {
        assertThat(settled(received)).isDone();
        assertThat(received.join().errors()).isEmpty();
        return received.join().locked().acquisition();
    }

    private CompletableFuture<Optional<FlotillaError>> acknowledge(Acquisition lock, LockAction action) {
        var ack = new LockAck(lock.records().get(0).offset(), lock.lockId(), action);
        return settled(
                queues.update(GROUP, ORDERS_0, (state, now) -> state.locks().acknowledge(ack, now)));
    }

    private CompletableFuture<Long> startOffset() {
        return settled(
                queues.update(GROUP, ORDERS_0, (state, now) -> state.progress().startOffset()));
    }

    private CompletableFuture<ShareResponse> coordinate(ShareRequest.Builder request) {
        coordinatorRequests++;
        var response = ShareResponse.newBuilder();
        if (request.hasLoad()) {
            response.setLoaded(
                    groups.load(request.getGroup(), request.getLoad()).value());
            return CompletableFuture.completedFuture(response.build());
        }
        request.getWrite().getPagesList().forEach(page -> lastPage = page);
        response.setWritten(groups.write(request.getGroup(), request.getWrite()).value());
        return commit.thenApply(committed -> response.build());
    }

    /** Runs the share group's loop and the partition's until both are idle. */
    private <T> CompletableFuture<T> settled(CompletableFuture<T> response) {
        do {
            loop.run();
        } while (leader.loop.runOne() > 0);
        return response;
    }
}
