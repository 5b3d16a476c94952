package io.flotilla.sim.queue;

import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.RedriveDeadLetterRequest;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.rpc.BrokerCalls;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * The calls of {@link FilterOperator} for one queue. It binds the queue to the orders while they are being written, and
 * then redrives its dead letters, all together or one at a time. The requests may overlap, and outlast their timeout.
 */
final class BoundQueue {
    final GroupPlan group;

    private final QueueChecker checker;
    private final BrokerCalls calls;
    private final Random random;
    private final CreateQueueRequest creation;
    private int stepsBeforeCreation;

    /** Why the queue may not exist; empty once CreateQueue has succeeded. */
    private Optional<String> problem = Optional.of("there is no response");

    BoundQueue(QueueChecker checker, GroupPlan group, BrokerCalls calls, Random random) {
        this.checker = checker;
        this.group = group;
        this.calls = calls;
        this.random = random;
        this.stepsBeforeCreation = random.nextInt(30);
        this.creation = CreateQueueRequest.newBuilder()
                .setName(group.name())
                .setSource(TopicPlan.ORDERS)
                .setFilter(OrderFilter.drawn(random).text())
                .setFromBeginning(group.name().equals(TopicPlan.FROM_BEGINNING))
                .setReplicationFactor(3)
                .putAllConfigs(group.configs())
                .putConfigs("durability", "synced")
                .build();
    }

    boolean isCreated() {
        return problem.isEmpty();
    }

    Optional<String> uncreated() {
        return problem.map(text -> "CreateQueue has not succeeded for " + group.name() + ": " + text);
    }

    void step(boolean healed, boolean draining) {
        if (!isCreated()) {
            if (stepsBeforeCreation-- <= 0) {
                create();
            }
        } else if (draining || (!healed && random.nextInt(16) == 0)) {
            var request = RedriveQueueRequest.newBuilder().setName(group.name()).build();
            calls.rpc(Optional.empty(), QueuesServiceGrpc.getRedriveQueueMethod(), request)
                    .send(response -> {}, error -> {});
        } else if (!healed && random.nextInt(8) == 0) {
            checker.queues(group.deadLetterTopic(), group.deadLetterTopic()).forEach(this::redriveOldestTwice);
        }
    }

    private void create() {
        var request = creation.toBuilder();
        if (checker.logs.partitions(group.name()).isEmpty()) { // afterwards a fault may change it
            request.putConfigs("min.insync.replicas", "2");
        }
        calls.rpc(Optional.empty(), QueuesServiceGrpc.getCreateQueueMethod(), request.build())
                .send(response -> onCreated(), error -> problem = problem.map(any -> error.toString()));
    }

    private void onCreated() {
        if (isCreated()) {
            return;
        }
        problem = Optional.empty();
        checker.count("queues bound");
        for (SharePartitionHistory queue : checker.queues(group.name(), TopicPlan.ORDERS)) {
            checker.logs.defer(
                    List.of(queue.partition),
                    () -> queue.keptFrom = checker.logs.history(queue).trueHighWatermark());
        }
    }

    private void redriveOldestTwice(SharePartitionHistory letters) {
        letters.pending(checker.logs.history(letters).trueHighWatermark())
                .findFirst()
                .ifPresent(offset -> {
                    redrive(offset);
                    redrive(offset);
                });
    }

    private void redrive(long offset) {
        var request = RedriveDeadLetterRequest.newBuilder()
                .setName(group.name())
                .setOffset(offset)
                .build();
        calls.rpc(Optional.empty(), QueuesServiceGrpc.getRedriveDeadLetterMethod(), request)
                .send(
                        response -> checker.count(
                                response.getRedriven() ? "single letters redriven" : "letters already redriven"),
                        error -> {});
    }
}
