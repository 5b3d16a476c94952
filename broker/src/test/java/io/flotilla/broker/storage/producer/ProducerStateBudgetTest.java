package io.flotilla.broker.storage.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerStateBudgetTest {
    private static final long BYTES = 512 << 10;
    private static final long IDLE_MS = 60_000;
    private static final long DAY_MS = 86_400_000;
    private static final int LOGS = 20;
    private static final CallContext JOBS = caller("User:jobs", "");
    private static final CallContext SHOP = caller("User:shop", "");

    private final ProducerStateBudget budget =
            new ProducerStateBudget(new ProducerStateBudget.Settings(BYTES, IDLE_MS, DAY_MS));
    private final List<ProducerState> logs = Stream.generate(() -> new ProducerState(budget.limits()))
            .limit(LOGS)
            .toList();
    private long nowMs = DAY_MS;
    private long offset;

    @BeforeEach
    void attach() {
        logs.forEach(ProducerState::attach);
    }

    @Test
    void producerExpiresADayAfterItsLastWriteUnlessItsTransactionIsOpen() {
        replicate(first(1));
        replicate(first(2));
        replicate(TransactionalBatches.data(3, 0, 0, "k=v"));
        nowMs++;
        replicate(Batches.from(2, 0, 1, 1));

        budget.removeIdle(nowMs - 1 + DAY_MS);

        assertThat(LongStream.of(1, 2, 3).filter(this::isKnown)).containsExactly(2L, 3L);
        assertThat(budget.evictions()).isZero();
    }

    @Test
    void longestIdleProducersOfAllLogsMakeRoom() {
        replicate(TransactionalBatches.data(0, 0, 0, "k=v"));
        for (long id = 1; id < 20_000; id++) {
            nowMs += 100;
            assertThat(produce(JOBS, first(id))).isTrue();
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(BYTES);
        }

        assertThat(isKnown(0)).isTrue();
        assertThat(budget.evictions()).isBetween(10_000L, 14_000L);
        assertThat(LongStream.range(1 + budget.evictions(), 20_000)).allMatch(this::isKnown);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, LOGS}) // fills the broker, or one log
    void onlyThePrincipalThatFilledTheStateIsRejectedAndNoRecentProducerIsEvicted(int step) {
        long rejected = fill(JOBS, step);

        assertThat(budget.rejections()).isOne();
        assertThat(produce(SHOP, first(1_000_000))).isTrue();
        nowMs += IDLE_MS - 1;
        assertThat(produce(JOBS, first(rejected))).isFalse();
        assertThat(budget.evictions()).isZero();
        nowMs += 1_000;
        assertThat(produce(JOBS, first(rejected))).isTrue();
    }

    @Test
    void anonymousApplicationsAreToldApartByClientId() {
        long rejected = fill(caller(CallContext.ANONYMOUS, "job-1"), 1);

        assertThat(produce(caller(CallContext.ANONYMOUS, "job-2"), first(rejected)))
                .isFalse();
        assertThat(produce(caller(CallContext.ANONYMOUS, "shop"), first(rejected)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"app-%1$s", "app%1$s", "%1$s", "%1$S-app", "app-%2$s", "app%2$s", "%2$s", "app-%2$.5s"})
    void randomClientIdsDoNotUseUpTheRoomOfOtherApplications(String format) {
        var random = new Random(1);
        var bytes = new byte[16];
        for (long i = 0; i < 12_000; i++) {
            random.nextBytes(bytes);
            String clientId = format.formatted(
                    UUID.nameUUIDFromBytes(bytes),
                    Base64.getUrlEncoder().withoutPadding().encodeToString(bytes));
            long id = i < 2_000 ? i * LOGS : 100_000 + i; // fills one log, then the broker
            produce(caller(CallContext.ANONYMOUS, clientId), first(id));
        }

        assertThat(budget.rejections()).isPositive();
        assertThat(produce(caller(CallContext.ANONYMOUS, "shop-" + new UUID(1, 1)), first(1_000_000)))
                .isTrue();
    }

    @Test
    void secondBatchesCannotPushRecentProducersOut() {
        LongStream.range(0, fill(JOBS, 1)).forEach(id -> produce(JOBS, Batches.from(id, 0, 1, 1)));

        assertThat(budget.evictions()).isZero();
    }

    @Test
    void replicationStaysWithinTheBudgetAndSparesTheClientsOfThisBroker() {
        for (long id = 0; id < 15_000; id++) {
            nowMs++;
            if (id % 100 == 0) {
                assertThat(produce(SHOP, first(id))).isTrue();
            } else {
                replicate(first(id));
            }
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(BYTES);
        }

        assertThat(budget.forcedEvictions()).isPositive();
        assertThat(LongStream.range(0, 15_000).filter(id -> id % 100 == 0 || id > 8_000))
                .allMatch(this::isKnown);
    }

    @Test
    void expiryDuringAppendsReleasesExactlyWhatWasCharged() {
        var appends = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 20_000; i++) {
                produce(JOBS, Batches.from(i % 500, 0, i / 500, 1));
            }
        });
        for (long day = 3; !appends.isDone(); day++) {
            budget.removeIdle(day * DAY_MS);
        }
        appends.join();
        budget.removeIdle(2 * DAY_MS);

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void chargeFollowsALogThroughTruncationRestartAndMove() {
        var config = new LogConfig(2_000, 200, budget.limits());
        var source = new LogOnDisk(config);
        LongStream.range(0, 100).forEach(id -> source.append(0, first(id)));
        source.log.truncateTo(60);
        source.sync();
        assertThat(budget.usedBytes()).isEqualTo(60L * ProducerStateEntry.HEAP_BYTES);
        source.log.close();
        assertThat(budget.usedBytes()).isZero();

        var copy = new LogOnDisk(config);
        copy.append(0, first(59));
        copy.log.inherit(source.open(source.disk));
        source.log.close();
        assertThat(budget.usedBytes()).isEqualTo(60L * ProducerStateEntry.HEAP_BYTES);
        copy.log.truncateFullyAndStartAt(500);
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void truncationAboveTheExpiredProducersDoesNotReplayTheLog(boolean restart) {
        PartitionLog log = logWithExpiredProducer(restart);
        long end = log.appendAsLeader(first(2), 0, nowMs).lastOffset() + 1;
        log.appendAsLeader(Batches.ofBytes(100), 0, nowMs);
        ProducerState before = log.producers();

        log.truncateTo(end);

        assertThat(log.producers()).isSameAs(before);
        assertThat(log.producers().check(Batches.view(first(2))))
                .isEqualTo(new SequenceCheckResult.Duplicate(end - 1, end - 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void truncatingABatchOfAnExpiredProducerRestoresItsEarlierOnes(boolean restart) {
        PartitionLog log = logWithExpiredProducer(restart);

        log.truncateTo(1);

        assertThat(log.producers().check(Batches.view(first(1)))).isEqualTo(new SequenceCheckResult.Duplicate(0, 0));
    }

    /** Producer 1 wrote offsets 0 and 1, and expired before the snapshots were taken. */
    private PartitionLog logWithExpiredProducer(boolean restart) {
        var world = new LogOnDisk(new LogConfig(2_000, 200, budget.limits()));
        world.append(0, first(1), Batches.from(1, 0, 1, 1));
        budget.removeIdle(2 * DAY_MS);
        LongStream.range(0, 50).forEach(i -> world.append(0, Batches.ofBytes(100)));
        world.sync();
        if (restart) {
            world.log.close();
            world.open(world.disk);
        }
        assertThat(world.log.producers().size()).isZero();
        return world.log;
    }

    @Test
    void onlyTheNewestLargeSnapshotWaitsForAFlush() {
        var world = new LogOnDisk(new LogConfig(2_000, 200, budget.limits()));
        LongStream.range(0, 500).forEach(id -> world.append(0, first(id)));
        world.sync();
        ProducerState before = world.log.producers();
        world.log.close();

        assertThat(world.disk.list("p").stream()
                        .filter(name -> LogFileNames.parseOffset(name, LogFileNames.PRODUCERS)
                                        .orElse(0)
                                > 100))
                .hasSize(1);
        assertThat(world.open(world.disk).producers()).isEqualTo(before);
    }

    /** Adds producers until one is rejected, and returns its id. */
    private long fill(CallContext caller, int step) {
        return LongStream.range(0, 20_000)
                .map(i -> i * step)
                .filter(id -> !produce(caller, first(id)))
                .findFirst()
                .orElseThrow();
    }

    private boolean produce(CallContext caller, ByteBuffer batch) {
        boolean admitted = logOf(Batches.view(batch).producerId())
                .admit(BatchRegion.of(batch), caller, nowMs)
                .equals(SequenceCheckResult.ACCEPT);
        if (admitted) {
            replicate(batch);
        }
        return admitted;
    }

    private void replicate(ByteBuffer batch) {
        var view = Batches.view(batch);
        BatchPatch.assign(view, offset++, 0, nowMs);
        logOf(view.producerId()).update(view);
    }

    private boolean isKnown(long producerId) {
        return logOf(producerId).entry(producerId) != null;
    }

    private ProducerState logOf(long producerId) {
        return logs.get((int) (producerId % LOGS));
    }

    private static ByteBuffer first(long producerId) {
        return Batches.from(producerId, 0, 0, 1);
    }

    private static CallContext caller(String principal, String clientId) {
        return new CallContext(principal, clientId, "", "CLIENT", Long.MAX_VALUE, "");
    }
}
