package io.flotilla.broker.request.api.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.model.id.SchemaKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SubjectIdCacheTest {
    private static final Set<SchemaKey> FIRST = Set.of(SchemaKey.of(1));
    private static final Set<SchemaKey> SECOND = Set.of(SchemaKey.of(2));

    private final SimulatedLoop loop = new SimulatedLoop();
    private final List<String> reads = new ArrayList<>();
    private final List<CompletableFuture<Set<SchemaKey>>> responses = new ArrayList<>();
    private final SubjectIdCache<String> cache = new SubjectIdCache<>(this::read, loop, loop);

    /** Null while the test sends the responses. */
    private Set<SchemaKey> registered = FIRST;

    @Test
    void missWaitsForAReadThatStartsAfterIt() {
        registered = null;
        var early = ask("orders", FIRST);
        var late = ask("orders", SECOND);

        responses.get(0).complete(FIRST);
        loop.pass(SubjectIdCache.PAUSE_MS);
        assertThat(early).isCompletedWithValue(FIRST);
        assertThat(late).isNotDone();

        responses.get(1).complete(SECOND);
        loop.run();
        assertThat(late).isCompletedWithValue(SECOND);
    }

    @Test
    void hitsNeverWaitWhileTheSubjectIsInUse() {
        ask("orders", FIRST).join();

        for (int second = 0; second < 60; second++) {
            loop.pass(1_000);
            assertThat(cache.idsOf("orders", FIRST)).isCompletedWithValue(FIRST);
            loop.run();
        }
        assertThat(reads).hasSize(1 + 60_000 / (int) SubjectIdCache.REFRESH_MS);
    }

    @Test
    void deletedVersionIsNoticedByTheFirstRequestAfterAnIdleTime() {
        ask("orders", FIRST).join();
        registered = SECOND;

        loop.pass(SubjectIdCache.STALE_MS);

        assertThat(ask("orders", FIRST)).isCompletedWithValue(SECOND);
    }

    @Test
    void unknownIdsShareSpacedReadsAndDelayNoOtherSubject() {
        for (int ms = 0; ms < 1_000; ms++) {
            var unused = ask("orders", Set.of(SchemaKey.of(100 + ms)));
            loop.pass(1);
        }

        assertThat(reads).hasSizeBetween(2, 1 + 1_000 / (int) SubjectIdCache.PAUSE_MS);
        assertThat(ask("bills", FIRST)).isCompletedWithValue(FIRST);
    }

    @Test
    void silentRegistryGetsFewReadsAndFailsEveryMissInTime() {
        registered = null;
        var misses = IntStream.range(0, 100).mapToObj(i -> ask("s" + i, FIRST)).toList();

        loop.pass(SubjectIdCache.WAIT_MS);
        assertThat(reads).hasSize(SubjectIdCache.READS_IN_FLIGHT_MAX);
        assertThat(misses).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(ask("another", FIRST)).isCompletedExceptionally();

        registered = FIRST;
        List.copyOf(responses).forEach(response -> response.complete(FIRST));
        loop.pass(SubjectIdCache.FAIL_FAST_MS);
        assertThat(ask("another", FIRST)).isCompletedWithValue(FIRST);
    }

    @Test
    void knownIdsWaitOnlyOnceForASilentRegistry() {
        ask("orders", FIRST).join();
        registered = null;
        loop.pass(SubjectIdCache.STALE_MS);

        var first = ask("orders", FIRST);
        loop.pass(SubjectIdCache.WAIT_MS);

        assertThat(first).isCompletedWithValue(FIRST);
        for (int second = 0; second < 60; second++) {
            assertThat(ask("orders", FIRST)).isCompletedWithValue(FIRST);
            loop.pass(1_000);
        }
    }

    @Test
    void evictsTheSubjectThatWasReadFirst() {
        registered = IntStream.range(0, SubjectIdCache.WEIGHT_MAX / 3)
                .mapToObj(SchemaKey::of)
                .collect(Collectors.toSet());
        List.of("a", "b", "c").forEach(subject -> ask(subject, FIRST).join());

        assertThat(cache.idsOf("a", FIRST)).isNotDone();
        assertThat(cache.idsOf("b", FIRST)).isCompleted();
        assertThat(cache.idsOf("c", FIRST)).isCompleted();
    }

    private CompletableFuture<Set<SchemaKey>> ask(String subject, Set<SchemaKey> wanted) {
        CompletableFuture<Set<SchemaKey>> ids = cache.idsOf(subject, wanted);
        loop.run();
        return ids;
    }

    private CompletableFuture<Set<SchemaKey>> read(String subject) {
        CompletableFuture<Set<SchemaKey>> response =
                registered == null ? new CompletableFuture<>() : CompletableFuture.completedFuture(registered);
        reads.add(subject);
        responses.add(response);
        return response;
    }
}
