package io.flotilla.broker.coordinator.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which transactional ids expire when the shards of a broker fill their quota of about 1,500 ids. */
@Tag("system")
class IdExpiryTest {
    private static final long HOUR_MS = 3_600_000;
    private static final int TIMEOUT_MS = 60_000;
    private static final TransactionSettings SETTINGS = new TransactionSettings(TIMEOUT_MS, 7 * 24 * HOUR_MS);

    private TransactionQuota quota = new TransactionQuota(QuotaUsage.singleThreaded(1_000_000));
    private List<Shard> shards = Stream.generate(Shard::new).limit(5).toList();
    private long nowMs = HOUR_MS;
    private long spareId;
    private long owner = 1;
    private int subtasks = 4;
    private long checkpointIntervalMs = 1_000;

    private final class Shard {
        final List<CoordinatorRecord> log = new ArrayList<>();
        TransactionCore core = new TransactionCore(SETTINGS, quota);

        <R> TransactionDecision<R> run(Function<TransactionCore, TransactionDecision<R>> input) {
            TransactionDecision<R> decision = input.apply(core);
            log.addAll(decision.records());
            return decision;
        }

        void failOver() {
            core.release();
            core = new TransactionCore(SETTINGS, quota);
            log.forEach(core::replay);
            core.loaded(now());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void jobWithAnIdPerCheckpointOutlivesTheQuota(boolean writes) {
        runJob("sink", 1, 500, writes);
        shards.forEach(Shard::failOver);
        runJob("sink", 501, 1_000, writes);

        assertThat(quota.usedBytes()).isLessThan(quota.limitBytes());
        assertThat(IntStream.rangeClosed(941, 1_000)).allMatch(checkpoint -> exists("sink-0-" + checkpoint));
    }

    @Test
    void busyJobDisplacesNeitherIdleProducersNorTheLastCommitOfAStoppedJob() {
        List<String> producers =
                IntStream.range(0, 20).mapToObj(number -> "app-" + number).toList();
        producers.forEach(id -> after(1).init(id));
        ProducerIdAndEpoch last = init("stopped-0-1").value();
        commit("stopped-0-1", last);
        runJob("stopped", 2, 20, false);

        after(2 * HOUR_MS).runJob("sink", 1, 600, true);

        assertThat(producers).allMatch(this::exists);
        assertThat(end("stopped-0-1", last).error())
                .as("a restored job commits again")
                .isNull();
    }

    @Test
    void idsThatAreReusedStay() {
        for (int number = 0; number < 20; number++) {
            String id = "pool-0-" + number;
            commit(id, after(1).init(id).value());
            commit(id, after(1).init(id).value());
        }

        runJob("sink", 1, 600, true);

        assertThat(IntStream.range(0, 20)).allMatch(number -> exists("pool-0-" + number));
    }

    @Test
    void principalThatFillsTheQuotaNeitherDisplacesNorBlocksTheIdsOfAnother() {
        init("quiet");
        after(2 * HOUR_MS);
        owner = 2;
        IntStream.range(0, 2_000).forEach(number -> init("random" + number));
        shards.forEach(Shard::failOver);
        assertThat(init("random-and-last").error().code()).isEqualTo(ErrorCode.POLICY_VIOLATION);

        owner = 1;
        assertThat(IntStream.range(0, 100))
                .allMatch(number -> init("app" + number).error() == null);
        assertThat(after(2 * HOUR_MS).exists("quiet")).isTrue();
        assertThat(quota.usedBytes()).isLessThanOrEqualTo(quota.limitBytes());
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "2, true", "2, false"})
    void poolKeepsItsIdsAsItGrowsBesideABusyJob(long jobOwner, boolean writes) {
        for (int number = 0; number < 40; number++) {
            owner = 1;
            ProducerIdAndEpoch producer = init("tx-1-" + number).value();
            if (writes) {
                commit("tx-1-" + number, producer);
            }
            owner = jobOwner;
            runJob("sink", 20 * number + 1, 20 * number + 20, true);
        }

        assertThat(IntStream.range(0, 40)).allMatch(number -> exists("tx-1-" + number));
    }

    @ParameterizedTest
    @ValueSource(strings = {"random", "tx-1-"})
    void principalThatFillsTheQuotaExpiresNoSerialIdOfAnother(String prefix) {
        IntStream.range(0, 100).forEach(number -> after(1).init("tx-1-" + number));
        owner = 2;
        IntStream.range(1_000, 3_000).forEach(number -> after(1).init(prefix + number));
        after(HOUR_MS / 2).init(prefix + 3_000);
        owner = 1;
        init("tx-1-100");

        assertThat(IntStream.rangeClosed(0, 100)).allMatch(number -> exists("tx-1-" + number));
    }

    @Test
    void jobWithHighParallelismOutlivesTheQuota() {
        subtasks = 200;
        checkpointIntervalMs = 30_000;

        runJob("sink", 1, 60, true);

        assertThat(quota.usedBytes()).isLessThan(quota.limitBytes());
        assertThat(IntStream.range(0, subtasks)).allMatch(subtask -> exists("sink-" + subtask + "-60"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 10})
    void jobsShareTheQuota(int principals) {
        for (int checkpoint = 1; checkpoint <= 150; checkpoint++) {
            for (int job = 0; job < 10; job++) {
                owner = 1L + job % principals;
                runJob("sink" + job, checkpoint, checkpoint, true);
            }
        }

        assertThat(IntStream.range(0, 10)).allMatch(job -> exists("sink" + job + "-0-145"));
    }

    @Test
    void manyJobsShareALargerQuota() {
        quota = new TransactionQuota(QuotaUsage.singleThreaded(3_000_000));
        shards = List.of(new Shard());
        subtasks = 1;
        checkpointIntervalMs = 50;

        for (int checkpoint = 1; checkpoint <= 60; checkpoint++) {
            for (int job = 0; job < 100; job++) {
                runJob("sink" + job, checkpoint, checkpoint, true);
            }
        }
        runJob("late", 1, 20, true);

        assertThat(IntStream.range(0, 100)).allMatch(job -> exists("sink" + job + "-0-45"));
    }

    @Test
    void jobContinuesOnABrokerThatAFailoverHasOverfilled() {
        runJob("sink", 1, 500, true);
        quota.add(owner, quota.limitBytes() / 2);

        runJob("sink", 501, 600, true);

        assertThat(quota.usedBytes()).isLessThan(quota.limitBytes());
    }

    @Test
    void oldCheckpointsStayWhileThereIsRoom() {
        runJob("sink", 1, 250, true);

        assertThat(after(6 * 24 * HOUR_MS).exists("sink-0-1")).isTrue();
    }

    /** Flink's sink. Without records, it commits nothing. */
    private void runJob(String prefix, int first, int last, boolean writes) {
        for (int checkpoint = first; checkpoint <= last; checkpoint++) {
            after(checkpointIntervalMs);
            for (int subtask = 0; subtask < subtasks; subtask++) {
                String id = prefix + "-" + subtask + "-" + checkpoint;
                TransactionDecision<ProducerIdAndEpoch> producer = init(id);
                assertThat(producer.error()).as(id).isNull();
                if (writes) {
                    commit(id, producer.value());
                }
            }
        }
    }

    private TransactionDecision<ProducerIdAndEpoch> init(String id) {
        return shard(id).run(core -> core.init(id, TIMEOUT_MS, ProducerIdAndEpoch.NONE, 0, owner, spareId++, now()));
    }

    private void commit(String id, ProducerIdAndEpoch producer) {
        shard(id).run(core -> core.enlist(new Enlistment(id, producer, Participants.ofGroup("g"), false), 1, now()));
        EndedTransaction ended = end(id, producer).ended().get(id);
        shard(id).run(core -> core.onMarkersCommitted(id, ended, now()));
    }

    private TransactionDecision<ProducerIdAndEpoch> end(String id, ProducerIdAndEpoch producer) {
        return shard(id)
                .run(core -> core.end(new TransactionCore.End(id, producer, true, true, null), spareId++, now()));
    }

    private boolean exists(String id) {
        return shard(id).core.describe(id).error() == null;
    }

    private Shard shard(String id) {
        return shards.get(InternalTopic.partitionOf(id, shards.size()));
    }

    private IdExpiryTest after(long ms) {
        nowMs += ms;
        for (Shard shard : shards) {
            while (shard.core.nextDeadlineNanos() <= now().nanos()) {
                shard.run(core -> core.tick(now()));
            }
        }
        return this;
    }

    private EventTime now() {
        return new EventTime(nowMs * 1_000_000, nowMs);
    }
}
