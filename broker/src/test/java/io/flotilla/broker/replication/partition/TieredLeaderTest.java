package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.tiering.RemoteLogManager;
import io.flotilla.broker.remote.tiering.RemoteObjectFormat;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePMap;

/** Uploads, retention and elections of a tiered partition. A batch has two records, and a segment four batches. */
class TieredLeaderTest {
    private static final TopicTiering TIERED = new TopicTiering(1, TreePMap.empty());
    private static final TopicTiering UNCLEAN = new TopicTiering(1, TreePMap.singleton(0, 9));
    private static final String NO_LOCAL = "local.retention.bytes=1";
    private static final int BATCH_BYTES = batch(1).build().remaining();

    private final TieringFixture remote = new TieringFixture();
    private final TieringFixture.Manifest manifest = remote.manifest(1);
    private final PartitionFixture leader = leaderIn(7);

    @Test
    void uploadsTheRecordsThatATopicAlreadyHasAndThenDeletesTheirSegments() {
        produce(leader, 50);
        byte[] log = localBytes();

        tier(NO_LOCAL);

        assertThat(remoteBytes()).isEqualTo(log);
        assertThat(leader.log().logStart()).isEqualTo(96);
        assertThat(leader.produce(Acks.ALL, 1).get().logStartOffset()).isZero();
        assertThat(manifest.objects)
                .allMatch(object -> object.getSizeBytes() < TieringFixture.OBJECT_BYTES + BATCH_BYTES);
    }

    @Test
    void waitsForAFullObjectUnlessLocalRetentionIsDue() {
        tier("local.retention.ms=1000");
        produce(leader, 9);
        remote.intervals(10);
        assertThat(remote.requests).hasSize(1);
        assertThat(stats()).isEqualTo(new RemoteLogManager.TopicStats(0, 9L * BATCH_BYTES, 0, 0));

        produce(leader, 9);
        remote.settle();
        assertThat(manifest.objects).hasSize(1);
        assertThat(leader.log().logStart()).isZero();

        leader.clock.passMs(1_001);
        remote.intervals(1);
        assertThat(manifest.end).isEqualTo(36);
        assertThat(leader.log().logStart()).isEqualTo(36);
    }

    @Test
    void localRetentionWaitsForAFullObjectIfTheManifestsShardIsShortOfMemory() {
        manifest.fullObjectsOnly = true;
        produce(leader, 9);
        tier(NO_LOCAL);
        remote.intervals(3);
        assertThat(remote.store.puts).isZero();
        assertThat(leader.log().logStart()).isZero();

        produce(leader, 9);
        remote.intervals(3);
        assertThat(manifest.objects).hasSize(1);
        assertThat(leader.log().logStart()).isPositive();
    }

    @Test
    void stopsAtAnOpenTransactionAndListsItsAbortInEveryObjectThatItOverlaps() {
        produce(leader, 5);
        ByteBuffer open = batch(1).producer(7, 0, 0).build();
        BatchPatch.transactional(BatchView.at(open, 0), true);
        leader.log().appendAsLeader(open, 7, 1);
        produce(leader, 30);
        tier(NO_LOCAL);
        assertThat(manifest.end).isEqualTo(10);

        leader.writeMarker(new TransactionMarker(7, 1, false, 0, 0, 1, TransactionMarker.NO_OFFSET))
                .get();
        remote.intervals(1);

        var abort = RemoteAbort.newBuilder()
                .setProducerId(7)
                .setFirstOffset(10)
                .setMarkerOffset(72)
                .build();
        assertThat(footer(manifest.objects.get(0)).getAbortsList()).isEmpty();
        assertThat(footer(manifest.objects.get(1)).getAbortsList()).containsExactly(abort);
        assertThat(footer(manifest.objects.get(2)).getAbortsList()).containsExactly(abort);
    }

    @Test
    void keepsEverySegmentAndBacksOffWhileTheStoreIsDown() {
        remote.storeDown = true;
        tier(NO_LOCAL);
        produce(leader, 50);
        remote.intervals(60);
        assertThat(leader.log().logStart()).isZero();
        assertThat(remote.manager.failures()).isBetween(5L, 15L);
        assertThat(stats().lagNanos()).isGreaterThan(55_000 * PartitionFixture.MS);

        remote.storeDown = false;
        remote.intervals(12);
        assertThat(leader.log().logStart()).isEqualTo(96);
        assertThat(stats()).isEqualTo(new RemoteLogManager.TopicStats(50L * BATCH_BYTES, 0, 0, 0));
    }

    @Test
    void repeatsACommitWhoseResponseWasLostWithoutUploadingAgain() {
        remote.dropsResponse = ManifestRequest::hasCommit;
        produce(leader, 50);
        tier(NO_LOCAL);
        assertThat(leader.log().logStart()).isZero();

        leader.deletesBelow(3, 1_000);
        remote.intervals(3);
        assertThat(tiered(leader).epochAt(3)).isEqualTo(7);

        remote.dropsResponse = request -> false;
        remote.intervals(3);
        assertThat(manifest.end).isEqualTo(100);
        assertThat(manifest.objects).hasSize(remote.store.puts);
    }

    @Test
    void aNewLeaderContinuesAtTheManifestsEndAndTheOldOneDeletesNothingMore() {
        produce(leader, 13);
        tier();
        remote.holdsPuts = true;
        produce(leader, 37);
        byte[] log = localBytes();
        tier(NO_LOCAL);
        long uploaded = manifest.end;
        PartitionFixture next = leaderIn(7);
        remote.configure(next, TopicTiering.NONE, "segment.bytes=3000");
        produce(next, 50);

        remote.configure(next.leadsWith(8, 0, 1, 1), TIERED, NO_LOCAL);
        remote.releasePuts();
        remote.intervals(3);

        assertThat(remoteBytes()).isEqualTo(log);
        assertThat(remote.store.objects).hasSize(manifest.objects.size() + 1);
        assertThat(leader.log().logStart()).isLessThanOrEqualTo(uploaded);
    }

    @Test
    void aLeaderWithoutItsManifestAcceptsWritesAndChangesNothingElse() {
        produce(leader, 50);
        tier(NO_LOCAL);
        int puts = remote.store.puts;
        remote.dropsRequest = ManifestRequest::hasOpen;

        produce(leader.leadsWith(8, 0, 1, 1), 50);
        tier("retention.bytes=1");

        assertThat(tiered(leader).isLoading()).isTrue();
        assertThat(remote.store.puts).isEqualTo(puts);
        assertThat(manifest.start).isZero();
        assertThat(leader.log().logStart()).isEqualTo(96);
    }

    @ParameterizedTest
    @ValueSource(ints = {-2, 1, 25_000})
    void sizeRetentionCountsNoByteTwice(int localBytes) {
        tier("retention.bytes=40000", "local.retention.bytes=" + localBytes);
        for (long batches = 1; batches <= 120; batches++) {
            produce(leader, 1);
            remote.intervals(1);
            long retained = (batches - leader.partition.deletedEnd() / 2) * BATCH_BYTES;
            assertThat(retained).isBetween(Math.min(40_000, batches * BATCH_BYTES), 55_000L);
        }
    }

    @Test
    void timeRetentionFollowsTheExpiryClockAndSparesNewerSegments() {
        produce(leader, 4);
        leader.clock.passMs(600);
        produce(leader, 6);
        tier(NO_LOCAL, "retention.ms=1000", "segment.ms=100");

        leader.clock.jumpMs(1_000_000);
        remote.intervals(2);
        assertThat(manifest.start).isZero();

        leader.clock.passMs(600);
        remote.intervals(1);
        assertThat(manifest.start).isEqualTo(8);

        leader.clock.passMs(600);
        remote.intervals(1);
        assertThat(manifest.objects).isEmpty();
        assertThat(leader.log().logStart()).isEqualTo(20);
    }

    @Test
    void retentionRunsWhileTheManifestRefusesCommits() {
        produce(leader, 20);
        tier(NO_LOCAL);
        remote.dropsRequest = ManifestRequest::hasCommit;
        produce(leader, 20);
        remote.intervals(1);

        tier(NO_LOCAL, "retention.bytes=25000");
        remote.intervals(3);

        assertThat(manifest.start).isPositive();
    }

    @Test
    void commitsContinueWhileTheLookupsOfRetentionFail() {
        produce(leader, 40);
        tier(NO_LOCAL);
        remote.dropsRequest = ManifestRequest::hasFind;
        tier(NO_LOCAL, "retention.bytes=25000");
        remote.intervals(10);

        produce(leader, 20);
        remote.intervals(20);

        assertThat(manifest.end).isEqualTo(120);
    }

    @Test
    void withCopyingDisabledOnlyTotalRetentionDeletes() {
        produce(leader, 50);
        tier(NO_LOCAL);
        int puts = remote.store.puts;
        tier(NO_LOCAL, "remote.log.copy.disable=true", "retention.ms=1000");
        produce(leader, 50);
        remote.intervals(2);
        assertThat(leader.log().logStart()).isEqualTo(96);
        assertThat(manifest.start).isZero();

        leader.clock.passMs(1_001);
        remote.intervals(1);
        assertThat(leader.log().logStart()).isEqualTo(200);
        assertThat(remote.store.puts).isEqualTo(puts);
    }

    @Test
    void remoteRecordsFillAQueueUntilItsGroupHasFinishedThem() {
        tier(NO_LOCAL, "retention.share.groups=jobs", "partition.max.bytes=" + 40 * BATCH_BYTES);
        produce(leader, 40);
        remote.intervals(2);
        assertThat(leader.log().logStart()).isEqualTo(72);
        assertThat(leader.produce(Acks.ALL, 1).code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(leader.partition.exceedsRetention()).isTrue();

        finished(25, 6); // offsets that the group passed in an earlier history
        assertThat(manifest.start).isZero();
        finished(25, 7);
        assertThat(manifest.start).isEqualTo(20);
        finished(80, 7);
        assertThat(manifest.start).isEqualTo(40);
        produce(leader, 1);
    }

    @Test
    void deleteRecordsIsAcknowledgedOnlyOnceTheManifestHasIt() {
        produce(leader, 50);
        tier(NO_LOCAL);
        remote.dropsRequest = ManifestRequest::hasTrim;

        var impatient = leader.deletesBelow(31, 100);
        var deleted = leader.deletesBelow(31, 60_000);
        remote.intervals(2);
        leader.after(200);
        assertThat(impatient.error().message()).contains("manifest");
        assertThat(deleted.isPending()).isTrue();

        remote.dropsRequest = request -> false;
        remote.intervals(3);
        assertThat(deleted.get()).isEqualTo(31);
        assertThat(manifest.start).isEqualTo(31);
    }

    @Test
    void deleteRecordsOvertakesAnUploadWhichResumesInsideABatch() {
        remote.holdsPuts = true;
        produce(leader, 50);
        tier(NO_LOCAL);

        var deleted = leader.deletesBelow(7, 1_000);
        remote.settle();
        assertThat(deleted.get()).isEqualTo(7);
        remote.releasePuts();
        remote.intervals(2);

        assertThat(manifest.start).isEqualTo(7);
        assertThat(footer(manifest.objects.get(0)).getChunks(0).getBaseOffset()).isEqualTo(6);
        assertThat(leader.log().logStart()).isEqualTo(96);
    }

    @ParameterizedTest
    @CsvSource({"7, 0, 100", "7, 20, 100", "6, 60, 100", "7, 60, 120"})
    void anUncleanLeaderRestartsAtTheManifestsEndIfItIsBehindOrHasDiverged(int epoch, int batches, long nextOffset) {
        remote.dropsRequest = request -> request.getLeaderEpoch() == 9;
        PartitionFixture next = staleReplica(epoch, batches, UNCLEAN).leadsWith(9, 0, 1, 1);
        remote.intervals(1);
        assertThat(next.produce(Acks.ALL, 1).code()).isEqualTo(ErrorCode.LEADER_NOT_AVAILABLE);

        remote.dropsRequest = request -> false;
        remote.intervals(3);
        assertThat(next.produce(Acks.ALL, 1).get().baseOffset()).isEqualTo(nextOffset);
        assertThat(tiered(next).logStart(next.log().logStart())).isZero();

        remote.dropsRequest = request -> true;
        produce(next.leadsWith(10, 0, 1, 1), 1);
    }

    @Test
    void anUncleanLeaderWaitsForDiskSpaceAndRemembersADrain() {
        PartitionFixture next = staleReplica(7, 20, UNCLEAN).leadsWith(9, 0, 1, 1);
        next.storage.setCheckpointFull(true);
        next.partition.drain();
        remote.settle();
        assertThat(next.log().logEnd()).isEqualTo(40);

        next.storage.setCheckpointFull(false);
        next.after(5_000).controllerHeard();

        assertThat(next.log().logEnd()).isEqualTo(100);
        assertThat(next.produce(Acks.ALL, 1).error().message()).contains("being transferred");
    }

    @Test
    void aLeaderThatUnexpectedlyDivergesNeitherUploadsNorDeletes() {
        PartitionFixture next = staleReplica(6, 80, TIERED).leadsWith(9, 0, 1, 1);
        remote.intervals(3);

        assertThat(manifest.end).isEqualTo(100);
        assertThat(next.log().logStart()).isZero();
        assertThat(stats().lagNanos()).isPositive();
    }

    @Test
    void aLogThatStartsAfterTheManifestsEndKeepsItsHistoryUntilThatIsDeleted() {
        produce(leader, 20);
        tier(NO_LOCAL);
        PartitionFixture next = leaderIn(7);
        produce(next, 50);
        next.deletesBelow(60, 1_000).get();

        remote.configure(next.leadsWith(8, 0, 1, 1), TIERED, NO_LOCAL);

        remote.intervals(3);
        assertThat(manifest.start).isZero();
        assertThat(manifest.objects).hasSize(remote.store.puts);
        assertThat(next.log().logStart()).isEqualTo(60);
        assertThat(stats().lagNanos()).isPositive();

        next.deletesBelow(60, 1_000);
        remote.intervals(1);
        assertThat(manifest.start).isEqualTo(60);
        assertThat(manifest.end).isEqualTo(100);
    }

    @Test
    void theLogFollowsATrimOnlyAfterACheckpointsMarks() {
        produce(leader, 5);
        tier("local.retention.bytes=-1");
        leader.deletesBelow(8, 1_000);
        var resumed = new CompletableFuture<Boolean>();
        leader.log().parkRetention(resumed);
        remote.settle();
        assertThat(manifest.start).isEqualTo(8);
        assertThat(leader.log().logStart()).isZero();

        resumed.complete(true);
        remote.settle();

        assertThat(leader.log().logStart()).isEqualTo(8);
    }

    @Test
    void aTopicThatIsTieredAgainStartsANewManifestAtItsLocalStart() {
        produce(leader, 50);
        tier(NO_LOCAL);
        remote.configure(leader, TopicTiering.NONE);
        assertThat(leader.partition.deletedEnd()).isEqualTo(96);
        produce(leader, 50);

        remote.configure(leader, new TopicTiering(2, TreePMap.empty()), NO_LOCAL);

        assertThat(manifest.end).isEqualTo(100);
        assertThat(remote.manifest(2).start).isEqualTo(96);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCorruptBatchIsNeverUploaded(boolean afterVerification) {
        produce(leader, 20);
        if (afterVerification) {
            remote.holdsPuts = true;
            tier(NO_LOCAL);
        }
        leader.storage.disk().flipBit("p/00000000000000000000.log", 500, 1);
        remote.releasePuts();
        tier(NO_LOCAL);

        assertThat(remote.store.objects).isEmpty();
        assertThat(leader.events).containsExactly("corrupt at 0");
    }

    @Test
    void partitionsTakeTurnsWithFourUploads() {
        remote.holdsPuts = true;
        for (int revision = 1; revision <= 10; revision++) {
            PartitionFixture other = leaderIn(7);
            produce(other, 30);
            remote.configure(other, new TopicTiering(revision, TreePMap.empty()));
        }
        for (int revision = 1; revision <= 10; revision++) {
            assertThat(remote.heldPuts).hasSize(4);
            remote.heldPuts.remove().run();
            remote.settle();
            assertThat(remote.manifest(revision).objects).hasSize(1);
        }
    }

    /** A follower with its own records, after the leader has uploaded 100 in epoch 7. */
    private PartitionFixture staleReplica(int epoch, int batches, TopicTiering tiering) {
        produce(leader, 50);
        tier(NO_LOCAL);
        PartitionFixture replica = leaderIn(epoch);
        produce(replica, batches);
        remote.configure(replica.follows(2, 8), tiering, NO_LOCAL);
        return replica;
    }

    private void finished(long end, int scannedEpoch) {
        leader.partition.onFinished(
                new FinishedOffsets(end, Map.of()), List.of(new ShareRetention.Progress("jobs", scannedEpoch, 7)));
        remote.settle();
    }

    private void tier(String... configs) {
        remote.configure(leader, TIERED, configs);
        remote.intervals(2);
    }

    private RemoteLogManager.TopicStats stats() {
        return remote.manager.stats().get("orders");
    }

    private static TieredLog tiered(PartitionFixture replica) {
        return replica.partition.publisher().tiered();
    }

    private static PartitionFixture leaderIn(int epoch) {
        return PartitionFixture.synced().leadsWith(epoch, 0, 1, 1);
    }

    private static RecordBatchBuilder batch(long timestampMs) {
        return new RecordBatchBuilder(Codec.NONE, 0)
                .add(timestampMs, null, new byte[420])
                .add(timestampMs, null, new byte[420]);
    }

    private static void produce(PartitionFixture replica, int batches) {
        for (int i = 0; i < batches; i++) {
            replica.produce(Acks.ALL, batch(replica.clock.wallMs()).build()).get();
        }
    }

    private byte[] localBytes() {
        var bytes = new ByteArrayOutputStream();
        for (SegmentExtent segment : leader.log().view().extents()) {
            try (LogSlice slice = leader.log().view().read(segment.baseOffset(), 1 << 20, Long.MAX_VALUE)) {
                bytes.writeBytes(slice.copy().array());
            }
        }
        return bytes.toByteArray();
    }

    private byte[] remoteBytes() {
        var bytes = new ByteArrayOutputStream();
        manifest.objects.forEach(object -> bytes.write(content(object), 0, object.getSizeBytes()));
        return bytes.toByteArray();
    }

    private byte[] content(RemoteObject object) {
        return remote.store.objects.get(ObjectKeys.of("cluster", leader.partition.id(), object));
    }

    private RemoteFooter footer(RemoteObject object) {
        byte[] bytes = content(object);
        return RemoteObjectFormat.decodeFooter(
                Arrays.copyOfRange(bytes, bytes.length - object.getFooterBytes(), bytes.length), "object");
    }
}
