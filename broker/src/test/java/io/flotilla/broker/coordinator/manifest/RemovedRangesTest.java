package io.flotilla.broker.coordinator.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.ManifestEntry;
import io.flotilla.broker.coordinator.manifest.core.PageTask;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One manifest whose objects have one offset each. The first four are in a page. */
class RemovedRangesTest {
    private final ManifestFixture fixture = new ManifestFixture();
    private final ManifestCore core = new ManifestCore(Long.MAX_VALUE);
    private final List<RemoteObject> objects = new ArrayList<>();

    /** Object N is committed at checkpoint N + 1, and has 10 * (N + 1) bytes. */
    RemovedRangesTest() {
        core.onMetadata(
                fixture.broker.atFeatureLevel(FeatureRange.MANIFEST_PAGES).image());
        send(ManifestRequest.newBuilder().setOpen(true));
        for (int offset = 0; offset < 5; offset++) {
            retain(1, offset + 1);
            send(ManifestRequest.newBuilder()
                    .setCommit(fixture.upload(offset, offset + 1).toBuilder()
                            .setSizeBytes(10 * (offset + 1))
                            .setNewestMs(100 + offset)
                            .setMaxTimestampMs(offset == 1 ? 9 : offset)));
        }
        var write = (PageTask.Write) core.planPages(1, 4, 1, () -> 7).getFirst();
        objects.addAll(write.objects());
        core.addPage(
                write,
                ManifestPage.newBuilder()
                        .setGeneration(ManifestFixture.FIRST)
                        .setNonce(7)
                        .build(),
                objects);
    }

    @Test
    void aPageAnswersForItsObjects() {
        assertThat(find(FindObjects.newBuilder()).getSummary())
                .extracting(
                        ManifestSummary::getObjects,
                        ManifestSummary::getSizeBytes,
                        ManifestSummary::getFirstNewestMs,
                        ManifestSummary::getFirstSizeBytes)
                .containsExactly(5, 150L, 100L, 10);
        assertThat(find(FindObjects.newBuilder().setTimestampMs(9)).hasRange()).isTrue();
        assertThat(find(FindObjects.newBuilder().setTimestampMs(10)).hasRange()).isFalse();
        assertThat(send(ManifestRequest.newBuilder()
                                .setTrim(TrimManifest.newBuilder().setStartOffset(1)))
                        .getSummary())
                .extracting(ManifestSummary::getObjects, ManifestSummary::getSizeBytes)
                .containsExactly(2, 50L);
    }

    @Test
    void objectsThatAreRemovedAtOneCheckpointShareAnEntry() {
        trim(1);
        trim(2);
        retain(1, 6);
        trim(3);

        retain(6, 6);
        assertThat(deletable()).containsExactly(List.of(0L, 1L));
        retain(7, 7, 1L);
        assertThat(deletable()).containsExactly(List.of(1L), List.of(2L));
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "1, 2"})
    void objectsThatWereRemovedAtDifferentCheckpointsShareAnEntryOnlyUnderTheSamePin(long pin, int entries) {
        trim(1);
        retain(1, 6);
        trim(2);
        retain(8, 8, pin);
        trim(3);

        retain(8, 9);
        assertThat(deletable()).hasSize(entries).flatMap(offsets -> offsets).containsExactly(0L, 1L);
        assertThat(core.usage().removedObjects()).isEqualTo(3);
    }

    @Test
    void anObjectIsNotMergedWithOneThatALaterPinKeeps() {
        trim(1);
        retain(1, 6);
        trim(2);
        retain(8, 8, 5L, 6L);
        trim(3);

        retain(8, 9, 6L);
        assertThat(deletable()).containsExactly(List.of(0L));
    }

    @Test
    void anObjectIsNotMergedWithOneThatTheOldestCheckpointKeeps() {
        trim(1);
        retain(1, 6);
        trim(2);
        retain(6, 8, 2L);
        trim(3);

        retain(6, 9);
        assertThat(deletable()).containsExactly(List.of(0L));
    }

    @Test
    void aPageIsNeededHoweverManyRangesItIsSplitInto() {
        for (int offset = 1; offset < 4; offset++) {
            retain(1, 5 + offset);
            trim(offset);

            assertThat(core.needsPage(fixture.partition, 7)).isTrue();
        }
    }

    @Test
    void aRangeThatHasChangedSinceThePlanIsNotSplit() {
        var planned = trim(1);

        assertThat(core.split(planned.first(), objects)).isFalse();
        assertThat(core.usage().removedObjects()).isEqualTo(1);
    }

    private PageTask.Split trim(int startOffset) {
        send(ManifestRequest.newBuilder().setTrim(TrimManifest.newBuilder().setStartOffset(startOffset)));
        core.planPages(9, 9, 0, () -> 0);
        var split = (PageTask.Split) core.planPages(9, 9, 1, () -> 0).getFirst();
        assertThat(core.split(split.first(), objectsOf(split.first()))).isTrue();
        return split;
    }

    /** The offsets that each deletion would delete. */
    private List<List<Long>> deletable() {
        return core.deletable(9).stream()
                .map(deletion -> deletion.unpinned(objectsOf(deletion.entry())).stream()
                        .map(RemoteObject::getBaseOffset)
                        .toList())
                .toList();
    }

    private List<RemoteObject> objectsOf(ManifestEntry entry) {
        return objects.subList(
                (int) entry.range().getBaseOffset(), (int) entry.range().getNextOffset());
    }

    private void retain(long oldest, long newest, Long... pinned) {
        core.retain(RetainedCheckpoints.newBuilder()
                .setOldest(oldest)
                .setNewest(newest)
                .addAllPinned(List.of(pinned))
                .build());
    }

    private ManifestResponse find(FindObjects.Builder query) {
        return send(ManifestRequest.newBuilder().setFind(query));
    }

    private ManifestResponse send(ManifestRequest.Builder request) {
        return core.handle(request.setId(fixture.id).setLeaderEpoch(1).build());
    }
}
