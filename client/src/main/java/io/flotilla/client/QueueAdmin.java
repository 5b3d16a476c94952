package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.proto.v1.AlterQueueRequest;
import io.flotilla.proto.v1.CancelJobRequest;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.DeleteQueueRequest;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.DescribeQueueResponse;
import io.flotilla.proto.v1.ListQueuesRequest;
import io.flotilla.proto.v1.ListedQueue;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.RedriveDeadLetterRequest;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.proto.v1.RedriveQueueResponse;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Administers queues. Calls block the calling thread and go to any broker. Owned and closed by an {@link Admin}.
 * Thread-safe.
 *
 * <p>Every method throws {@link FlotillaException} on failure, with RESOURCE_NOT_FOUND for an unknown queue. A result
 * omits the work of an attempt whose response was lost.
 */
public final class QueueAdmin {
    private static final String SOURCE = GroupConfigKey.SHARE_SOURCE_TOPIC.key();
    private static final String PAUSED = GroupConfigKey.SHARE_PAUSED.key();

    private final AdminCalls calls;

    QueueAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /** Creates a queue with the default settings; false if it existed. */
    public boolean createQueue(String name) {
        return createQueue(name, 0, 0, Map.of());
    }

    /**
     * Creates a queue; false if it existed. Fails with TOPIC_ALREADY_EXISTS if it differs from a given setting, or an
     * unrelated topic or group has its name. Adopts an auto-created topic that no other group reads.
     *
     * @param partitions 0 for the cluster's default
     * @param replicationFactor 0 for the cluster's default
     * @param configs topic configs and share.* group configs
     */
    public boolean createQueue(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        return createQueue(name, partitions, replicationFactor, configs, false).created();
    }

    /**
     * As {@link #createQueue(String, int, int, Map)}.
     *
     * @param adopt whether to turn the records of any existing topic of this name into jobs
     */
    public CreateQueueResult createQueue(
            String name, int partitions, int replicationFactor, Map<String, String> configs, boolean adopt) {
        return create(request(name, partitions, replicationFactor, configs).setAdopt(adopt));
    }

    /** Creates a queue that is bound to a topic, with the default settings; false if it existed. */
    public boolean createQueue(String name, QueueSource source) {
        return createQueue(name, source, 0, 0, Map.of(), false).created();
    }

    /** As {@link #createQueue(String, int, int, Map, boolean)}, for a queue that is bound to a topic. */
    public CreateQueueResult createQueue(
            String name,
            QueueSource source,
            int partitions,
            int replicationFactor,
            Map<String, String> configs,
            boolean adopt) {
        return create(request(name, partitions, replicationFactor, configs)
                .setAdopt(adopt)
                .putConfigs(SOURCE, source.topic()) // a broker of 1.1.0 refuses it, but would ignore the fields
                .setSource(source.topic())
                .setFilter(source.filter())
                .setFromBeginning(source.fromBeginning()));
    }

    private static CreateQueueRequest.Builder request(
            String name, int partitions, int replicationFactor, Map<String, String> configs) {
        return CreateQueueRequest.newBuilder()
                .setName(name)
                .setPartitions(partitions)
                .setReplicationFactor(replicationFactor)
                .putAllConfigs(configs);
    }

    private CreateQueueResult create(CreateQueueRequest.Builder request) {
        var response = calls.call(QueuesServiceGrpc.getCreateQueueMethod(), request.build());
        return new CreateQueueResult(
                response.getCreated(), response.getAdopted(), List.copyOf(response.getWarningsList()));
    }

    /** The sorted names of the queues that the caller may describe. */
    public List<String> listQueues() {
        return calls
                .call(QueuesServiceGrpc.getListQueuesMethod(), ListQueuesRequest.getDefaultInstance())
                .getQueuesList()
                .stream()
                .map(ListedQueue::getName)
                .toList();
    }

    /** Returns a queue's settings and counts. */
    public QueueDescription describeQueue(String name) {
        var queue = calls.call(
                QueuesServiceGrpc.getDescribeQueueMethod(),
                DescribeQueueRequest.newBuilder().setName(name).build());
        return new QueueDescription(
                name,
                queue.getPartitions(),
                queue.getReplicationFactor(),
                new TreeMap<>(queue.getConfigsMap()),
                queue.hasDepth() ? OptionalLong.of(queue.getDepth()) : OptionalLong.empty(),
                queue.hasOldestAgeMs() ? OptionalLong.of(queue.getOldestAgeMs()) : OptionalLong.empty(),
                queue.getLocked(),
                queue.getWaiting(),
                queue.getDeadLettering(),
                queue.hasDeadLetters() ? OptionalLong.of(queue.getDeadLetters()) : OptionalLong.empty(),
                List.copyOf(queue.getWarningsList()),
                queue.getSource(),
                queue.getFilter(),
                queue.getPaused());
    }

    /**
     * Adds partitions and changes configs. Deleting a config restores the default of a new queue.
     *
     * @param partitions the new total; 0 keeps it
     */
    public void alterQueue(String name, int partitions, List<ConfigChange> changes) {
        var request = AlterQueueRequest.newBuilder().setName(name).setPartitions(partitions);
        for (ConfigChange change : changes) {
            var added = request.addChangesBuilder().setKey(change.key());
            change.value().ifPresent(added::setValue);
        }
        try {
            calls.call(QueuesServiceGrpc.getAlterQueueMethod(), request.build());
        } catch (FlotillaException e) {
            // Only the text identifies a broker of 1.1.0, and the caller may lack the permission to read the level.
            throw e.error().message().contains("unknown group config '" + PAUSED + "'")
                    ? FlotillaError.notApplied(
                                    ErrorCode.UNSUPPORTED_VERSION,
                                    "pausing a queue needs feature level " + FeatureRange.BOUND_QUEUES
                                            + "; upgrade all nodes, then run 'flotilla features --upgrade'")
                            .exception()
                    : e;
        }
    }

    /** Stops the delivery of jobs. Until it is resumed, a job that fails does not use up an attempt. */
    public void pauseQueue(String name) {
        alterQueue(name, 0, List.of(ConfigChange.set(PAUSED, "true")));
    }

    /** Ends a pause, if there is one. */
    public void resumeQueue(String name) {
        alterQueue(name, 0, List.of(ConfigChange.delete(PAUSED)));
    }

    /** Removes all unfinished jobs, even locked ones, and returns their number. */
    public long purgeQueue(String name) {
        return purge(name, false);
    }

    /** Removes all dead letters, and returns their number. */
    public long purgeDeadLetters(String name) {
        return purge(name, true);
    }

    private long purge(String name, boolean deadLetters) {
        var request = PurgeQueueRequest.newBuilder().setName(name).setDeadLetters(deadLetters);
        // Fixes the end first, so that a retry spares the jobs that were published in between.
        var end = calls.call(
                QueuesServiceGrpc.getPurgeQueueMethod(), request.setDryRun(true).build());
        request.setDryRun(false)
                .addAllEndOffsets(end.getEndOffsetsList())
                .setTopicId(end.getTopicId())
                .addAllSourceEndOffsets(end.getSourceEndOffsetsList())
                .setSourceTopicId(end.getSourceTopicId());
        return calls.call(QueuesServiceGrpc.getPurgeQueueMethod(), request.build())
                .getPurged();
    }

    /**
     * Moves the dead letters that exist now back into the queue, and returns their number. A failure can duplicate a
     * job, but loses none.
     */
    public long redriveQueue(String name) {
        var response = RedriveQueueResponse.getDefaultInstance();
        long redriven = 0;
        try {
            while (!response.getDone()) {
                var request = RedriveQueueRequest.newBuilder()
                        .setName(name)
                        .addAllEndOffsets(response.getEndOffsetsList())
                        .setTopicId(response.getTopicId());
                response = calls.call(QueuesServiceGrpc.getRedriveQueueMethod(), request.build());
                redriven += response.getRedriven();
            }
            return redriven;
        } catch (FlotillaException e) {
            throw redriven == 0
                    ? e
                    : FlotillaError.unknown(
                                    e.error().code(),
                                    "the redrive stopped after " + redriven + " dead letters: "
                                            + e.error().message())
                            .exception();
        }
    }

    /**
     * Removes one job, unless it is locked and ordered by key. Its partition and offset are those that its producer
     * got.
     */
    public CancelResult cancelJob(String name, int partition, long offset) {
        return cancel(name, "", partition, offset, false);
    }

    /** As {@link #cancelJob(String, int, long)}, for a job in a bound queue's source or in its own topic. */
    public CancelResult cancelJob(String name, TopicPartition partition, long offset) {
        return cancel(name, partition.topic(), partition.partition(), offset, false);
    }

    /** Removes one dead letter; false if it was already redriven or removed. */
    public boolean deleteDeadLetter(String name, DeadLetterId letter) {
        return cancel(name, "", letter.partition(), letter.offset(), true).cancelled();
    }

    private CancelResult cancel(String name, String topic, int partition, long offset, boolean deadLetter) {
        var request = CancelJobRequest.newBuilder()
                .setTopic(topic)
                .setName(name)
                .setPartition(partition)
                .setOffset(offset)
                .setDeadLetter(deadLetter);
        var response = calls.call(QueuesServiceGrpc.getCancelJobMethod(), request.build());
        return new CancelResult(response.getCancelled(), response.getLocked());
    }

    /** Moves one dead letter back into the queue; false if it was already redriven or removed. */
    public boolean redriveDeadLetter(String name, DeadLetterId letter) {
        var request = RedriveDeadLetterRequest.newBuilder()
                .setName(name)
                .setPartition(letter.partition())
                .setOffset(letter.offset());
        return calls.call(QueuesServiceGrpc.getRedriveDeadLetterMethod(), request.build())
                .getRedriven();
    }

    /** Up to 10 dead letters that are neither redriven nor removed. */
    public List<DeadLetterId> oldestDeadLetters(String name) {
        return details(name).getOldestDeadLettersList().stream()
                .map(letter -> new DeadLetterId(letter.getPartition(), letter.getOffset()))
                .toList();
    }

    /** Up to 1,000 workers that asked for jobs in the last 5 minutes, the most recent first. */
    public List<QueueWorker> listWorkers(String name) {
        return details(name).getWorkersList().stream()
                .map(worker -> new QueueWorker(
                        worker.getProtocol(), worker.getClientId(), worker.getHost(), worker.getLastRequestAgeMs()))
                .toList();
    }

    private DescribeQueueResponse details(String name) {
        var request = DescribeQueueRequest.newBuilder().setName(name).setDetails(true);
        return calls.call(QueuesServiceGrpc.getDescribeQueueMethod(), request.build());
    }

    /** Deletes a queue with its jobs, dead letters and configs; false if no part of it existed. */
    public boolean deleteQueue(String name) {
        var request = DeleteQueueRequest.newBuilder().setName(name);
        return calls.call(QueuesServiceGrpc.getDeleteQueueMethod(), request.build())
                .getDeleted();
    }
}
