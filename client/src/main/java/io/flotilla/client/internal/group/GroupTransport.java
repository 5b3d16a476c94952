package io.flotilla.client.internal.group;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;

/** Sends group requests. Called by the client's loop, which also runs the listeners. */
public interface GroupTransport {
    /** Looks up a group's coordinator at any broker. Exactly one listener method is called. */
    void findCoordinator(Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener);

    /** Opens a member's stream and sends the join. All failures, including a failure to connect, go to the listener. */
    JoinStream join(Endpoint coordinator, JoinParams hello, JoinListener listener);

    /** Commits offsets. Exactly one listener method is called. */
    void commit(
            Call call,
            Committer author,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener);

    /**
     * Fetches committed offsets. Partitions without one are omitted.
     *
     * @param renew also keep them from expiring
     */
    void fetchOffsets(
            Call call, Collection<GroupPartition> partitions, boolean renew, ResponseListener<Offsets> listener);

    /** The destination, group and timeout of a request. */
    record Call(Endpoint coordinator, String group, long timeoutMs) {}

    /**
     * The member that commits.
     *
     * @param memberId empty for a client that is not a member
     */
    record Committer(String memberId, int memberEpoch) {
        public static final Committer OUTSIDE = new Committer("", 0);
    }

    /**
     * A committed offset.
     *
     * @param offset the offset of the next record to consume
     * @param leaderEpoch the leader epoch of the last consumed record
     */
    record Committed(long offset, OptionalInt leaderEpoch, String metadata) {}

    /** The errors of the partitions that were not committed. */
    record CommitErrors(Map<GroupPartition, FlotillaError> errors) {}

    /** Committed offsets, keyed as requested, and the ids of their topics. */
    record Offsets(Map<GroupPartition, Committed> committed, Map<String, TopicId> topicIds) {}

    /**
     * The first message of a member's stream, to join or to resume.
     *
     * @param memberEpoch 0 to join
     */
    record JoinParams(
            GroupSettings settings,
            String memberId,
            int memberEpoch,
            GroupSubscription subscription,
            Collection<GroupPartition> owned) {}

    /** A heartbeat. The owned partitions and the subscription are present only if they changed. */
    record Heartbeat(
            Optional<Collection<GroupPartition>> owned,
            Optional<GroupSubscription> subscription,
            Optional<Lease> lease) {}

    /** What a member that runs in a broker asks for before it delivers records. */
    record Lease(int brokerId, long brokerEpoch, int durationMs) {}

    /** A member's target assignment. {@code pending} means that it is empty only until the rebalance completes. */
    record Assignment(
            int memberEpoch,
            NavigableSet<GroupPartition> partitions,
            long heartbeatIntervalMs,
            long sessionTimeoutMs,
            boolean pending) {}

    /** A member's open stream. */
    interface JoinStream {
        void heartbeat(Heartbeat heartbeat);

        /** Leaves the group and half-closes the stream. */
        void leave();

        /** Closes the stream. The listener is not called again. */
        void close();
    }

    /** Receives the coordinator's messages on a member's stream. */
    interface JoinListener {
        void assigned(Assignment assignment);

        /** The response to a heartbeat. */
        void alive(int memberEpoch);

        /** The coordinator ended the stream with an error. */
        void rejected(FlotillaError error);

        /** The stream ended without an error message from the coordinator. */
        void broken(FlotillaError error);
    }

    /** Receives a response or a failure. Exactly one method is called. */
    interface ResponseListener<A> {
        void onResponse(A response);

        void failed(FlotillaError error);
    }
}
