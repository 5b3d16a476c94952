package io.flotilla.broker.coordinator.group.core.assignor;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns each unassigned partition to the least loaded subscriber, preferring on a tie one in a rack with a replica.
 * Topics with the fewest subscribers go first, since they are the most constrained. Stateless.
 */
final class GreedyAssignment {
    private GreedyAssignment() {}

    static void apply(AssignmentIndex index) {
        List<Integer> topics = IntStream.range(0, index.topicCount())
                .boxed()
                .sorted(Comparator.comparingInt(topic -> members(index.subscribers(topic))))
                .toList();
        for (int topic : topics) {
            index.partitionsOf(topic)
                    .filter(partition -> index.before(partition) == AssignmentIndex.NO_OWNER)
                    .forEach(partition -> {
                        Cohort cohort = lightest(index, index.subscribers(topic), partition);
                        cohort.take(cohort.lightest(), topic);
                    });
        }
    }

    private static int members(List<Cohort> cohorts) {
        return cohorts.stream().mapToInt(Cohort::size).sum();
    }

    private static Cohort lightest(AssignmentIndex index, List<Cohort> cohorts, int partition) {
        Cohort best = cohorts.get(0);
        for (Cohort cohort : cohorts) {
            if (isBetter(index, cohort, best, partition)) {
                best = cohort;
            }
        }
        return best;
    }

    private static boolean isBetter(AssignmentIndex index, Cohort cohort, Cohort best, int partition) {
        int more = cohort.lightest().load() - best.lightest().load();
        return more < 0 || (more == 0 && index.isLocal(cohort, partition) && !index.isLocal(best, partition));
    }
}
