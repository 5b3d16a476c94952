package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.schema.SimulatedSchemas;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A few seeds of the simulator; {@code scripts/dev/simulate.sh} runs many. */
@Tag("slow")
class SimulationTest {
    private static final Map<Long, Outcome> OUTCOMES = new ConcurrentHashMap<>();

    private static Outcome outcome(long seed) {
        return OUTCOMES.computeIfAbsent(seed, SimulationTest::run);
    }

    private static Outcome run(long seed) {
        return new Simulation(seed, null).run();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void theRulesOfReplicationHold(long seed) {
        Outcome outcome = outcome(seed);
        assertThat(outcome.failure()).as("seed %d", seed).isEmpty();
        assertThat(outcome.isNonVacuous()).as("%s", outcome).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void injectedFaultsAreKnownBeforeTheRun(long seed) {
        assertThat(outcome(seed).faults().keySet()).isNotEmpty().isSubsetOf(PlannedFaults.of(seed));
    }

    @Test
    void consumersReceiveKafkaEncodedBatches() {
        assertThat(List.of(outcome(1), outcome(2), outcome(3)))
                .anyMatch(outcome -> outcome.counts().get("batches read in Kafka's encoding") > 0);
    }

    @Test
    void twoRunsOfASeedAreTheSameToTheLastEvent() {
        Outcome second = run(3);
        assertThat(second.extent()).isEqualTo(outcome(3).extent());
        assertThat(second.counts()).isEqualTo(outcome(3).counts());
    }

    @Test
    void gatewayClientsMakeProgressAndAreDeterministic() {
        Outcome outcome = run(14);
        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.counts().get("gateway: records acknowledged")).isPositive();
        assertThat(outcome.counts().get("gateway: records read")).isPositive();
        assertThat(outcome.counts().get("gateway: records confirmed")).isPositive();
        assertThat(run(14)).isEqualTo(outcome);
    }

    @Test
    void transactionsMakeProgressAndAreDeterministic() {
        Outcome outcome = outcome(1);

        assertThat(outcome.counts())
                .containsKeys(
                        "transactions: aborted",
                        "transactions: offsets committed",
                        "transactions: committed by Transact",
                        "transactions: runs in which all had to end");
        assertThat(run(1)).isEqualTo(outcome);
    }

    @Test
    void queuesDrainAndAreDeterministic() {
        Outcome outcome = run(Family.QUEUES.seed(2));

        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.isNonVacuous()).as("%s", outcome).isTrue();
        assertThat(outcome.counts())
                .containsKeys(
                        "queues: redeliveries",
                        "queues: dead letters",
                        "queues: superseded receipts",
                        "queues: runs in which all had to drain");
        assertThat(run(Family.QUEUES.seed(2))).isEqualTo(outcome);
    }

    @Test
    void aQueueKeepsItsJobsAndIsDeterministic() {
        List<Outcome> outcomes = LongStream.of(700, 701, 702)
                .map(Family.JOBS::seed)
                .mapToObj(SimulationTest::run)
                .toList();

        assertThat(outcomes)
                .allSatisfy(outcome -> assertThat(outcome.failure())
                        .as("seed %d", outcome.seed())
                        .isEmpty());
        assertThat(outcomes.stream().flatMap(outcome -> outcome.counts().keySet().stream()))
                .contains(
                        "queues: jobs acknowledged",
                        "queues: jobs redriven",
                        "queues: purges of jobs",
                        "queues: deletions of the topic",
                        "queues: pages with parked records",
                        "queues: logs checked after retention",
                        "queues: logs checked after cleaning",
                        "queues: descriptions compared");
        assertThat(run(outcomes.get(0).seed())).isEqualTo(outcomes.get(0));
    }

    @Test
    void filteredRecordsAreDeliveredOrSkippedAndAreDeterministic() {
        List<Outcome> outcomes = LongStream.rangeClosed(1, 4)
                .map(Family.FILTERS::seed)
                .mapToObj(SimulationTest::run)
                .toList();

        assertThat(outcomes)
                .allSatisfy(outcome -> assertThat(outcome.failure())
                        .as("seed %d", outcome.seed())
                        .isEmpty());
        assertThat(outcomes.stream().flatMap(outcome -> outcome.counts().keySet().stream()))
                .contains(
                        "queues: deliveries through a filter",
                        "queues: records skipped under a single filter",
                        "queues: records skipped by their schema",
                        "queues: pages with parked records",
                        "queues: logs checked after cleaning",
                        "queues: depths compared without a worker");
        assertThat(run(outcomes.get(0).seed())).isEqualTo(outcomes.get(0));
    }

    @Test
    void aMirrorCopiesItsSourceAndIsDeterministic() {
        Outcome outcome = run(Family.MIRROR.seed(2));

        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.counts().get("mirror: batches copied")).isPositive();
        assertThat(outcome.counts().get(MirrorLoad.OFFSETS_COPIED)).isPositive();
        assertThat(outcome.counts().get(MirrorLoad.VERIFIED)).isPositive();
        assertThat(outcome.counts().get("mirror: local writes failed")).isPositive();
        assertThat(run(outcome.seed())).isEqualTo(outcome);
    }

    @Test
    void theKeyValueStoreIsLinearizableAndDeterministic() {
        Outcome outcome = run(Family.KV.seed(2));

        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.counts().get(SimulatedKv.TRANSACTIONS)).isPositive();
        assertThat(run(Family.KV.seed(2))).isEqualTo(outcome);
    }

    @Test
    void theSchemaRegistryIsLinearizableAndDeterministic() {
        Outcome outcome = run(Family.SCHEMAS.seed(1));

        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.counts().get(SimulatedSchemas.VERSIONS)).isPositive();
        assertThat(run(outcome.seed())).isEqualTo(outcome);
    }

    @Test
    void remoteStorageIsDeterministic() {
        assertThat(run(Family.REMOTE.seed(1))).isEqualTo(run(Family.REMOTE.seed(1)));
    }

    @Test
    void anUpgradeEnablesTheStoreAndIsDeterministic() {
        var outcome = run(Family.KV.seed(806));

        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.counts())
                .containsKeys(
                        "upgrade: from level 7",
                        "upgrade: batches checked at an old level",
                        "upgrade: calls refused below level 12",
                        "upgrade: raises during a fault");
        assertThat(outcome.counts().get(SimulatedKv.TRANSACTIONS)).isPositive();
        assertThat(run(outcome.seed())).isEqualTo(outcome);
    }

    @Test
    void differentSeedsGiveDifferentTraces() {
        assertThat(outcome(2).extent().traceHash())
                .isNotEqualTo(outcome(1).extent().traceHash());
    }
}
