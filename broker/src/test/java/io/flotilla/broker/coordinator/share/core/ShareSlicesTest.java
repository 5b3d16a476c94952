package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.GROUP;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ImportShareState;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.ShareHead;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePMap;

class ShareSlicesTest {
    private static final MetadataImage PROMOTED =
            ShareFixture.image(1).withFeatureLevel(FeatureRange.MIRRORED_SHARE_STATE);
    private static final MetadataImage MIRRORED = PROMOTED.withTopics(TopicsImage.EMPTY.with(PROMOTED.topics()
            .withId(ShareFixture.TOPIC)
            .orElseThrow()
            .withMirror(
                    Optional.of(new TopicMirror("old", Optional.empty(), TreePMap.empty(), OptionalLong.empty())))));

    private final ShareFixture source = new ShareFixture();
    private final List<CoordinatorRecord> log = new ArrayList<>();
    private final GroupQuota quota = GroupQuota.of(10, 0, 64 << 20);
    private final ShareGroups standby = replay(log, quota);

    @Test
    void manyDelayedJobsTakeSeveralSlicesAndAChangeRewritesOnePage() {
        source.scanUnordered(2);
        delay(100);
        assertThat(copy(Long.MAX_VALUE)).isGreaterThan(2);
        assertThat(summary(standby).waiting()).isEqualTo(100_000);
        log.clear();

        finishFirst();
        int heads = copy(Long.MAX_VALUE);

        assertThat(log).hasSize(heads + 1);
        assertThat(summary(standby).unfinished()).isEqualTo(100_001);
    }

    @Test
    @Tag("system")
    void interruptedCopyFinishesNoJob() {
        delay(60);
        assertThat(copy(Long.MAX_VALUE)).isGreaterThan(1);
        assertNoPrefixOfATruncationFinishesAJob();
    }

    @Test
    void interruptedCopyOfOneSliceFinishesNoJob() {
        delay(3);
        copy(Long.MAX_VALUE);
        assertNoPrefixOfATruncationFinishesAJob();
    }

    private void assertNoPrefixOfATruncationFinishesAJob() {
        source.partition.progress().truncateTo(10);
        source.commit();
        copy(Long.MAX_VALUE);

        for (int written = 3; written <= log.size(); written++) {
            SharePartitionSummary state = summary(replay(log.subList(0, written), GroupQuota.unlimited()));
            assertThat(state.nextOffset()).as("after %d records", written).isEqualTo(state.unfinished());
        }
    }

    @Test
    void nothingIsFinishedBeyondTheEndOfTheCopy() {
        delay(60);
        copy(1_500);
        assertThat(summary(standby).nextOffset()).isEqualTo(1_500);
        assertThat(summary(standby).unfinished()).isEqualTo(1_500);

        copy(60_000);
        assertThat(summary(standby).unfinished()).isEqualTo(60_000);
    }

    @Test
    void resetInTheSourceIsFollowed() {
        delay(3);
        copy(3_000);

        source.groups.reset(GROUP, Map.of(PARTITION, 7L));
        copy(3_000);

        assertThat(summary(standby).startOffset()).isEqualTo(7);
        assertThat(summary(standby).nextOffset()).isEqualTo(7);
    }

    @Test
    void latePassDoesNotUndoALaterOne() {
        source.scanUnordered(2);
        source.commit();
        copy(2);
        ImportShareState late = request(0, 2);
        finishFirst();
        copy(2);

        assertFenced(late);
    }

    /** The number fences late passes, and tells a mirror of this mirror that the state has changed. */
    @Test
    void eachImportIsTheNextWriteOfTheCopyEvenIfNothingElseChanges() {
        copy(0);
        ImportShareState late = request(0, 0);
        assertThat(late.getPrevious().getWriteNumber()).isOne();

        copy(0);

        assertThat(request(0, 0).getPrevious().getWriteNumber()).isEqualTo(2);
        assertFenced(late);
    }

    @Test
    void passAfterThePromotionIsRejectedEvenWithStaleMetadata() {
        copy(0);
        var load = LoadShareState.newBuilder()
                .setPartition(ShareGroups.message(PARTITION))
                .setLeaderEpoch(2)
                .build();
        assertThat(standby.load(GROUP, load).error()).isNotNull();

        standby.topicsChanged(PROMOTED);
        assertFenced(request(0, 0));

        assertThat(standby.load(GROUP, load).error()).isNull();
        standby.topicsChanged(MIRRORED);
        assertFenced(request(0, 0));
    }

    @Test
    void malformedPageIsRejected() {
        ImportShareState.Builder request = request(0, 0).toBuilder();
        request.getSliceBuilder().addPagesBuilder().getParkedBuilder().setPacked(ByteString.copyFromUtf8("x"));

        assertThat(standby.importState(GROUP, request.build()).error().code()).isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    /** The source has scanned up to offset 3,000, and the standby has copied up to 2,048. */
    @ParameterizedTest
    @CsvSource({
        "from { offset: 2048 } pages { number: 2 },",
        "from { offset: 3072 }, FENCED_STATE_EPOCH",
        "from { offset: 1024 } head { base_epoch: 9 }, FENCED_STATE_EPOCH",
        "from { offset: 1 }, INVALID_REQUEST",
        "end_offset: 0, INVALID_REQUEST",
        "end_offset: 1025, INVALID_REQUEST",
        "head { progress { next_offset: -1 } }, INVALID_REQUEST",
        "from { offset: 1024 } pages { number: 0 }, INVALID_REQUEST",
        "end_offset: 1024 pages { number: 1 }, INVALID_REQUEST"
    })
    void sliceMustContinueTheCopyAndHoldOnlyItsOwnPages(String change, ErrorCode error) throws Exception {
        delay(3);
        copy(2_048);
        ImportShareState.Builder request = request(0, 3_000).toBuilder();
        TextFormat.merge(change, request.getSliceBuilder().clearPages());

        assertThat(importError(request)).isEqualTo(error);
    }

    @Test
    void copyNeedsItsFeatureLevelAndQuotaOnlyToGrow() {
        delay(1);
        copy(2_000);
        quota.offsetBytes().add(QuotaUsage.NO_OWNER, quota.offsetBytes().limit());
        copy(2_000);
        delay(1);

        assertThat(importError(request(0, 2_000).toBuilder())).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(standby.importState("", request(0, 0)).error().code()).isEqualTo(ErrorCode.INVALID_GROUP_ID);
        standby.topicsChanged(MIRRORED.withFeatureLevel(FeatureRange.MIRRORED_SHARE_STATE - 1));
        assertThat(standby.importState(GROUP, request(0, 0)).error().message()).contains("feature level");
    }

    @Test
    void negativeRedrivePositionIsRejected() {
        var request = ImportShareState.newBuilder();

        assertThat(importError(request.setRedriven(ShareGroups.position(PARTITION, -1))))
                .isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(standby.contains(GROUP)).isFalse();
        assertThat(importError(request.setRedriven(ShareGroups.position(PARTITION, 0))))
                .isNull();
    }

    @Test
    void redrivePositionsAndDeletionsAreFollowed() {
        copy(0);
        var redriven = ShareGroups.position(PARTITION, 5);
        ImportShareState.Builder deletion = request(0, 0).toBuilder();
        deletion.getSliceBuilder().clearHead();

        assertThat(importError(ImportShareState.newBuilder().setRedriven(redriven)))
                .isNull();
        assertThat(importError(deletion)).isNull();

        var state = standby.exportState(GROUP, ExportShareState.getDefaultInstance())
                .value();
        assertThat(state.getRedrivenList()).containsExactly(redriven);
        assertThat(state.getSlicesList()).isEmpty();
    }

    @Test
    void promotedCopyKeepsTheDeadlineOfALockButNotItsReceipt() {
        source.scanUnordered(1);
        Acquisition lock = source.acquire(1);
        source.commit();
        copy(1);
        standby.topicsChanged(PROMOTED);

        source.groups = standby;
        source.partition = new SharePartition(source.load(GROUP, 0, 2, 0).value(), source.config, source.now());

        assertThat(source.ack(lock, 0, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(source.nextDeliveryAfter(30_000).deliveryCount()).isEqualTo(2);
    }

    @Test
    void jobsOfAPageThatTheSourceHasFinishedAreFinished() {
        delay(3);
        copy(1_024);

        source.progress().purge(1_024, 1);
        source.commit();
        copy(3_000);

        assertThat(summary(standby).startOffset()).isEqualTo(1_024);
    }

    private ErrorCode importError(ImportShareState.Builder request) {
        FlotillaError error = standby.importState(GROUP, request.build()).error();
        return error == null ? null : error.code();
    }

    private void assertFenced(ImportShareState request) {
        assertThat(standby.importState(GROUP, request).error().code()).isEqualTo(ErrorCode.FENCED_STATE_EPOCH);
    }

    /** Each job has a key of its own, and most are parked. */
    private void delay(int thousands) {
        for (int i = 0; i < thousands; i++) {
            long base = source.partition.progress().nextOffset();
            source.partition.limitMemory(1 << 20, 1 << 30, source.now());
            source.partition.onScanned(
                    LongStream.range(base, base + 1_000)
                            .mapToObj(offset -> new ScannedRecord(
                                    offset,
                                    base,
                                    source.nowMs,
                                    2 * source.nowMs,
                                    (offset + 1) * 0x9E3779B97F4A7C15L,
                                    100))
                            .toList(),
                    base + 1_000,
                    1,
                    source.now());
        }
        source.commit();
    }

    private void finishFirst() {
        assertThat(source.ack(source.acquire(1), 0, LockAction.ACCEPT)).isEmpty();
        source.commit();
    }

    /** Returns the number of slices. */
    private int copy(long end) {
        long from = 0;
        for (int slices = 1; ; slices++) {
            ImportShareState request = request(from, end);
            ShareDecision<ShareHead> decision = standby.importState(GROUP, request);
            assertThat(decision.error()).isNull();
            log.addAll(decision.records());
            if (!decision.value().getOrigin().getPartial()) {
                return slices;
            }
            from = request.getSlice().getEndOffset();
        }
    }

    private ImportShareState request(long from, long end) {
        var request = ImportShareState.newBuilder().setEndOffset(end).setLeaderEpoch(1);
        standby.exportState(GROUP, ExportShareState.getDefaultInstance())
                .value()
                .getSlicesList()
                .forEach(here -> request.setPrevious(here.getHead()));
        var read = ExportShareState.newBuilder().setFrom(ShareGroups.position(PARTITION, from));
        return request.setSlice(
                        source.groups.exportState(GROUP, read.build()).value().getSlices(0))
                .build();
    }

    private SharePartitionSummary summary(ShareGroups groups) {
        return groups.describe(GROUP, source.now()).value().partitions().get(0);
    }

    private static ShareGroups replay(List<CoordinatorRecord> records, GroupQuota quota) {
        var groups = new ShareGroups(quota, group -> false);
        records.forEach(groups::replay);
        groups.loaded(MIRRORED);
        return groups;
    }
}
