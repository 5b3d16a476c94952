package io.flotilla.broker.coordinator.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.manifest.core.Deletion;
import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.PageTask;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard that loads what a crash or the cleaner has left of a history of commits, pages, trims and deletions. */
@Tag("system")
class ManifestReplayTest {
    private final ManifestFixture fixture = new ManifestFixture();
    private final ManifestCore leader = new ManifestCore(Long.MAX_VALUE);
    private final List<CoordinatorRecord> log = new ArrayList<>();
    private final List<RemoteObject> committed = new ArrayList<>();
    private long start;
    private long nonce;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void everyPrefixOfTheLogServesEachObjectOnce(long seed) {
        runHistory(new Random(seed));

        for (int records = 0; records <= log.size(); records++) {
            assertServesEachObjectOnce(load(log.subList(0, records)));
        }
    }

    /** The replica has the log up to some record, and then only what compaction has left of the rest. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aReplicaThatHasMissedTombstonesServesTheSameObjectsAndDeletesNoneOfThem(long seed) {
        runHistory(new Random(seed));

        for (int records = 0; records <= log.size(); records++) {
            Map<ByteString, CoordinatorRecord> compacted = new LinkedHashMap<>();
            for (CoordinatorRecord record : log.subList(records, log.size())) {
                compacted.remove(ByteString.copyFrom(record.key()));
                if (record.value() != null) {
                    compacted.put(ByteString.copyFrom(record.key()), record);
                }
            }
            ManifestCore replica = load(Stream.concat(log.subList(0, records).stream(), compacted.values().stream())
                    .toList());

            assertThat(find(replica, 0)).isEqualTo(find(leader, 0));
            assertServesEachObjectOnce(replica);
            replica.deletable(Integer.MAX_VALUE).forEach(deletion -> replica.forget(deletion.skipped()));
            assertThat(committed).allMatch(object -> !names(leader, object) || names(replica, object));
        }
    }

    private void runHistory(Random random) {
        leader.onMetadata(
                fixture.broker.atFeatureLevel(FeatureRange.MANIFEST_PAGES).image());
        send(leader, ManifestRequest.newBuilder().setOpen(true));
        for (int step = 0; step < 200; step++) {
            switch (random.nextInt(8)) {
                case 0 -> {
                    start = Math.min(start + random.nextInt(4), committed.size());
                    var trim = TrimManifest.newBuilder().setStartOffset(start);
                    send(leader, ManifestRequest.newBuilder().setTrim(trim));
                }
                case 1, 2 -> leader.planPages(1, 8, 9, () -> ++nonce).forEach(this::perform);
                case 3 ->
                    leader.retain(RetainedCheckpoints.newBuilder()
                            .setOldest(step / 20)
                            .setNewest(step / 20 + 2)
                            .build());
                case 4 -> leader.deletable(9).stream().map(Deletion::skipped).forEach(leader::forget);
                default -> {
                    committed.add(fixture.upload(committed.size(), committed.size() + 1));
                    send(leader, ManifestRequest.newBuilder().setCommit(committed.get(committed.size() - 1)));
                }
            }
        }
        leader.deletable(99).stream().map(Deletion::skipped).forEach(leader::forget);
        log.addAll(leader.takeRecords());
    }

    private void perform(PageTask task) {
        if (task instanceof PageTask.Write write) {
            List<RemoteObject> objects = new ArrayList<>();
            write.last()
                    .ifPresent(last -> objects.addAll(
                            fixture.pages.read(last.id(), last.range()).join()));
            objects.addAll(write.objects());
            var page = fixture.pages.write(write.id(), ManifestFixture.FIRST, write.nonce(), objects);
            leader.addPage(write, page.join(), objects);
        } else if (task instanceof PageTask.Split split) {
            leader.split(
                    split.first(),
                    fixture.pages.read(fixture.id, split.first().range()).join());
        }
    }

    private ManifestCore load(List<CoordinatorRecord> records) {
        var shard = new ManifestCore(Long.MAX_VALUE);
        records.forEach(shard::replay);
        shard.onLoaded();
        shard.onMetadata(fixture.broker.image());
        return shard;
    }

    private void assertServesEachObjectOnce(ManifestCore shard) {
        var client = new PagedManifests(
                request -> CompletableFuture.completedFuture(shard.handle(request)),
                new PageCache(fixture.pages, fixture.loop));
        var lookup = client.find(
                fixture.id, FindObjects.newBuilder().setMaxObjects(1_000).build());
        fixture.loop.run();
        ManifestResponse all = lookup.join();
        List<RemoteObject> expected = committed.subList(
                (int) all.getSummary().getStartOffset(), (int) all.getSummary().getEndOffset());

        assertThat(all.getObjectsList().stream().map(RemoteObject::getNonce))
                .isEqualTo(expected.stream().map(RemoteObject::getNonce).toList());
        assertThat(all.getSummary().getObjects()).isLessThanOrEqualTo(expected.size());
    }

    private boolean names(ManifestCore shard, RemoteObject object) {
        return shard.names(fixture.partition, object)
                || !shard.rangesAt(fixture.partition, object.getBaseOffset()).isEmpty();
    }

    private ManifestResponse find(ManifestCore shard, long offset) {
        return send(
                shard,
                ManifestRequest.newBuilder().setFind(FindObjects.newBuilder().setOffset(offset)));
    }

    private ManifestResponse send(ManifestCore shard, ManifestRequest.Builder request) {
        return shard.handle(request.setId(fixture.id).setLeaderEpoch(1).build());
    }
}
