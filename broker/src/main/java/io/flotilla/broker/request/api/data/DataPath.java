package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.time.Clock;
import java.util.Optional;

/**
 * Dependencies of produce, fetch and offset requests; one per listener.
 *
 * @param readers read the logs, off the loops
 * @param listener name of the listener
 * @param events records request metrics
 */
public record DataPath(
        PartitionResolver partitions,
        PartitionLookup.Ports lookups,
        Clock clock,
        LogReaders readers,
        StreamLimits settings,
        String listener,
        RequestEvents events,
        Authorizer authorizer,
        ReplicaSelector replicas) {
    /** Without metrics, ACLs or follower fetching. */
    public DataPath(
            PartitionResolver partitions,
            PartitionLookup.Ports lookups,
            Clock clock,
            LogReaders readers,
            StreamLimits settings,
            String listener) {
        this(
                partitions,
                lookups,
                clock,
                readers,
                settings,
                listener,
                RequestEvents.NONE,
                Authorizer.DISABLED,
                ReplicaSelector.LEADER_ONLY);
    }

    /**
     * Throws if the operation is denied, and otherwise returns the callback for the partition lookup. If the topic id
     * is still unknown, that callback repeats the ACL check after the lookup.
     */
    ResultCallback<Partition> authorize(
            CallContext caller, AclOperation operation, TopicReference topic, ResultCallback<Partition> reply) {
        Optional<FlotillaError> error = authorizer.checkTopic(caller, operation, topic.name(), topic.id());
        if (error.isEmpty()) {
            return reply;
        }
        if (error.get().code() != ErrorCode.UNKNOWN_TOPIC_ID) {
            throw error.get().exception();
        }
        return ResultCallback.of(
                partition -> authorizer
                        .checkTopic(caller, operation, topic.name(), topic.id())
                        .ifPresentOrElse(reply::onFailure, () -> reply.onResult(partition)),
                reply::onFailure);
    }

    /** Creates the lookup that the requests of one stream, connection or unary call share. */
    PartitionLookup newLookup() {
        return new PartitionLookup(partitions, clock, lookups);
    }
}
