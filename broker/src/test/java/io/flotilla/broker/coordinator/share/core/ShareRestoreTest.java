package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.GROUP;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.PARTITION;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.TOPIC;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import io.flotilla.proto.internal.v1.SavedGroupState;
import io.flotilla.proto.internal.v1.SavedSharePartition;
import io.flotilla.proto.internal.v1.SharePage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores a share partition whose offsets 1 and 1,025 are unfinished. */
class ShareRestoreTest {
    private static final TopicRestore RESTORE = TopicRestore.begun("checkpoint", TOPIC);

    private final ShareFixture target = new ShareFixture();
    private final LoadedShareState saved;

    ShareRestoreTest() {
        var source = new ShareFixture();
        source.scan(List.of(source.record(1, 0, 0), source.record(1_025, 0, 0)));
        source.commit();
        saved = source.load(GROUP, 0, 9, 0).value();
        target.append(target.groups.delete(GROUP));
        target.image = ShareFixture.image(2);
        target.alterTopic(topic -> topic.withRestore(RESTORE));
    }

    @Test
    void pagesOfSeveralRequestsAddUpAndNothingUsesThemUntilTheRestoreIsComplete() {
        var redriven = ShareGroups.position(new PartitionId(TOPIC, 1), 7);
        assertThat(restore(saved.getPages(0))).isEmpty();
        assertThat(target.load(GROUP, 0, 1, 0).error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(target.groups.reset(GROUP, Map.of(PARTITION, 0L)).error().code())
                .isEqualTo(ErrorCode.POLICY_VIOLATION);
        var read = ReadFinishedOffsets.newBuilder()
                .setFrom(ShareGroups.position(PARTITION, 0))
                .build();
        assertThat(target.groups.readFinished(GROUP, read).value().getEndOffset())
                .isZero();
        assertThat(target.groups
                        .exportState(GROUP, ExportShareState.getDefaultInstance())
                        .value()
                        .getSlicesList())
                .isEmpty();

        assertThat(restore(saved.getPages(1))).isEmpty();
        target.append(target.groups.restore(
                GROUP, TOPIC, SavedGroupState.newBuilder().setRedriven(redriven).build()));
        target.alterTopic(topic -> topic.withRestore(RESTORE.completed(List.of())));
        target.failOver();

        assertThat(offsets(target.acquire(9))).containsExactly(1L, 1_025L);
        assertThat(target.groups.redrivePositions(GROUP)).containsExactly(redriven);
        assertThat(restore(saved.getPages(0))).as("too late").contains(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void restoreNeedsQuotaAndAGroupIdThatIsFree() {
        assertThat(target.groups
                        .restore("consumers", TOPIC, SavedGroupState.getDefaultInstance())
                        .error()
                        .code())
                .isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
        restore(saved.getPages(0));
        target.quota
                .offsetBytes()
                .add(QuotaUsage.NO_OWNER, target.quota.offsetBytes().limit());

        assertThat(restore(saved.getPages(1))).contains(ErrorCode.POLICY_VIOLATION);
    }

    @ParameterizedTest
    @CsvSource({
        "number: 1 runs { first_offset: 1024 count: 1024 state: 1 }, true",
        "number: 1 runs { first_offset: 1024 count: 1025 state: 1 }, false",
        "number: 1 runs { first_offset: 1023 count: 1 state: 1 }, false",
        "number: -1, false",
        "number: 18014398509481984, false",
        "runs { count: 0 state: 1 }, false",
        "runs { count: 1 }, false",
        "runs { count: 1 state: 99 }, false",
        "runs { count: 2 state: 1 } runs { first_offset: 1 count: 1 state: 3 }, false",
        "runs { count: 1 state: 1 } parked { indexes: 'a' }, false",
        "runs { count: 1 state: 1 } parked { indexes: 'b' }, true",
        "parked { unordered: true }, false",
        "parked { indexes: 'a' packed: '\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0\\0' }, false",
        "runs { count: 1 state: 1 cause: 99 }, false",
        "runs { count: 1 state: 1 key_hashes: 7 }, true",
        "runs { count: 2 state: 1 key_hashes: 7 }, false",
        "parked { indexes: 'a' packed: '\\0\\0\\0\\0\\0\\0\\0\\0' }, true",
        "parked { indexes: 'a' key_hashes: 7 }, false",
        "parked { indexes: 'b' packed: '\\0\\0\\0\\0\\0\\0\\0\\0' }, false"
    })
    void malformedPageIsRejected(String page, boolean wellFormed) throws Exception {
        assertThat(restore(TextFormat.parse(page, SharePage.class)))
                .isEqualTo(wellFormed ? Optional.empty() : Optional.of(ErrorCode.INVALID_REQUEST));
    }

    @Test
    void negativeNextOffsetIsRejected() {
        var share = SavedSharePartition.newBuilder();
        share.getHeadBuilder().getProgressBuilder().setNextOffset(-1);
        assertThat(restore(share)).contains(ErrorCode.INVALID_REQUEST);
        assertThat(target.groups.contains(GROUP)).isFalse();

        share.getHeadBuilder().getProgressBuilder().setNextOffset(0);
        assertThat(restore(share)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"-1, INVALID_REQUEST", "0, "})
    void negativeRedrivePositionIsRejected(long offset, @Nullable ErrorCode expected) {
        var state = SavedGroupState.newBuilder().setRedriven(ShareGroups.position(PARTITION, offset));

        FlotillaError error = target.append(target.groups.restore(GROUP, TOPIC, state.build()))
                .error();

        assertThat(error == null ? null : error.code()).isEqualTo(expected);
        assertThat(target.groups.contains(GROUP)).isEqualTo(expected == null);
    }

    private Optional<ErrorCode> restore(SharePage page) {
        return restore(SavedSharePartition.newBuilder().setHead(saved.getHead()).addPages(page));
    }

    private Optional<ErrorCode> restore(SavedSharePartition.Builder share) {
        var decision = target.groups.restore(
                GROUP, TOPIC, SavedGroupState.newBuilder().setShare(share).build());
        return Optional.ofNullable(target.append(decision).error()).map(FlotillaError::code);
    }
}
