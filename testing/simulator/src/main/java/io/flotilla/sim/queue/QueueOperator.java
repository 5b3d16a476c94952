package io.flotilla.sim.queue;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.v1.AlterQueueRequest;
import io.flotilla.proto.v1.CancelJobRequest;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Creates a small queue through QueuesService. During the faults it redrives and purges it, cancels jobs, and in some
 * runs deletes its topic and creates the queue again. Its requests may overlap, and outlast their timeout.
 */
final class QueueOperator {
    private static final String BYTES_MAX = "partition.max.bytes";
    private static final long STEP_NANOS = 500 * World.MS;

    private final QueueChecker checker;
    private final Operator operator;
    private final CountsAgree counts;
    private final StubClient client;
    private final BrokerCalls calls;
    private final CreateQueueRequest creation;
    private final boolean deletes;
    private Phase phase = Phase.FAULTS;
    private long deletionNanos;

    /** As of the last CreateQueue that succeeded. */
    private List<PartitionId> created = List.of();

    enum Phase {
        FAULTS,
        IDLE,
        COUNTING,
        DRAINING
    }

    QueueOperator(ClientContext context, QueueChecker checker, Operator operator, int host) {
        this.checker = checker;
        this.operator = operator;
        this.counts = new CountsAgree(checker);
        this.client = new StubClient(context.wire(), context.bootstrap(), host, "queue operator");
        Random random = client.random();
        this.calls =
                new BrokerCalls(context.wire(), context.bootstrap(), client.process(), random, any -> Optional.empty());
        this.deletionNanos = random.nextInt(2) == 0
                ? Long.MAX_VALUE
                : context.world().random("queue deletion").nextLong(40 * World.SECOND);
        this.deletes = deletionNanos != Long.MAX_VALUE;
        this.creation = CreateQueueRequest.newBuilder()
                .setName(TopicPlan.QUEUE)
                .setPartitions(context.names().size())
                .setReplicationFactor(3)
                .putAllConfigs(checker.groups.get(0).configs())
                .putConfigs("durability", "synced")
                .putConfigs("min.insync.replicas", "2")
                .putConfigs(BYTES_MAX, Integer.toString((16 << 10) << random.nextInt(2)))
                .putConfigs("retention.ms", random.nextBoolean() ? "3000" : "-1")
                .putConfigs("cleanup.policy", random.nextInt(3) == 0 ? "compact,delete" : "delete")
                .putConfigs("min.cleanable.dirty.ratio", "0.1")
                .build();
        client.process().every(STEP_NANOS, this::step);
    }

    void enter(Phase next) {
        phase = next;
    }

    boolean needsComparisons() {
        return counts.needsComparisons();
    }

    void kill() {
        client.kill();
    }

    private void step() {
        List<PartitionId> partitions = checker.logs.partitions(TopicPlan.QUEUE);
        if (partitions.isEmpty()) {
            send(
                    "CreateQueue",
                    calls.rpc(Optional.empty(), QueuesServiceGrpc.getCreateQueueMethod(), creation),
                    response -> {});
        } else if (!partitions.equals(created)) { // a fault may have changed min.insync.replicas
            var repeated =
                    creation.toBuilder().removeConfigs("min.insync.replicas").build();
            send(
                    "CreateQueue",
                    calls.rpc(Optional.empty(), QueuesServiceGrpc.getCreateQueueMethod(), repeated),
                    response -> created = partitions);
        } else if (phase == Phase.FAULTS) {
            disturb(client.random().nextInt(80));
        } else if (phase == Phase.COUNTING) {
            var request =
                    DescribeQueueRequest.newBuilder().setName(TopicPlan.QUEUE).build();
            send(
                    "DescribeQueue",
                    calls.rpc(Optional.empty(), QueuesServiceGrpc.getDescribeQueueMethod(), request),
                    counts.onDescribing());
        } else if (phase == Phase.DRAINING) {
            redrive();
        }
    }

    private void disturb(int kind) {
        if (kind < 8) {
            redrive();
        } else if (kind < 12) {
            boolean letters = kind < 10;
            checker.jobs.onPurging(letters ? TopicPlan.QUEUE_DEAD_LETTERS : TopicPlan.QUEUE);
            var request = PurgeQueueRequest.newBuilder()
                    .setName(TopicPlan.QUEUE)
                    .setDeadLetters(letters)
                    .build();
            send(
                    "PurgeQueue",
                    calls.rpc(Optional.empty(), QueuesServiceGrpc.getPurgeQueueMethod(), request),
                    response -> {});
        } else if (kind < 28 && !deletes) {
            // A late request could reach another job of a recreated topic.
            cancel();
        } else if (client.process().clock().nanos() >= deletionNanos && operator.delete(TopicPlan.QUEUE)) {
            deletionNanos = Long.MAX_VALUE;
            checker.count("deletions of the topic");
        }
    }

    /** Cancels a job in any state, scanned or not. */
    private void cancel() {
        SharePartitionHistory queue =
                checker.queue(TopicPlan.QUEUE, created.get(client.random().nextInt(created.size())));
        long[] offsets =
                queue.pending(checker.logs.history(queue).trueHighWatermark()).toArray();
        if (offsets.length == 0) {
            return;
        }
        RecordHistory job = queue.record(offsets[client.random().nextInt(offsets.length)]);
        job.cancelled = true;
        var request = CancelJobRequest.newBuilder()
                .setName(TopicPlan.QUEUE)
                .setPartition(queue.partition.partition())
                .setOffset(job.offset)
                .build();
        send(
                "CancelJob",
                calls.rpc(Optional.empty(), QueuesServiceGrpc.getCancelJobMethod(), request),
                response -> checker.jobs.onCancelled(job));
    }

    private void redrive() {
        var request = RedriveQueueRequest.newBuilder().setName(TopicPlan.QUEUE).build();
        send(
                "RedriveQueue",
                calls.rpc(Optional.empty(), QueuesServiceGrpc.getRedriveQueueMethod(), request),
                response -> {});
    }

    /** A queue stays full behind the stuck worker, or while its failed jobs wait for a full dead-letter topic. */
    private void raiseLimit() {
        var request = AlterQueueRequest.newBuilder()
                .setName(TopicPlan.QUEUE)
                .addChanges(ConfigChange.newBuilder().setKey(BYTES_MAX))
                .build();
        send(
                "AlterQueue",
                calls.rpc(Optional.empty(), QueuesServiceGrpc.getAlterQueueMethod(), request),
                response -> {});
    }

    private <R> void send(String method, BrokerCalls.Call<R> call, Consumer<R> onResponse) {
        Trace trace = client.process().world().trace();
        trace.say("queue operator", "calls %s", method);
        call.send(onResponse, error -> {
            trace.say("queue operator", "%s failed: %s", method, error);
            if (phase == Phase.DRAINING && error.code() == ErrorCode.POLICY_VIOLATION) {
                raiseLimit();
            }
        });
    }
}
