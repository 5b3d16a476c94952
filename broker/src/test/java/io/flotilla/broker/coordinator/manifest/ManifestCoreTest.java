package io.flotilla.broker.coordinator.manifest;

import static io.flotilla.broker.coordinator.manifest.ManifestFixture.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.flotilla.broker.coordinator.manifest.core.Deletion;
import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.PageTask;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A shard with room for 20 objects, of one offset each. A page is due above two objects, and holds up to four. */
class ManifestCoreTest {
    private final ManifestFixture fixture = new ManifestFixture();
    private final List<RemoteObject> objects = new ArrayList<>();
    private ManifestCore core = new ManifestCore(20 * 400);
    private ManifestId id = fixture.id;
    private long nonce;

    ManifestCoreTest() {
        core.onMetadata(
                fixture.broker.atFeatureLevel(FeatureRange.MANIFEST_PAGES).image());
        open(0);
    }

    @Test
    void anObjectWithoutOffsetsIsRefused() {
        assertThatThrownBy(() -> send(ManifestRequest.newBuilder().setCommit(fixture.upload(0, 0))))
                .hasMessageContaining("OFFSET_OUT_OF_RANGE");
    }

    @ParameterizedTest
    @CsvSource({"15, 0, 8388607, false", "16, 0, 8388607, true", "16, 4, 8388607, true", "16, 0, 8388608, false"})
    void sixteenObjectsBelowEightMebibytesAreManySmallOnes(int count, int removed, int sizeBytes, boolean many) {
        commit(count, sizeBytes);

        assertThat(trim(removed).getSummary().getFullObjectsOnly()).isEqualTo(many);
        assertThat(core.usage().memoryPercent()).isEqualTo(100 * count / 20);
    }

    @Test
    void anObjectThatACheckpointKeepsDelaysNoneOfAnotherPartition() {
        for (int partition : List.of(1, 0)) {
            open(partition);
            retain(1, 2 - partition);
            commit(1, 100);
            trim(1);
        }

        retain(2, 2);

        assertThat(core.deletable(9))
                .extracting(deletion -> deletion.entry().id().getPartition())
                .containsExactly(1);
    }

    @Test
    void anObjectOfAnInheritedGenerationIsNoOrphanUntilTheAdoption() {
        RemoteObject unnamed = fixture.upload(0, 1);
        fixture.setGenerations("1-b", List.of(FIRST), List.of());
        core.onMetadata(fixture.broker.image());
        assertThat(core.mayBeOrphan(fixture.partition, unnamed)).isFalse();

        fixture.setGenerations("1-b", List.of(), List.of(FIRST));
        core.onMetadata(fixture.broker.image());
        assertThat(core.mayBeOrphan(fixture.partition, unnamed)).isTrue();
    }

    @Test
    void aManifestWithoutPageTasksTakesNoTurn() {
        commit(2, 100);
        assertThat(core.hasPageTasks(2)).isFalse();
        open(1);
        commit(3, 100);

        assertThat(core.hasPageTasks(2)).isTrue();
        assertThat(core.planPages(2, 4, 1, () -> ++nonce)).hasSize(1);
    }

    @Test
    void aNewPlanCancelsTheEarlierWrite() {
        commit(5, 100);
        var cancelled = (PageTask.Write) plan();
        var current = (PageTask.Write) plan();

        assertThat(core.needsPage(fixture.partition, cancelled.nonce())).isFalse();
        assertThat(addPage(cancelled)).isFalse();
        assertThat(addPage(current)).isTrue();
        assertThat(core.hasPageTasks(2)).isFalse();
    }

    @Test
    void aPageReplacesItsObjectsWithItsFirstRecordAndTheOthersAreTombstones() {
        commit(5, 100);
        List<CoordinatorRecord> log = new ArrayList<>(core.takeRecords());
        addPage((PageTask.Write) plan());
        List<CoordinatorRecord> change = core.takeRecords();
        ManifestResponse whole = find(2);

        log.add(change.getFirst());
        load(log);

        assertThat(find(2)).isEqualTo(whole);
        assertThat(whole.getSummary().getObjects()).isEqualTo(5);
        assertThat(change).map(record -> record.value() == null).containsExactly(false, true, true, true);
    }

    @Test
    void aLoadCompletesASplitOfWhichOnlyTheLivePartWasWritten() {
        commit(6, 100);
        addPage((PageTask.Write) plan());
        assertThat(trim(1).getRange().getNextOffset()).as("the range to split").isEqualTo(4);
        split();
        ManifestResponse whole = find(0);
        List<CoordinatorRecord> log = core.takeRecords();

        load(log.subList(0, log.size() - 1));

        assertThat(find(0)).isEqualTo(whole);
        assertThat(core.deletable(9))
                .map(deletion -> deletion.entry().range())
                .extracting(PageRange::getBaseOffset, PageRange::getNextOffset)
                .containsExactly(tuple(0L, 1L));
    }

    @Test
    void aPageIsNeededUntilItsLastObjectIsDeleted() {
        commit(9, 100);
        addPage((PageTask.Write) plan());
        addPage((PageTask.Write) plan());
        trim(5);
        split();
        assertThat(neededPages()).containsExactly(1L, 2L);

        assertThat(deleteRemoved()).containsExactly(1L, 2L);
        assertThat(neededPages()).containsExactly(2L);

        trim(8);
        assertThat(deleteRemoved()).containsExactly(2L);
        assertThat(neededPages()).isEmpty();
    }

    /** Later requests go to this partition. */
    private void open(int partition) {
        id = id.toBuilder().setPartition(partition).build();
        objects.clear();
        send(ManifestRequest.newBuilder().setOpen(true));
    }

    private void commit(int count, int sizeBytes) {
        for (int offset = 0; offset < count; offset++) {
            objects.add(fixture.upload(offset, offset + 1).toBuilder()
                    .setSizeBytes(sizeBytes)
                    .build());
            send(ManifestRequest.newBuilder().setCommit(objects.getLast()));
        }
    }

    private ManifestResponse trim(long startOffset) {
        return send(
                ManifestRequest.newBuilder().setTrim(TrimManifest.newBuilder().setStartOffset(startOffset)));
    }

    private ManifestResponse find(long offset) {
        return send(
                ManifestRequest.newBuilder().setFind(FindObjects.newBuilder().setOffset(offset)));
    }

    private ManifestResponse send(ManifestRequest.Builder request) {
        return core.handle(request.setId(id).setLeaderEpoch(1).build());
    }

    private void retain(long oldest, long newest) {
        core.retain(RetainedCheckpoints.newBuilder()
                .setOldest(oldest)
                .setNewest(newest)
                .build());
    }

    /** The only task of a new round. */
    private PageTask plan() {
        core.planPages(2, 4, 0, () -> 0);
        List<PageTask> tasks = core.planPages(2, 4, 1, () -> ++nonce);
        assertThat(tasks).hasSize(1);
        return tasks.getFirst();
    }

    private boolean addPage(PageTask.Write write) {
        var page = ManifestPage.newBuilder().setGeneration(FIRST).setNonce(write.nonce());
        return core.addPage(write, page.build(), write.objects());
    }

    private void split() {
        var first = ((PageTask.Split) plan()).first();
        core.split(first, objects.subList((int) first.range().getBaseOffset(), (int)
                first.range().getNextOffset()));
    }

    /** Returns the page of each deleted range. */
    private List<Long> deleteRemoved() {
        assertThat(core.hasRemoved()).isTrue();
        List<Deletion> deletions = core.deletable(9);
        deletions.forEach(deletion -> core.forget(deletion.skipped()));
        assertThat(core.hasRemoved()).isFalse();
        return deletions.stream()
                .map(deletion -> deletion.entry().range().getPage().getNonce())
                .toList();
    }

    private List<Long> neededPages() {
        return LongStream.rangeClosed(1, nonce)
                .filter(page -> core.needsPage(fixture.partition, page))
                .boxed()
                .toList();
    }

    private void load(List<CoordinatorRecord> log) {
        core = new ManifestCore(Long.MAX_VALUE);
        log.forEach(core::replay);
        core.onLoaded();
        core.onMetadata(fixture.broker.image());
    }
}
