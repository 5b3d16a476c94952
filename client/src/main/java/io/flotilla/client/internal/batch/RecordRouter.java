package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Adds each record to its partition's queue once the topic's metadata is known. Owned by the producer's loop. */
final class RecordRouter {
    /** How long to wait for an unknown topic, which may have just been created through another broker. */
    static final long UNKNOWN_TOPIC_GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ProducerSettings settings;
    private final MetadataFollower metadata;
    private final RandomGenerator random;
    private final PartitionChooser.Factory choosers;
    private final Rejections rejections;
    private final BatchBuffers buffers;
    private final Map<String, TopicQueues> topics = new TreeMap<>();
    private final Map<String, Deque<PendingRecord>> unrouted = new TreeMap<>();
    private ClusterView view = ClusterView.EMPTY;
    /** The queues of all topics. The list is replaced, never modified. */
    private List<PartitionQueue> queues = List.of();

    /** Receives records that cannot be routed. */
    interface Rejections {
        void rejected(PendingRecord record, FlotillaError error);

        /** The queue's topic was deleted, so all its batches must fail. */
        void orphaned(PartitionQueue queue, FlotillaError error);
    }

    RecordRouter(ProducerSettings settings, Sender.Ports ports, Rejections rejections) {
        this.settings = settings;
        this.metadata = ports.metadata();
        this.random = ports.random();
        this.choosers = ports.choosers();
        this.rejections = rejections;
        this.buffers = new BatchBuffers(settings.batching());
    }

    void route(PendingRecord record) {
        TopicQueues queues = topics.get(record.topic());
        if (queues == null || record.partition() >= queues.partitions()) {
            metadata.follow(record.topic());
            unrouted.computeIfAbsent(record.topic(), topic -> new ArrayDeque<>())
                    .add(record);
            return;
        }
        queues.add(record);
    }

    /** Applies new metadata: routes the records that waited for it, and fails those of deleted topics. */
    void refresh(ClusterView now) {
        if (now == view) {
            return;
        }
        view = now;
        for (TopicQueues queues : new ArrayList<>(topics.values())) {
            TopicView topic = now.topic(queues.view.name());
            if (topic != null && topic.id().equals(queues.view.id())) {
                queues.follow(topic);
            } else {
                topics.remove(queues.view.name());
                queues.queues.forEach(queue -> rejections.orphaned(queue, gone(queues.view)));
            }
        }
        for (TopicView topic : now.topics()) {
            if (metadata.follows(topic.name())) {
                topics.computeIfAbsent(topic.name(), name -> new TopicQueues(topic));
            }
        }
        for (String topic : List.copyOf(unrouted.keySet())) {
            Deque<PendingRecord> waiting = topics.containsKey(topic) ? unrouted.remove(topic) : null;
            if (waiting != null) {
                waiting.forEach(this::route);
            }
        }
        List<PartitionQueue> all = new ArrayList<>();
        topics.values().forEach(topic -> all.addAll(topic.queues));
        queues = all;
    }

    private static FlotillaError gone(TopicView topic) {
        return FlotillaError.notApplied(
                ErrorCode.UNKNOWN_TOPIC_ID, "topic " + topic.name() + " with id " + topic.id() + " was deleted");
    }

    /** Rejects records whose topic or partition has not appeared in time. Returns nanoseconds until the next expiry. */
    long expire(long nowNanos) {
        long next = Long.MAX_VALUE;
        for (Deque<PendingRecord> queue : unrouted.values()) {
            long timeout = timeoutNanos();
            while (!queue.isEmpty() && nowNanos - queue.peekFirst().enqueuedNanos() >= timeout) {
                PendingRecord record = queue.removeFirst();
                rejections.rejected(record, unroutable(record));
            }
            if (!queue.isEmpty()) {
                next = Math.min(next, queue.peekFirst().enqueuedNanos() + timeout - nowNanos);
            }
        }
        unrouted.values().removeIf(Deque::isEmpty);
        return next;
    }

    private long timeoutNanos() {
        long blockNanos = TimeUnit.MILLISECONDS.toNanos(settings.batching().maxBlockMs());
        return metadata.isSettled() ? Math.min(UNKNOWN_TOPIC_GRACE_NANOS, blockNanos) : blockNanos;
    }

    private FlotillaError unroutable(PendingRecord record) {
        TopicView topic = view.topic(record.topic());
        if (topic != null) {
            return FlotillaError.notApplied(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    "partition " + record.partition() + " does not exist: topic " + record.topic()
                            + " has partitions 0 to " + (topic.partitions().size() - 1));
        }
        return metadata.isSettled()
                ? metadata.missing(record.topic(), "topic " + record.topic() + " does not exist; create it first")
                : FlotillaError.notApplied(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "no metadata received for topic " + record.topic() + " within max.block.ms "
                                + settings.batching().maxBlockMs() + "; check bootstrap.servers");
    }

    /** The queues of all followed topics that exist. */
    List<PartitionQueue> queues() {
        return queues;
    }

    /** Whether any record is waiting for metadata. */
    boolean hasUnrouted() {
        return !unrouted.isEmpty();
    }

    /** Removes and returns the records that are waiting for metadata. */
    List<PendingRecord> removeUnrouted() {
        List<PendingRecord> removed = new ArrayList<>();
        unrouted.values().forEach(removed::addAll);
        unrouted.clear();
        return removed;
    }

    /** The partition queues of one topic id. */
    private final class TopicQueues implements PartitionChooser.TopicPartitions {
        private final List<PartitionQueue> queues = new ArrayList<>();
        private TopicView view;
        private final PartitionChooser chooser;

        TopicQueues(TopicView view) {
            this.view = view;
            this.chooser = choosers.forTopic(view.name());
            follow(view);
        }

        void follow(TopicView changed) {
            view = changed;
            var limits = BatchSizer.Limits.of(settings.batching(), changed.configs());
            while (queues.size() < changed.partitions().size()) {
                PartitionQueue.Key key = new PartitionQueue.Key(changed.name(), changed.id(), queues.size());
                queues.add(new PartitionQueue(
                        key,
                        settings,
                        new Backoff(settings.delivery().timing().retries(), random::nextDouble),
                        buffers));
            }
            queues.forEach(queue -> queue.setLimits(limits));
        }

        int partitions() {
            return queues.size();
        }

        void add(PendingRecord record) {
            if (record.partition() != PendingRecord.ANY_PARTITION) {
                queues.get(record.partition()).add(record);
                return;
            }
            int chosen;
            try {
                chosen = chooser.choose(record, this);
            } catch (RuntimeException e) {
                rejections.rejected(record, partitionerError("the partitioner threw " + e));
                return;
            }
            if (chosen < 0 || chosen >= queues.size()) {
                rejections.rejected(
                        record,
                        partitionerError("the partitioner chose partition " + chosen + " of topic " + view.name()
                                + ", which has partitions 0 to " + (queues.size() - 1)));
            } else {
                queues.get(chosen).add(record);
            }
        }

        private static FlotillaError partitionerError(String message) {
            return FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message);
        }

        @Override
        public int count() {
            return queues.size();
        }

        @Override
        public boolean hasLeader(int partition) {
            return partition < view.partitions().size()
                    && view.partitions().get(partition).hasLeader();
        }

        @Override
        public int queuedBatches(int partition) {
            return queues.get(partition).queuedBatches();
        }
    }
}
