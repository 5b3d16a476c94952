package io.flotilla.cli.reassign;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.flotilla.cli.common.PartitionsFile;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigKey;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Executes, verifies or cancels one plan of reassignments between brokers. */
final class ReassignmentRun {
    private static final String RATE = BrokerConfigKey.FOLLOWER_REPLICATION_THROTTLED_RATE.key();
    /** Keeps a request far below the controller's limit of 1 MiB per command. */
    private static final int PARTITIONS_AT_ONCE_MAX = 1000;

    private final Admin admin;
    private final Map<TopicPartition, List<Integer>> targets;
    private final Map<String, TopicId> topicIds;
    private final PrintWriter out;

    ReassignmentRun(Admin admin, Map<TopicPartition, List<Integer>> targets, PrintWriter out) {
        this(admin, targets, Map.of(), out);
    }

    /** @param topicIds the topics from which the plan was computed; one that is deleted meanwhile leaves the plan */
    ReassignmentRun(
            Admin admin, Map<TopicPartition, List<Integer>> targets, Map<String, TopicId> topicIds, PrintWriter out) {
        this.admin = admin;
        this.topicIds = topicIds;
        this.targets = new TreeMap<>(targets);
        this.out = out;
    }

    /** Starts the reassignments. Returns 1 if any is rejected. */
    int execute(@Nullable Long throttle) throws JsonProcessingException {
        prepare(throttle);
        int rejected = alter(targets);
        out.println("started reassigning " + (targets.size() - rejected) + " of " + targets.size() + " partitions");
        out.flush();
        return rejected == 0 ? 0 : 1;
    }

    /**
     * Starts reassignments as earlier ones complete, and waits for all. One whose partition has been reassigned
     * meanwhile is skipped. Returns 1 if any is rejected, changed or cancelled.
     *
     * @param unstarted the part of the plan that is not in progress yet
     */
    int runToCompletion(Map<TopicPartition, List<Integer>> unstarted, int movesMax) throws JsonProcessingException {
        prepare(null);
        return await(new TreeMap<>(unstarted), movesMax);
    }

    private void prepare(@Nullable Long throttle) throws JsonProcessingException {
        Map<TopicPartition, List<Integer>> present =
                CurrentReplicas.beforeMoves(CurrentReplicas.of(topics()), admin.listPartitionReassignments());
        present.keySet().retainAll(targets.keySet());
        out.println("Current partition replica assignment, to save for a rollback");
        out.println(PartitionsFile.text(present));
        out.println();
        if (throttle != null) {
            Set<Integer> brokers = new TreeSet<>(); // every broker that may receive a replica
            targets.values().forEach(brokers::addAll);
            limit(brokers, ConfigChange.set(RATE, Long.toString(throttle)));
            out.println("new replicas fetch at most " + throttle
                    + " bytes/s on each broker; --verify removes the throttle");
        }
    }

    /** Prints the progress and removes throttles that are no longer needed. Returns 0 if all partitions are done. */
    int verify(boolean preserveThrottles) {
        ReassignmentProgress now = progress();
        targets.keySet().forEach(partition -> out.println(partition + ": " + now.state(partition)));
        if (!preserveThrottles) {
            removeThrottles(now);
        }
        boolean all = now.done() == targets.size();
        out.println(
                all
                        ? "all " + targets.size() + " partitions match the target assignment"
                        : (targets.size() - now.done()) + " of " + targets.size()
                                + " partitions do not match the target assignment yet");
        out.flush();
        return all ? 0 : 1;
    }

    /**
     * Waits for completion, printing progress every two seconds. Returns 1 if a reassignment was changed or cancelled.
     */
    int await() {
        return await(new TreeMap<>(), 0);
    }

    private int await(NavigableMap<TopicPartition, List<Integer>> unstarted, int movesMax) {
        ReassignmentProgress first = progress();
        ReassignmentProgress now = first;
        while (now.moving() > 0 || !unstarted.isEmpty()) {
            Map<TopicPartition, List<Integer>> batch = new TreeMap<>();
            for (int moving = now.moving(); moving < movesMax && !unstarted.isEmpty(); moving++) {
                Map.Entry<TopicPartition, List<Integer>> next = unstarted.pollFirstEntry();
                if (targets.containsKey(next.getKey())
                        && Objects.equals(first.assignment(next.getKey()), now.assignment(next.getKey()))) {
                    batch.put(next.getKey(), next.getValue());
                }
            }
            if (alter(batch) > 0) {
                unstarted.clear();
            } else if (!batch.isEmpty()) {
                out.println("started reassigning " + batch.size() + " of " + targets.size() + " partitions");
            }

            out.println(now.done() + " of " + targets.size() + " partitions have moved");
            out.flush();
            try {
                TimeUnit.SECONDS.sleep(2);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return 1;
            }
            now = progress();
        }
        List<TopicPartition> offTarget = now.offTarget();
        for (TopicPartition partition : offTarget) {
            out.println(partition + ": " + now.state(partition));
        }
        out.println(
                offTarget.isEmpty()
                        ? "all " + targets.size() + " partitions have moved"
                        : offTarget.size() + " of " + targets.size() + " partitions do not match the target assignment:"
                                + " their reassignments were rejected, cancelled or changed");
        out.flush();
        return offTarget.isEmpty() ? 0 : 1;
    }

    /** Cancels the plan's reassignments. Returns 0 if none is still ongoing. */
    int cancel(boolean preserveThrottles) {
        Map<TopicPartition, List<Integer>> moving = new TreeMap<>();
        for (PartitionReassignment move : admin.listPartitionReassignments()) {
            if (targets.containsKey(move.partition())) {
                moving.put(move.partition(), List.of());
            }
        }
        int rejected = moving.isEmpty() ? 0 : alter(moving);
        ReassignmentProgress now = progress();
        if (!preserveThrottles) {
            removeThrottles(now);
        }
        int left = now.underWay();
        out.println("cancelled " + (moving.size() - rejected) + " reassignments: " + (moving.size() - left)
                + " partitions are rolled back");
        if (left > 0) {
            out.println(left + " keep their new replicas until enough original replicas are in sync; cancel again to"
                    + " check, and to remove the throttle once they are");
        }
        out.flush();
        return left == 0 ? 0 : 1;
    }

    private int alter(Map<TopicPartition, List<Integer>> wanted) {
        int rejected = 0;
        Map<TopicPartition, List<Integer>> batch = new TreeMap<>();
        for (Map.Entry<TopicPartition, List<Integer>> one : wanted.entrySet()) {
            batch.put(one.getKey(), one.getValue());
            if (batch.size() == PARTITIONS_AT_ONCE_MAX) {
                rejected += send(batch);
                batch.clear();
            }
        }
        return batch.isEmpty() ? rejected : rejected + send(batch);
    }

    private int send(Map<TopicPartition, List<Integer>> batch) {
        int rejected = 0;
        for (OperationResult<TopicPartition> result : admin.alterPartitionReassignments(batch)) {
            if (result.error().isPresent()
                    && isRejection(result.subject(), result.error().get().code())) {
                rejected++;
                out.println(result.subject() + ": " + result.error().get().code() + ": "
                        + result.error().get().message());
            }
        }
        return rejected;
    }

    private boolean isRejection(TopicPartition partition, ErrorCode code) {
        boolean deleted = code == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && topicIds.containsKey(partition.topic());
        return !deleted && code != ErrorCode.NO_REASSIGNMENT_IN_PROGRESS;
    }

    /** Lists reassignments before replicas, so that one that completes in between is not mistaken for cancelled. */
    private ReassignmentProgress progress() {
        List<PartitionReassignment> moves = admin.listPartitionReassignments();
        Map<String, TopicDescription> topics = topics();
        targets.keySet().removeIf(partition -> isDeleted(partition.topic(), topics.get(partition.topic())));
        return new ReassignmentProgress(targets, CurrentReplicas.of(topics), moves);
    }

    private boolean isDeleted(String topic, @Nullable TopicDescription current) {
        TopicId planned = topicIds.get(topic);
        return planned != null && (current == null || !current.id().equals(planned));
    }

    private Map<String, TopicDescription> topics() {
        return existingTopics(admin, targets.keySet());
    }

    /** Describes those of the partitions' topics that exist. */
    static Map<String, TopicDescription> existingTopics(Admin admin, Collection<TopicPartition> partitions) {
        Set<String> names = new TreeSet<>();
        partitions.forEach(partition -> names.add(partition.topic()));
        try {
            return admin.describeTopics(names);
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
                throw e;
            }
            Map<String, TopicDescription> topics = new TreeMap<>(admin.describeTopics());
            topics.keySet().retainAll(names);
            return topics;
        }
    }

    /** Removes the throttles, except on brokers where another reassignment still needs them. */
    private void removeThrottles(ReassignmentProgress now) {
        limit(now.settledBrokers(), ConfigChange.delete(RATE));
    }

    private void limit(Set<Integer> brokers, ConfigChange change) {
        Set<Integer> known = new TreeSet<>();
        admin.describeCluster().brokers().forEach(broker -> known.add(broker.id()));
        Map<ConfigResource, List<ConfigChange>> changes = new TreeMap<>();
        for (int broker : brokers) {
            if (known.contains(broker)) {
                changes.put(ConfigResource.broker(broker), List.of(change));
            }
        }
        if (!changes.isEmpty()) {
            admin.alterConfigs(changes).forEach(OperationResult::orThrow);
        }
    }
}
