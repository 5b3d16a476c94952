package io.flotilla.mirror.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.internal.v1.MirrorProgressResponse;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.ShareOrigin;
import io.flotilla.proto.internal.v1.ShareProgress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePMap;

/** The queue's copy ends at offset 10, in leader epoch 1. */
class ShareGroupComparisonTest {
    private static final PartitionName JOBS = new PartitionName("jobs", 0);
    private static final TopicImage QUEUE = topic("jobs", 1);
    private static final ShareHead ORIGINAL = ShareHead.newBuilder()
            .setStateEpoch(3)
            .setWriteNumber(4)
            .setProgress(ShareProgress.newBuilder().setNextOffset(12))
            .build();

    private final Findings findings = new Findings();
    private final ShareGroupComparison comparison = new ShareGroupComparison(groups(QUEUE), findings);

    @ParameterizedTest
    @CsvSource({
        "4, 10, 1, false, 0",
        "3, 10, 1, false, 1",
        "4, 9, 1, false, 1",
        "4, 10, 0, false, 1",
        "4, 10, 1, true, 1"
    })
    void stateIsCopiedOnlyIfItIsOutdated(long writeNumber, long next, int leaderEpoch, boolean partial, int changes) {
        var copy = ShareHead.newBuilder()
                .setLeaderEpoch(leaderEpoch)
                .setProgress(ShareProgress.newBuilder().setNextOffset(next))
                .setOrigin(ShareOrigin.newBuilder()
                        .setStateEpoch(3)
                        .setWriteNumber(writeNumber)
                        .setPartial(partial));

        assertThat(compare(state(QUEUE.id(), copy.build()))).hasSize(changes);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, 0", "1, 0, 1", "0, 9, 1"})
    void promotedQueueDiffersAfterAClientWriteOrAResetButNotAfterASweep(
            long clientWrites, long baseEpoch, int differences) {
        TopicMirror mirrored = QUEUE.mirror().orElseThrow();
        var promoted = QUEUE.withMirror(
                Optional.of(new TopicMirror("old", mirrored.sourceId(), TreePMap.empty(), OptionalLong.of(10))));
        var copy = ShareHead.newBuilder().setOrigin(ShareOrigin.newBuilder().addBaseEpochs(0));
        ShareHead.Builder original = ORIGINAL.toBuilder().setBaseEpoch(baseEpoch);
        original.getProgressBuilder().setClientWrites(clientWrites);

        new ShareGroupComparison(groups(promoted), findings)
                .compareStates(
                        "jobs",
                        state(QUEUE.id(), copy.build()),
                        state(mirrored.sourceId().orElseThrow(), original.build()));

        assertThat(findings.differences()).hasSize(differences);
    }

    @Test
    void stateWaitsForTheTopicToWhichJobsHaveMoved() {
        var change = compare(ExportedShareState.getDefaultInstance()).get(0);
        ShareHead.Builder failed = ORIGINAL.toBuilder();
        failed.getProgressBuilder().setDeadLettered(1);

        assertThat(comparison.movedTo("jobs", "jobs.dlq", change, ORIGINAL)).isEmpty();
        assertThat(comparison.movedTo("jobs", "jobs.dlq", change, failed.build()))
                .containsExactly(new PartitionName("jobs.dlq", 0));
        assertThat(comparison.movedTo("jobs.dlq", "", change, ORIGINAL)).containsExactly(JOBS);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 10, , 10, 0",
        "0, 4, 0, 10, 0",
        "0, 4, 6, 4, 0",
        "0, 4, 5, 4, 1",
        "0, 4, , 4, 1",
        "7, 4, 6, 7, 1",
        "7, 4, 3, 7, 0"
    })
    void startOffsetDiffersIfJobsMayBeRepeatedOrSkipped(
            long here, long start, Long unfinished, long expected, int differences) {
        var changes = comparison.compareStarts(
                "jobs",
                Map.of(JOBS, here),
                Map.of(JOBS, new Source.ShareStart(start, Optional.ofNullable(unfinished))));

        assertThat(changes.isEmpty() ? here : changes.get(0).getOffset()).isEqualTo(expected);
        assertThat(findings.differences())
                .hasSize(differences)
                .allMatch(each -> each.getDifference().equals("jobs:jobs"));
    }

    @Test
    void startOffsetThatTheSourceLacksDiffersUntilItIsDeleted() {
        comparison.compareStarts("workers", Map.of(new PartitionName("local", 0), 7L), Map.of());
        assertThat(findings.differences()).isEmpty();

        comparison.compareStarts("workers", Map.of(JOBS, 7L), Map.of());

        assertThat(findings.differences()).singleElement().satisfies(each -> {
            assertThat(each.getDifference()).isEqualTo("jobs:workers");
            assertThat(each.toString()).contains("--group workers --topic jobs --delete-offsets");
        });
    }

    private List<ShareGroupComparison.Change> compare(ExportedShareState here) {
        return comparison.compareStates(
                "jobs",
                here,
                state(QUEUE.mirror().flatMap(TopicMirror::sourceId).orElseThrow(), ORIGINAL));
    }

    private static ExportedShareState state(TopicId topic, ShareHead head) {
        var state = ExportedShareState.newBuilder();
        state.addSlicesBuilder().setHead(head).getFromBuilder().setTopicId(Ids.bytes(topic));
        return state.build();
    }

    private static GroupComparison groups(TopicImage queue) {
        var response = MirrorProgressResponse.newBuilder();
        response.addTopicsBuilder().setName("jobs").addPartitionsBuilder().setEndOffset(10);
        var topics = Map.of("jobs", queue, "jobs.dlq", topic("jobs.dlq", 2));
        var mirror = new Mirror("old", "source", Mirror.Settings.DEFAULT, false);
        return new GroupComparison(
                new Progress(mirror, topics, Map.of(1, response.build())), topics.keySet(), Map.of());
    }

    private static TopicImage topic(String name, int id) {
        var sourceId = Optional.of(new TopicId(new UUID(2, id)));
        return TopicImage.empty(name, new TopicId(new UUID(1, id)))
                .withPartition(0, new PartitionState(List.of(), List.of(), List.of(), 1, 1, 1, -1, PartitionPlan.NONE))
                .withMirror(Optional.of(new TopicMirror("old", sourceId, TreePMap.empty(), OptionalLong.empty())));
    }
}
