package io.flotilla.sim.queue;

import io.flotilla.proto.v1.DescribeQueueResponse;
import io.flotilla.proto.v1.SharePartitionDescription;
import io.flotilla.sim.client.TopicPlan;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/** In a healed cluster, DescribeQueue reports the committed counts, unless they have changed during the request. */
final class CountsAgree implements QueuePredicate {
    private static final int COMPARISONS = 3;

    private final QueueChecker checker;
    private int compared;

    private record Counts(long depth, long deadLetters, long deadLettered, long purged) {}

    CountsAgree(QueueChecker checker) {
        this.checker = checker;
    }

    boolean needsComparisons() {
        return compared < COMPARISONS && checker.ofQueue().stream().allMatch(checker.logs::isIntact);
    }

    /** Returns the check of the response. */
    Consumer<DescribeQueueResponse> onDescribing() {
        Counts before = committed();
        long endsBefore = ends();
        boolean current = isCurrent();
        return response -> {
            if (current
                    && isCurrent()
                    && before.equals(committed())
                    && endsBefore == ends()
                    && response.hasDepth()
                    && response.hasDeadLetters()) {
                List<SharePartitionDescription> partitions = response.getSharePartitionsList();
                var reported = new Counts(
                        response.getDepth(),
                        response.getDeadLetters(),
                        partitions.stream()
                                .mapToLong(SharePartitionDescription::getDeadLettered)
                                .sum(),
                        partitions.stream()
                                .mapToLong(SharePartitionDescription::getPurged)
                                .sum());
                check(reported.equals(before), "DescribeQueue reports %s instead of %s", reported, before);
                checker.count("descriptions compared");
                compared++;
            }
        };
    }

    private boolean isCurrent() {
        return checker.ofQueue().stream()
                .allMatch(queue ->
                        checker.logs.committed.isCurrent(queue.partition) && checker.logs.isStateCurrent(queue));
    }

    /** Tells an unchanged depth from one that has risen and fallen. */
    private long ends() {
        return checker.ofQueue().stream().mapToLong(this::end).sum();
    }

    private long end(SharePartitionHistory queue) {
        return checker.logs.history(queue).trueHighWatermark();
    }

    private Counts committed() {
        ToLongFunction<SharePartitionHistory> depth =
                queue -> queue.pending(end(queue)).count();
        return new Counts(
                sum(TopicPlan.QUEUE, depth),
                sum(TopicPlan.QUEUE_DEAD_LETTERS, depth),
                sum(TopicPlan.QUEUE, queue -> queue.progress().getDeadLettered()),
                sum(TopicPlan.QUEUE, queue -> queue.progress().getPurged()));
    }

    private long sum(String group, ToLongFunction<SharePartitionHistory> count) {
        return checker.ofQueue().stream()
                .filter(queue -> queue.group.name().equals(group))
                .mapToLong(count)
                .sum();
    }
}
