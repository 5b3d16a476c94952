package io.flotilla.kafka.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.api.metadata.PartitionChanges;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.id.TopicId;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class FetchSessionCacheTest {
    private static final String ALICE = "User:alice";
    private static final PartitionChanges UNCHANGED = new PartitionChanges(1, false, false, List.of());
    private static final String BOB = "User:bob";
    private static final long PAST_EVICTION_NANOS = FetchSessionCache.EVICTION_NANOS + 1;

    private final ManualClock clock = new ManualClock(0, 0);
    private FetchSessionCache cache = cache(2, 100);

    @Test
    void aBusySessionDoesNotLockTheCache() throws Exception {
        int id = create(1);
        resume(id, 1);
        FetchSessionCache lock = cache;
        synchronized (lock) {
            assertThat(CompletableFuture.supplyAsync(() -> resume(id, 2)).get(1, TimeUnit.MINUTES))
                    .isEqualTo(Errors.NONE);
        }
    }

    @Test
    void aFullCacheDeclinesSessionsWhileAllAreRecent() {
        int first = create(1);
        create(1);
        clock.passNanos(FetchSessionCache.EVICTION_NANOS);

        assertThat(create(50)).isZero();
        assertThat(resume(first, 1)).isEqualTo(Errors.NONE);
        assertThat(cache.evictions()).isZero();
    }

    @Test
    void theLeastRecentlyUsedStaleSessionIsEvictedWhateverItsSize() {
        int used = create(5);
        int stale = create(10);
        resume(used, 1);
        clock.passNanos(PAST_EVICTION_NANOS);

        assertThat(create(1)).isPositive();
        assertThat(resume(stale, 1)).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(resume(used, 2)).isEqualTo(Errors.NONE);
        assertThat(cache.evictions()).isEqualTo(1);
        assertThat(cache.partitions()).isEqualTo(6);
    }

    @Test
    void anOldButActiveSessionIsEvictedOnlyForALargerOne() {
        int large = create(5);
        int small = create(3);
        clock.passNanos(PAST_EVICTION_NANOS);
        resume(large, 1);
        resume(small, 1);

        assertThat(create(3)).isZero();
        assertThat(create(4)).isPositive();
        assertThat(resume(small, 2)).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(resume(large, 2)).isEqualTo(Errors.NONE);
    }

    @Test
    void thePartitionLimitEvictsAsManyStaleSessionsAsItTakes() {
        cache = cache(10, 100);
        IntStream.range(0, 3).forEach(i -> create(30));
        assertThat(create(11)).isZero();
        clock.passNanos(PAST_EVICTION_NANOS);

        assertThat(create(101)).isZero();
        assertThat(cache.evictions()).isZero();
        assertThat(create(70)).isPositive();
        assertThat(cache.sessions()).isEqualTo(2);
        assertThat(cache.partitions()).isEqualTo(100);
    }

    @Test
    void aSessionThatOutgrowsThePartitionLimitIsEvicted() {
        create(90);
        int growing = create(5);

        assertThat(send(request(growing, 1, "orders", 10), ALICE)).isEqualTo(Errors.NONE);
        assertThat(cache.partitions()).isEqualTo(100);
        assertThat(send(request(growing, 2, "orders", 11), ALICE)).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(cache.partitions()).isEqualTo(90);
        assertThat(cache.evictions()).isEqualTo(1);
    }

    @Test
    void forgettingPartitionsLowersTheCountAndForgettingAllClosesTheSession() {
        int id = create(3);

        send(forgetting(id, 1, 0, 1), ALICE);
        assertThat(cache.partitions()).isEqualTo(1);
        assertThat(send(forgetting(id, 2, 2), ALICE)).isEqualTo(Errors.NONE);
        assertThat(cache.sessions()).isZero();
        assertThat(cache.partitions()).isZero();
        assertThat(cache.evictions()).isZero();
    }

    @Test
    void anOverlongTopicNameEvictsItsSession() {
        int id = create(1);

        assertThat(send(request(id, 1, "x".repeat(249), 1), ALICE)).isEqualTo(Errors.NONE);
        assertThat(send(request(id, 2, "x".repeat(250), 1), ALICE)).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(cache.sessions()).isZero();
    }

    @Test
    void aCacheWithZeroSlotsDeclinesEverySession() {
        cache = cache(0, 100);
        assertThat(create(1)).isZero();
    }

    @Test
    void anotherPrincipalCanNeitherUseNorCloseASession() {
        int id = create(1);

        assertThat(send(request(id, 1, "orders", 0), BOB)).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        send(request(id, FetchSessionCache.FINAL_EPOCH, "orders", 0), BOB);
        assertThat(resume(id, 1)).isEqualTo(Errors.NONE);
    }

    @Test
    void aSessionServesOneRequestAtATime() {
        int id = create(1);
        FetchSession waiting = open(id, 1);

        assertThat(resume(id, 2)).isEqualTo(Errors.INVALID_FETCH_SESSION_EPOCH);
        cache.release(waiting);
        assertThat(resume(id, 2)).isEqualTo(Errors.NONE);
    }

    @Test
    void aSessionEvictedDuringARequestIsSubtractedFromThePartitionCountOnce() {
        cache = cache(1, 100);
        int id = create(3);
        FetchSession waiting = open(id, 1);
        clock.passNanos(PAST_EVICTION_NANOS);
        create(2);

        cache.release(waiting);
        assertThat(resume(id, 2)).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(cache.partitions()).isEqualTo(2);
    }

    @Test
    void aRequestWithoutAResponseClosesItsSession() {
        cache.discard(open(create(3), 1));
        assertThat(cache.sessions()).isZero();
        assertThat(cache.partitions()).isZero();
    }

    @Test
    void aRequestVisitsIdlePartitionsOnlyIfItNamesThemOrComesFromAnotherAddress() {
        int id = create(100);
        FetchSession session = open(id, 1);
        session.revalidate(UNCHANGED, false, Authorizer.DISABLED.versionFor(""), "192.0.2.1");
        for (SessionPartition partition : session.activePartitions()) {
            partition.idle = partition.key.partition() != 7;
            session.onResponse(partition, new PartitionData(), false, true);
        }
        cache.release(session);

        cache.open(request(id, 2, "orders", 1), false, ALICE);
        session.revalidate(UNCHANGED, false, Authorizer.DISABLED.versionFor(""), "192.0.2.1");
        assertThat(session.activePartitions())
                .extracting(partition -> partition.key.partition())
                .containsExactly(0, 7);
        session.revalidate(UNCHANGED, false, Authorizer.DISABLED.versionFor(""), "192.0.2.2");
        assertThat(session.activePartitions()).hasSize(100).noneMatch(partition -> partition.idle);
    }

    @Test
    void newMetadataActivatesOnlyTheChangedPartitionsUnlessAReplicaMustBeChosenAgain() {
        FetchSession session = open(create(100), 1);
        session.revalidate(UNCHANGED, false, Authorizer.DISABLED.versionFor(""), "");
        session.activePartitions().forEach(partition -> partition.active = false);
        session.endRequest();
        var changes = new PartitionChanges(
                2,
                false,
                true,
                List.of(new PartitionChanges.OfTopic("orders", new TopicId(new UUID(1, 1)), Set.of(7, 100))));

        session.revalidate(changes, false, Authorizer.DISABLED.versionFor(""), "");
        assertThat(session.activePartitions())
                .extracting(partition -> partition.key.partition())
                .containsExactly(7);
        session.revalidate(changes, true, Authorizer.DISABLED.versionFor(""), "");
        assertThat(session.activePartitions()).hasSize(100);
    }

    private FetchSessionCache cache(int slots, int partitions) {
        return new FetchSessionCache(slots, partitions, clock);
    }

    /** Returns the session id, which is 0 if the cache declines. */
    private int create(int partitions) {
        FetchSession session =
                cache.open(request(0, 0, "orders", partitions), false, ALICE).session();
        cache.add(session);
        cache.release(session);
        return session.id;
    }

    private FetchSession open(int id, int epoch) {
        return cache.open(request(id, epoch, "orders", 0), false, ALICE).session();
    }

    private Errors resume(int id, int epoch) {
        return send(request(id, epoch, "orders", 0), ALICE);
    }

    private Errors send(FetchRequestData request, String principal) {
        FetchSessionCache.Opened opened = cache.open(request, false, principal);
        if (opened.session() != null) {
            cache.release(opened.session());
        }
        return opened.error();
    }

    private static FetchRequestData request(int id, int epoch, String topic, int partitions) {
        List<FetchPartition> wanted = IntStream.range(0, partitions)
                .mapToObj(i -> new FetchPartition().setPartition(i))
                .toList();
        return new FetchRequestData()
                .setSessionId(id)
                .setSessionEpoch(epoch)
                .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(wanted)));
    }

    private static FetchRequestData forgetting(int id, int epoch, Integer... partitions) {
        return request(id, epoch, "orders", 0)
                .setForgottenTopicsData(
                        List.of(new ForgottenTopic().setTopic("orders").setPartitions(List.of(partitions))));
    }
}
