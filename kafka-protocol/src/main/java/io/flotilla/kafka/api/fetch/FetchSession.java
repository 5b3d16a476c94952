package io.flotilla.kafka.api.fetch;

import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.metadata.PartitionChanges;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.id.TopicName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a client fetches (KIP-227). A request polls only the active partitions. A partition becomes
 * inactive once the client has been sent its high watermark and fetches from there. It becomes active again when its
 * watch reports a change, a request names it, or its metadata changes.
 *
 * <p>A fetch without a session uses one that is never cached. Used by one request at a time, and closed by the
 * {@link FetchSessionCache}.
 */
final class FetchSession {
    private static final Comparator<SessionPartition> READ_ORDER =
            Comparator.comparingLong(partition -> partition.position);

    final String principal;
    final boolean usesTopicIds;

    /** Assigned by the cache; 0 before. */
    int id;

    private Map<SessionPartition.Key, SessionPartition> partitions = new HashMap<>();
    private List<SessionPartition> active = new ArrayList<>();

    /** Partitions whose watch has fired. The partition loops add each one at most once per poll. */
    private final Queue<SessionPartition> changed = new ConcurrentLinkedQueue<>();

    private volatile @Nullable Runnable waiter;
    private long nextPosition;
    private int peakSize;
    private boolean hasInvalidName;

    // The metadata revision, ACLs and client address with which the idle partitions were last polled.
    private long revision = -1;
    private Authorizer.@Nullable Version acls;
    private String host = "";

    FetchSession(String principal, boolean usesTopicIds) {
        this.principal = principal;
        this.usesTopicIds = usesTopicIds;
    }

    int size() {
        return partitions.size();
    }

    /** False once a request has named an overlong topic, which would break the cache's memory bound. */
    boolean isCacheable() {
        return !hasInvalidName;
    }

    /** Adds or updates the partitions that the request names. */
    void add(FetchRequestData request) {
        for (FetchTopic topic : request.topics()) {
            TopicReference reference = reference(topic.topic(), topic.topicId());
            hasInvalidName |= reference.name().length() > TopicName.LENGTH_MAX;
            for (FetchPartition wanted : topic.partitions()) {
                var key = new SessionPartition.Key(reference, wanted.partition());
                SessionPartition partition = partitions.get(key);
                if (partition == null) {
                    partition = new SessionPartition(key, this::onChange);
                    partition.position = nextPosition++;
                    partitions.put(key, partition);
                }
                partition.update(wanted);
                activate(partition);
            }
        }
        peakSize = Math.max(peakSize, partitions.size());
    }

    /** Removes the request's forgotten partitions. */
    void forget(FetchRequestData request) {
        for (ForgottenTopic topic : request.forgottenTopicsData()) {
            TopicReference reference = reference(topic.topic(), topic.topicId());
            for (int index : topic.partitions()) {
                SessionPartition partition = partitions.remove(new SessionPartition.Key(reference, index));
                if (partition != null) {
                    partition.watch.cancel();
                    partition.active = false;
                }
            }
        }
        active.removeIf(partition -> !partition.active);
        if (partitions.size() < peakSize / 4) { // a HashMap never shrinks
            partitions = new HashMap<>(partitions);
            peakSize = partitions.size();
        }
    }

    private TopicReference reference(String name, Uuid topicId) {
        return usesTopicIds
                ? new TopicReference("", Optional.of(TopicIds.of(topicId)))
                : new TopicReference(name, Optional.empty());
    }

    long revision() {
        return revision;
    }

    /**
     * Activates the partitions whose metadata has changed since {@link #revision}, or all if the ACLs or the client's
     * address have.
     *
     * @param hasRack whether the client may read from followers, whose choice depends on the brokers
     */
    void revalidate(PartitionChanges changes, boolean hasRack, Authorizer.Version currentAcls, String currentHost) {
        revision = changes.revision();
        boolean same = acls != null && acls.isSameAs(currentAcls);
        if (!same || changes.all() || (hasRack && changes.brokers()) || !host.equals(currentHost)) {
            acls = currentAcls;
            host = currentHost;
            activateAll();
            return;
        }
        for (PartitionChanges.OfTopic topic : changes.topics()) {
            TopicReference reference = reference(topic.name(), TopicIds.toUuid(topic.id()));
            for (int index : topic.partitions()) {
                SessionPartition partition = partitions.get(new SessionPartition.Key(reference, index));
                if (partition != null) {
                    activate(partition);
                }
            }
        }
    }

    void activateAll() {
        partitions.values().forEach(this::activate);
    }

    private void activate(SessionPartition partition) {
        partition.idle = false;
        if (!partition.active) {
            partition.active = true;
            active.add(partition);
        }
    }

    /** The partitions that may have something to report, in the order in which to read them. */
    List<SessionPartition> activePartitions() {
        for (SessionPartition partition = changed.poll(); partition != null; partition = changed.poll()) {
            if (partitions.get(partition.key) == partition) {
                activate(partition);
            }
        }
        active.sort(READ_ORDER);
        return active;
    }

    /** Runs the task, on any thread and maybe repeatedly, once a partition has changed since the last poll. */
    void awaitChange(Runnable task) {
        waiter = task;
        if (!changed.isEmpty()) {
            task.run();
        }
    }

    private void onChange(SessionPartition partition) {
        changed.add(partition);
        Runnable task = waiter;
        if (task != null) {
            task.run();
        }
    }

    /**
     * Records the result of an active partition as sent, and returns whether the response must include it. In an
     * incremental response, a partition with records moves to the end, so that all take turns.
     */
    boolean onResponse(SessionPartition partition, PartitionData result, boolean hasRecords, boolean incremental) {
        if (hasRecords && incremental) {
            partition.position = nextPosition++;
        }
        partition.active = !partition.idle;
        return partition.onResponse(result) || hasRecords || !incremental;
    }

    /** Clears the per-request state, and removes from the active list what {@link #onResponse} has deactivated. */
    void endRequest() {
        waiter = null;
        List<SessionPartition> remaining = new ArrayList<>();
        for (SessionPartition partition : active) {
            partition.fetched = null;
            if (partition.active) {
                activate(partition);
                remaining.add(partition);
            }
        }
        active = remaining;
    }

    /** Cancels the watches. */
    void close() {
        partitions.values().forEach(partition -> partition.watch.cancel());
    }
}
