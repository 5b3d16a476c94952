package io.flotilla.broker.coordinator.manifest;

import static io.flotilla.broker.coordinator.manifest.ManifestFixture.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A page holds up to four objects, of ten offsets each. */
class ManifestPagesTest {
    private final ManifestFixture shard = new ManifestFixture();
    private final List<String> keys = new ArrayList<>();

    ManifestPagesTest() {
        shard.broker.atFeatureLevel(FeatureRange.MANIFEST_PAGES);
    }

    @Tag("system")
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void everyResponseEqualsThatOfAManifestWithoutPages(long seed) {
        var random = new Random(seed);
        var plain = new ManifestFixture();
        long start = 0;
        long end = 0;
        for (int step = 0; step < 600; step++) {
            switch (random.nextInt(16)) {
                case 0 -> {
                    start = random.nextLong(start, Math.min(start + 60, end + 1));
                    assertThat(shard.trim(start)).isEqualTo(plain.trim(start));
                }
                case 1, 2 -> shard.await(shard.startPageWriter());
                case 3 -> shard.broker.elect(1);
                case 4 ->
                    assertThat(shard.clean())
                            .hasSizeGreaterThanOrEqualTo(plain.clean().size());
                case 5 ->
                    assertThat(shard.open(shard.epoch + 1).toBuilder()
                                    .clearEpochs()
                                    .build())
                            .isEqualTo(plain.open(plain.epoch + 1).toBuilder()
                                    .clearEpochs()
                                    .build());
                case 6, 7, 8, 9 -> {
                    RemoteObject object = shard.upload(end, end += 10).toBuilder()
                            .setMaxTimestampMs(random.nextInt(50))
                            .setNewestMs(random.nextInt(50))
                            .setSizeBytes(random.nextInt(1, 50))
                            .build();
                    plain.store.add(plain.key(object));
                    assertThat(shard.commit(object)).isEqualTo(plain.commit(object));
                }
                default -> {
                    FindObjects query = randomQuery(random, start, end);
                    assertThat(find(shard, query).getObjectsList())
                            .as("%s", query)
                            .isEqualTo(find(plain, query).getObjectsList());
                }
            }
        }
        shard.writePages();
        assertThat(shard.pageKeys()).isNotEmpty();
        assertThat(shard.clean()).isEqualTo(plain.clean());
        assertThat(plain.pageKeys()).isEmpty();
    }

    private static FindObjects randomQuery(Random random, long start, long end) {
        FindObjects.Builder query = FindObjects.newBuilder()
                .setOffset(random.nextLong(Math.max(0, start - 30), end + 5))
                .setMaxObjects(random.nextInt(12))
                .setMaxTimestamp(random.nextInt(3) == 0);
        return (random.nextBoolean() ? query.setTimestampMs(random.nextInt(55)) : query).build();
    }

    @Test
    void nothingIsPagedBeforeTheUpgrade() {
        var old = new ManifestFixture();
        LongStream.range(0, 9).forEach(i -> old.add(i, i + 1));
        old.writePages();
        assertThat(old.pageKeys()).isEmpty();

        old.broker.atFeatureLevel(FeatureRange.MANIFEST_PAGES);
        old.writePages();

        assertThat(old.pageKeys()).hasSize(2);
    }

    @Tag("system")
    @Test
    void aShardHoldsManyTimesTheObjectsThatWouldFillIt() {
        shard.pageLimits = RemoteSettings.Pages.DEFAULT;
        while (keys.size() < 5 * ManifestFixture.OBJECTS_MAX) {
            addPaged(250);
            shard.await(shard.cleaner.deleteRemoved());
        }

        assertThat(shard.clean()).isEqualTo(keys);
        assertThat(shard.pageKeys()).hasSize(10);
        assertThat(shard.usage().memoryPercent()).isEqualTo(1);
    }

    @Test
    void aLeaderLearnsTheEpochsAndRepeatsItsLastCommitWithoutTheStore() {
        addPaged(3);
        shard.open(2);
        addPaged(5);
        RemoteObject last = shard.upload(80, 90);
        ManifestSummary once = shard.commit(last);
        shard.writePages();
        shard.store.refuses = key -> true;

        assertThat(shard.commit(last)).isEqualTo(once);
        assertThat(shard.open(3).getEpochsList())
                .extracting(EpochStart::getStartOffset)
                .containsExactly(0L, 30L);
    }

    @Test
    void aTrimInsideAPageDeletesItsObjectsAfterTheCheckpointsAndThePageAfterItsLastObject() {
        addPaged(5);
        shard.retain(1, 1);
        shard.trim(25);
        shard.writePages();
        assertThat(shard.clean()).isEqualTo(keys);

        shard.retain(2, 2);
        shard.await(shard.cleaner.deleteRemoved());
        assertThat(shard.clean()).isEqualTo(keys.subList(2, 5));

        shard.trim(40);
        shard.clean();
        assertThat(shard.pageKeys()).hasSize(1);

        shard.retain(3, 3);
        assertThat(shard.clean()).containsExactly(keys.get(4));
        assertThat(shard.pageKeys()).isEmpty();
        assertThat(shard.cleaner.sweptObjects()).isZero();
    }

    @Test
    void aReplacedPageStaysForTheCheckpointsThatReadIt() {
        shard.retain(1, 1);
        addPaged(3);
        String shorter = shard.pageKeys().get(0);
        shard.retain(1, 2);
        addPaged(2);
        shard.retain(9, 9, 1L);
        shard.clean();
        assertThat(shard.pageKeys()).hasSize(2).contains(shorter);

        shard.retain(9, 9);
        shard.clean();

        assertThat(shard.pageKeys()).hasSize(1).doesNotContain(shorter);
    }

    @Test
    void aPinKeepsOnlyItsOwnObjectsOfAPage() {
        shard.retain(1, 1);
        addPaged(1);
        shard.retain(1, 2);
        addPaged(1);
        shard.retain(1, 3);
        addPaged(3);
        shard.trim(50);

        shard.retain(9, 9, 1L, 2L);
        assertThat(shard.clean()).isEqualTo(keys.subList(0, 2));
        shard.retain(9, 9, 1L);
        assertThat(shard.clean()).isEqualTo(keys.subList(0, 1));
        shard.retain(9, 9);
        assertThat(shard.clean()).isEmpty();
        assertThat(shard.pageKeys()).isEmpty();
    }

    @Tag("system")
    @Test
    void objectsThatExpireOneByOneUnderAPinShareTheirEntries() {
        shard.pageLimits = RemoteSettings.Pages.DEFAULT;
        addPaged(500);
        for (long round = 1; round < 400; round++) {
            shard.retain(round, round, 1L);
            shard.trim(10 * round);
            shard.writePages();
        }

        assertThat(shard.clean()).isEqualTo(keys);
        assertThat(shard.usage()).isEqualTo(new ManifestCore.Usage(1, 399, 1));
    }

    @Test
    void aDeletedTopicIsDroppedWithoutItsPagesAndThenDeletedAFewPagesAtATime() {
        addPaged(201);
        int gets = shard.store.gets;
        shard.broker.change(new MetadataRecord.TopicRemoved(shard.partition.topic()));
        assertThat(shard.usage().removedObjects()).isEqualTo(201);
        assertThat(shard.store.gets).isEqualTo(gets);

        Queue<Runnable> requests = holdRequests();
        CompletableFuture<?> deleted = shard.cleaner.deleteRemoved();
        for (shard.broker.runLoop(); !requests.isEmpty(); shard.broker.runLoop()) {
            assertThat(requests).hasSizeLessThanOrEqualTo(4);
            requests.remove().run();
        }
        shard.store.executor = Runnable::run;

        assertThat(deleted).isCompleted();
        assertThat(shard.bucket).doesNotContainAnyElementsOf(keys);
        shard.clean();
        assertThat(shard.pageKeys()).isEmpty();
        assertThat(shard.usage()).isEqualTo(new ManifestCore.Usage(0, 0, 0));
    }

    @Test
    void theSweepTellsAPagedObjectFromAnOrphanOfTheSameOffsets() {
        shard.upload(10, 20);
        addPaged(5);

        assertThat(shard.clean()).isEqualTo(keys);
    }

    @Test
    void aNewPageIsKeptUntilItsCommitOrTheEndOfItsCoordinator() {
        add(5);
        Queue<Runnable> requests = holdRequests();
        CompletableFuture<?> writer = shard.startPageWriter();
        shard.broker.runLoop();
        shard.store.executor = Runnable::run;
        String page = PageStore.folder(shard.keys(FIRST)) + shard.partition.topic() + "/0/fffffffffffffffa.page";
        shard.store.add(page); // the PUT has taken effect, and its response is on the way
        shard.clean();
        assertThat(shard.pageKeys()).containsExactly(page);

        shard.broker.elect(1);
        shard.clean();
        assertThat(shard.pageKeys()).isEmpty();

        requests.remove().run();
        shard.await(writer);
        shard.clean();
        assertThat(shard.pageKeys()).hasSize(1).doesNotContain(page);
    }

    @Test
    void aPageIsDiscardedIfItsObjectsAreTrimmedDuringTheUpload() {
        add(5);
        Queue<Runnable> requests = holdRequests();
        CompletableFuture<?> writer = shard.startPageWriter();
        shard.broker.runLoop();
        shard.trim(20);
        shard.store.executor = Runnable::run;
        shard.clean();

        requests.remove().run();
        shard.await(writer);

        assertThat(shard.clean()).isEqualTo(keys.subList(2, 5));
        assertThat(shard.pageKeys()).isEmpty();
        assertThat(findFrom(0)).containsExactly(20L, 30L, 40L);
    }

    @Test
    void whileTheStoreIsDownATrimSucceedsAndNeverOverstatesTheSize() {
        addPaged(9);
        add(2);
        shard.store.refuses = key -> true;

        assertThat(shard.trim(10).getSizeBytes()).isEqualTo(700);
        assertThatThrownBy(shard::writePages).hasMessageContaining("UNAVAILABLE");
        assertThatThrownBy(() -> findFrom(10)).hasMessageContaining("UNAVAILABLE");
        assertThat(findFrom(80)).containsExactly(80L, 90L, 100L);

        shard.store.refuses = key -> false;
        shard.writePages();
        shard.writePages();
        assertThat(shard.open(2).getSizeBytes()).isEqualTo(1_000);
        assertThat(shard.clean()).isEqualTo(keys.subList(1, 11));
    }

    @Test
    void aStoreThatHangsHoldsFewLookupsAndOnlyBriefly() {
        addPaged(4 * (PageCache.LATE_MAX + 1) + 1);
        Queue<Runnable> requests = holdRequests();
        for (int page = 0; page <= PageCache.LATE_MAX; page++) {
            CompletableFuture<?> lookup = shard.client.find(
                    shard.id, FindObjects.newBuilder().setOffset(40L * page).build());
            shard.broker.runLoop();
            shard.loop.run().pass(page < PageCache.LATE_MAX ? PageCache.WAIT_MS : 0);
            assertThatThrownBy(() -> shard.await(lookup)).hasMessageContaining("takes more than");
        }
        assertThat(requests).hasSize(PageCache.LATE_MAX);

        requests.forEach(Runnable::run);
        shard.loop.run();

        assertThat(find(shard, FindObjects.getDefaultInstance()).getObjectsCount())
                .as("from the cache")
                .isEqualTo(1);
    }

    @Tag("system")
    @Test
    void theCacheDropsTheLeastRecentlyUsedPage() {
        RemoteObject large = shard.upload(0, 10).toBuilder()
                .setGeneration("x".repeat(PageCache.BYTES_MAX / 3))
                .build();
        var cache = new PageCache(shard.pages, shard.loop);
        var ranges = LongStream.range(0, 3)
                .mapToObj(nonce -> PageRange.newBuilder()
                        .setPage(shard.await(shard.pages.write(shard.id, FIRST, nonce, List.of(large))))
                        .build())
                .toList();
        int gets = shard.store.gets;

        List.of(0, 1, 0, 2, 0).forEach(page -> shard.await(cache.read(shard.id, ranges.get(page))));
        assertThat(shard.store.gets - gets).isEqualTo(3);
        shard.await(cache.read(shard.id, ranges.get(1)));
        assertThat(shard.store.gets - gets).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostPageKeepsItsObjectsUntilTheyAreDeletedAsItsErrorSays(boolean corrupt) {
        addPaged(3);
        String page = shard.pageKeys().get(0);
        if (corrupt) {
            shard.store.objects.get(page)[30] ^= 1;
        } else {
            shard.bucket.remove(page);
        }
        shard.trim(10);
        addPaged(2);

        assertThat(shard.clean()).isEqualTo(keys);
        assertThat(shard.cleaner.lostPages()).isEqualTo(1);
        assertThatThrownBy(() -> findFrom(10)).hasMessageContainingAll(page, "delete-records up to offset 20");
        assertThat(findFrom(20)).containsExactly(20L, 30L, 40L);

        shard.trim(20);

        assertThat(shard.clean()).isEqualTo(keys.subList(2, 5));
        assertThat(shard.cleaner.lostPages()).isZero();
        assertThat(shard.pageKeys()).hasSize(1).doesNotContain(page);
    }

    @Test
    void aLostPageKeepsAllOfItsObjectsIfAPinMayNameOne() {
        addPaged(1);
        shard.retain(1, 2);
        addPaged(4);
        shard.bucket.removeAll(shard.pageKeys());
        shard.trim(50);
        shard.retain(9, 9, 1L);

        assertThat(shard.clean()).isEqualTo(keys.subList(0, 4));
    }

    @Test
    void inheritedPagesAreOnlyReadUntilTheAdoption() {
        addPaged(7);
        shard.setGenerations("1-b", List.of(FIRST), List.of());
        List<String> inherited = List.copyOf(shard.bucket);
        addPaged(2);
        shard.trim(50);
        shard.writePages();
        shard.clean();
        assertThat(shard.bucket).containsAll(inherited);

        shard.setGenerations("1-b", List.of(), List.of(FIRST));

        assertThat(shard.clean()).isEqualTo(keys.subList(5, 9));
        assertThat(shard.pageKeys()).hasSize(1).allMatch(key -> key.contains("/1-b/"));
        assertThat(findFrom(0)).containsExactly(50L, 60L, 70L, 80L);
    }

    @Test
    void anAdoptedGenerationWithoutObjectsStaysForItsPages() {
        add(5);
        shard.setGenerations("1-b", List.of(FIRST), List.of());
        shard.writePages();
        shard.setGenerations("2-c", List.of(), List.of(FIRST, "1-b"));

        assertThat(shard.clean()).isEqualTo(keys);
        assertThat(findFrom(0)).hasSize(5);
        assertThat(shard.proposals).isEmpty();
    }

    private void add(int objects) {
        for (int i = 0; i < objects; i++) {
            keys.add(shard.add(10L * keys.size(), 10L * keys.size() + 10));
        }
    }

    private void addPaged(int objects) {
        add(objects);
        shard.writePages();
    }

    private Queue<Runnable> holdRequests() {
        Queue<Runnable> requests = new ArrayDeque<>();
        shard.store.executor = requests::add;
        return requests;
    }

    private List<Long> findFrom(long offset) {
        FindObjects query =
                FindObjects.newBuilder().setOffset(offset).setMaxObjects(100).build();
        return find(shard, query).getObjectsList().stream()
                .map(RemoteObject::getBaseOffset)
                .toList();
    }

    private static ManifestResponse find(ManifestFixture fixture, FindObjects query) {
        return fixture.await(fixture.client.find(fixture.id, query));
    }
}
