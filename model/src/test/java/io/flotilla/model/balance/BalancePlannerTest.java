package io.flotilla.model.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class BalancePlannerTest {
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void withoutRacksBrokersDifferByOneAfterTheFewestCopies(int seed) {
        var random = new Random(seed);
        int before = 3 + random.nextInt(4);
        Set<Integer> brokers = brokers(before + random.nextInt(4));
        List<Assignment> present = drawn(random, before, 1 + random.nextInt(200), 1 + random.nextInt(3));

        BalancePlan plan = new BalancePlanner(Map.of(), brokers, Set.of(), present).rebalance();

        List<Assignment> after = applied(present, plan);
        assertThat(spread(counts(brokers, after, 3))).as("replicas").isLessThanOrEqualTo(1);
        assertThat(spread(counts(brokers, after, 1))).as("leaders").isLessThanOrEqualTo(1);
        assertThat(copies(plan)).isEqualTo(copiesMin(counts(brokers, present, 3)));
        assertThat(new BalancePlanner(Map.of(), brokers, Set.of(), after)
                        .rebalance()
                        .moves())
                .isEmpty();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void partitionsSpanTheMostRacksAndBrokersDifferByOneWhereRacksAllow(int seed) {
        var random = new Random(seed);
        int rackCount = 2 + random.nextInt(3);
        Set<Integer> brokers = brokers(4 + random.nextInt(6));
        Map<Integer, String> racks = racks(brokers, rackCount);
        List<Assignment> present = drawn(random, 4, 1 + random.nextInt(200), 3);

        List<Assignment> after = applied(present, new BalancePlanner(racks, brokers, Set.of(), present).rebalance());

        assertThat(after)
                .allSatisfy(partition -> assertThat(
                                partition.replicas().stream().map(racks::get).distinct())
                        .hasSize(Math.min(3, rackCount)));
        for (String rack : racks.values()) {
            Set<Integer> members = new TreeSet<>(brokers);
            members.removeIf(id -> !rack.equals(racks.get(id)));
            assertThat(spread(counts(members, after, 3))).as("in rack " + rack).isLessThanOrEqualTo(1);
        }
        if (brokers.size() % rackCount == 0) {
            assertThat(spread(counts(brokers, after, 3))).as("replicas").isLessThanOrEqualTo(1);
            assertThat(spread(counts(brokers, after, 1))).as("leaders").isLessThanOrEqualTo(1);
        }
        assertThat(new BalancePlanner(racks, brokers, Set.of(), after)
                        .rebalance()
                        .moves())
                .isEmpty();
    }

    @Test
    void aNewBrokerGetsAShareOfASmallTopicBesideALargeOne() {
        List<Assignment> present = new ArrayList<>();
        for (int number = 0; number < 62; number++) {
            present.add(new Assignment(
                    number < 12 ? "small" : "large", number, List.of(number % 3, (number + 1) % 3), false));
        }

        List<Assignment> after =
                applied(present, new BalancePlanner(Map.of(), brokers(4), Set.of(), present).rebalance());

        assertThat(counts(Set.of(3), after.subList(0, 12), 3).get(0)).isBetween(5, 7);
    }

    @Test
    void aDrainCopiesOnlyTheReplicasOfTheLeavingBroker() {
        List<Assignment> present = drawn(new Random(1), 5, 100, 3);

        BalancePlan plan = new BalancePlanner(Map.of(), brokers(4), Set.of(4), present).drain();

        assertThat(copies(plan)).isEqualTo((long) counts(Set.of(4), present, 3).get(0));
        assertThat(counts(Set.of(4), applied(present, plan), 3)).containsExactly(0);
    }

    @Test
    void aPartitionIsStrandedIfNoOtherBrokerCanTakeItsReplica() {
        var full = new Assignment("t", 0, List.of(0, 1, 2), false);

        BalancePlan plan = new BalancePlanner(Map.of(), brokers(2), Set.of(2), List.of(full)).rebalance();

        assertThat(plan).isEqualTo(new BalancePlan(List.of(), List.of(full)));
    }

    @Test
    void pinnedPartitionsAndBrokersThatAreNoTargetsKeepTheirReplicas() {
        List<Assignment> present = IntStream.range(0, 8)
                .mapToObj(number -> new Assignment("t", number, List.of(number < 4 ? 0 : 9), number < 4))
                .toList();

        assertThat(new BalancePlanner(Map.of(), brokers(2), Set.of(), present)
                        .rebalance()
                        .moves())
                .isEmpty();
    }

    /** Prints the planning time. */
    @EnabledIfSystemProperty(named = "flotilla.balance.large", matches = "true")
    @ParameterizedTest(name = "from {0} to {1} brokers in {2} racks")
    @CsvSource({"3,5,5", "30,42,3", "200,300,4"})
    void balancesAHundredThousandPartitions(int before, int now, int rackCount) {
        List<Assignment> present = drawn(new Random(1), before, 100_000, 3);
        Set<Integer> brokers = brokers(now);

        long startNanos = System.nanoTime();
        BalancePlan plan = new BalancePlanner(racks(brokers, rackCount), brokers, Set.of(), present).rebalance();
        System.out.printf(
                "%d to %d brokers: %d copies, planned in %d ms%n",
                before, now, copies(plan), (System.nanoTime() - startNanos) / 1_000_000);

        List<Assignment> after = applied(present, plan);

        assertThat(spread(counts(brokers, after, 3))).as("replicas").isLessThanOrEqualTo(1);
        assertThat(spread(counts(brokers, after, 1))).as("leaders").isLessThanOrEqualTo(1);
    }

    static IntStream seeds() {
        return IntStream.range(0, 100);
    }

    private static Set<Integer> brokers(int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toSet());
    }

    private static Map<Integer, String> racks(Set<Integer> brokers, int rackCount) {
        return brokers.stream().collect(Collectors.toMap(id -> id, id -> "rack-" + id % rackCount));
    }

    private static List<Assignment> drawn(Random random, int brokers, int partitions, int replicas) {
        return IntStream.range(0, partitions)
                .mapToObj(number -> new Assignment(
                        "t" + number / 50,
                        number,
                        random.ints(0, brokers)
                                .distinct()
                                .limit(replicas)
                                .boxed()
                                .toList(),
                        false))
                .toList();
    }

    /** The partitions must be numbered by their place in the list. */
    private static List<Assignment> applied(List<Assignment> present, BalancePlan plan) {
        List<Assignment> after = new ArrayList<>(present);
        for (BalancePlan.Move move : plan.moves()) {
            Assignment from = move.from();
            after.set(from.partition(), new Assignment(from.topic(), from.partition(), move.target(), false));
        }
        assertThat(plan.moves())
                .allMatch(move -> Set.copyOf(move.target()).size()
                        == move.from().replicas().size());
        return after;
    }

    /** For each broker, how often it is among the first replicas. */
    private static List<Integer> counts(Set<Integer> brokers, List<Assignment> assignments, int first) {
        Map<Integer, Integer> counts = new HashMap<>();
        assignments.forEach(partition ->
                partition.replicas().stream().limit(first).forEach(id -> counts.merge(id, 1, Integer::sum)));
        return brokers.stream().map(id -> counts.getOrDefault(id, 0)).toList();
    }

    private static int spread(List<Integer> counts) {
        return Collections.max(counts) - Collections.min(counts);
    }

    private static long copies(BalancePlan plan) {
        return plan.moves().stream()
                .mapToLong(move -> move.target().stream()
                        .filter(id -> !move.from().replicas().contains(id))
                        .count())
                .sum();
    }

    /** Each broker must shed what it has above the rounded-up mean, and gain what it lacks of the rounded-down one. */
    private static long copiesMin(List<Integer> counts) {
        double mean = counts.stream().mapToInt(count -> count).average().orElseThrow();
        return Math.max(
                counts.stream()
                        .mapToLong(count -> Math.max(0, count - (long) Math.ceil(mean)))
                        .sum(),
                counts.stream()
                        .mapToLong(count -> Math.max(0, (long) Math.floor(mean) - count))
                        .sum());
    }
}
