package io.flotilla.chaos.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.chaos.soak.SoakChecker.Kind;
import io.flotilla.chaos.soak.SoakChecker.Leader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SoakCheckerTest {
    private static final long SECOND = 1_000_000_000;

    private final StringWriter output = new StringWriter();
    private final SoakChecker checker = new SoakChecker(new PrintWriter(output));
    private final Ledger ledger = new Ledger("ledger");

    @ParameterizedTest
    @EnumSource
    void aSteadyRiseIsGrowthEvenBelowLargerBursts(Resource resource) {
        sample(resource, i -> i * resource.tolerance() / 2 + i % 2 * 50 * resource.tolerance());
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.GROWTH, 1));
        assertThat(output.toString()).contains("growth: node 1: " + resource);
    }

    @ParameterizedTest
    @EnumSource
    void aSawtoothAStepAndACacheThatFillsAreNotGrowth(Resource resource) {
        sample(resource, i -> i % 3 * 10 * resource.tolerance());
        sample(resource, i -> i / 6 * 10 * resource.tolerance());
        sample(resource, i -> Math.min(i, 4) * 10 * resource.tolerance());
        assertThat(checker.anomalies()).isEmpty();
    }

    @Test
    void anUnfinishedJobMustBeInTheLogAndInTheDepth() {
        JobLedger jobs = new JobLedger("jobs", checker);
        jobs.onPublished(jobs.next());
        jobs.next(); // its publish failed
        BitSet first = BitSet.valueOf(new long[] {1});
        jobs.check(1, first);
        jobs.check(2, first);
        assertThat(checker.anomalies()).isEmpty();

        jobs.check(0, first);
        jobs.check(1, new BitSet());
        jobs.check(3, first);
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.LOSS, 2, Kind.WRONG_READ, 1));
    }

    @Test
    void aJobMayComeAgainOnlyUntilItIsAccepted() {
        JobLedger jobs = new JobLedger("jobs", checker);
        jobs.onPublished(jobs.next());
        jobs.onDelivered(0);
        jobs.onDelivered(0);
        jobs.onAccepted(0);
        assertThat(checker.anomalies()).isEmpty();

        jobs.onDelivered(0);
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.WRONG_READ, 1));
    }

    @Test
    void aMissingAcknowledgedRecordIsALoss() {
        ledger.commit("a", () -> {});
        ledger.commit("b", () -> {});
        ledger.check(List.of("b"), checker);
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.LOSS, 1));
    }

    @Test
    void duplicatedAndAbortedRecordsAreWrongReads() {
        ledger.commit("a", () -> {});
        ledger.check(List.of("a", "a", "aborted"), checker);
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.WRONG_READ, 2));
    }

    @Test
    void aRecordWithAnUnknownOutcomeMayOrMayNotExist() {
        var timeout = CompletableFuture.failedFuture(new TimeoutException());
        assertThatThrownBy(() -> ledger.commit("a", timeout::join)).hasCauseInstanceOf(TimeoutException.class);
        ledger.check(List.of(), checker);
        ledger.check(List.of("a"), checker);
        assertThat(checker.anomalies()).isEmpty();
    }

    @Test
    void aLeadershipThatMovedAwayAndBackIsALeaderChange() {
        checker.onLeaders(Map.of("a-0", new Leader(1, 0), "deleted-0", new Leader(2, 0)));
        checker.onLeaders(Map.of("a-0", new Leader(1, 2), "created-0", new Leader(3, 0)));
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.LEADER_CHANGE, 1));
    }

    @Test
    void aFaultExcusesWhatOverlapsIt() {
        checker.onLeaders(Map.of("a-0", new Leader(1, 0)));
        checker.beginFault();
        checker.onClientError("producer-1", 0, new TimeoutException());
        checker.endFault(10 * SECOND);
        checker.onLeaders(Map.of("a-0", new Leader(4, 1)));
        checker.onClientError("producer-2", 9 * SECOND, new TimeoutException());
        checker.onBystanderRound(9 * SECOND, 15 * SECOND);
        assertThat(checker.anomalies()).isEmpty();
    }

    @Test
    void aFaultExcusesNothingAfterIt() {
        checker.beginFault();
        checker.endFault(10 * SECOND);
        checker.onClientError("producer-3", 11 * SECOND, new TimeoutException());
        checker.onBystanderRound(11 * SECOND, 17 * SECOND);
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.CLIENT_ERROR, 1, Kind.BYSTANDER_ERROR, 1));
    }

    @Test
    void aFaultExcusesNeitherAnErrorNorALongStallOfTheBystander() {
        checker.beginFault();
        checker.onBystanderError(new TimeoutException());
        checker.onBystanderRound(0, 31 * SECOND);
        assertThat(checker.anomalies()).isEqualTo(Map.of(Kind.BYSTANDER_ERROR, 2));
    }

    @Test
    void stateThatOutlivesTheAgeingHasNotExpired() {
        checker.onFirstState(Map.of("group", true, "segment", false));
        assertThat(output.toString().lines()).containsExactly("anomaly     no-expiry: the first group still exists");
    }

    @Test
    void aKindOfClientThatStoppedMakesTheRunVacuous() {
        checker.onClients(Map.of("queue", 40, "lease", 40), Map.of("queue", 40, "lease", 80));
        assertThat(output.toString().lines()).singleElement().asString().contains("vacuous", "queue");
    }

    private void sample(Resource resource, LongUnaryOperator extra) {
        checker.onUsage(
                1,
                LongStream.range(0, 12)
                        .map(extra)
                        .mapToObj(value -> usage(Map.of(resource, 100 + value)))
                        .toList());
    }

    private static Usage usage(Map<Resource, Long> values) {
        return new Usage(
                Map.of("[B", 1024 * values.getOrDefault(Resource.HEAP, 100L)),
                values.getOrDefault(Resource.DESCRIPTORS, 100L),
                values.getOrDefault(Resource.THREADS, 100L),
                values.getOrDefault(Resource.FILES, 100L));
    }
}
