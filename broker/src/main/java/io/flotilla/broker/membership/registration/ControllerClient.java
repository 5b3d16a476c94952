package io.flotilla.broker.membership.registration;

import io.flotilla.broker.replication.replica.LocalLogs.DirectoryMark;
import io.flotilla.broker.replication.replica.LostLog;
import io.flotilla.broker.storage.directory.MetadataPosition;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.BrokerHealth;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A broker's calls to the active controller. Each call is one attempt at the presumed controller; a failure moves on to
 * another node, so the caller simply retries. Methods never block or throw. Every future completes, on any thread, and
 * fails only with a {@link io.flotilla.model.error.FlotillaException}.
 */
public interface ControllerClient {
    CompletionStage<Registered> register(Registration registration);

    /** Returns one result per proposal, in order: its error, or empty if it was accepted. */
    CompletionStage<List<Optional<FlotillaError>>> propose(long brokerEpoch, List<Proposal> proposals);

    /** Commits a command that changes nothing, and returns a revision that includes every earlier command. */
    CompletionStage<Long> barrier(long brokerEpoch);

    CompletionStage<ProducerIdBlock> allocateProducerIds(long brokerEpoch);

    HeartbeatStream openHeartbeats(HeartbeatSink sink);

    /** Directs later calls to this endpoint. */
    void activeControllerIs(Endpoint controller);

    /**
     * A request to register a broker incarnation.
     *
     * @param previousEpoch the last broker epoch stored in the log directories, or -1
     * @param metadataPosition the newest metadata that its logs depend on
     * @param cleanStart whether the previous incarnation shut down cleanly
     * @param heapBytes the maximum heap of the process
     */
    record Registration(
            String clusterId,
            int brokerId,
            IncarnationId incarnation,
            long previousEpoch,
            MetadataPosition metadataPosition,
            boolean cleanStart,
            Optional<String> rack,
            Map<String, Endpoint> listeners,
            FeatureRange features,
            long heapBytes,
            StaticConfigReport staticConfig,
            List<DirectoryMark> directories) {
        public Registration {
            listeners = Map.copyOf(listeners);
            directories = List.copyOf(directories);
        }

        public Registration withDirectories(List<DirectoryMark> marks) {
            return new Registration(
                    clusterId,
                    brokerId,
                    incarnation,
                    previousEpoch,
                    metadataPosition,
                    cleanStart,
                    rack,
                    listeners,
                    features,
                    heapBytes,
                    staticConfig,
                    marks);
        }
    }

    /**
     * A successful registration.
     *
     * @param revision the metadata revision that contains it
     */
    record Registered(long brokerEpoch, long revision) {}

    /** A block of {@code count} consecutive producer ids that starts at {@code first}. */
    record ProducerIdBlock(long first, int count) {}

    /** A heartbeat request. */
    record Heartbeat(
            String clusterId,
            long brokerEpoch,
            long appliedRevision,
            boolean wantUnfenced,
            boolean wantShutdown,
            List<LostLog> lostReplicas,
            List<DirectoryId> failedDirectories,
            boolean recoveryReported,
            BrokerHealth health) {
        public Heartbeat {
            lostReplicas = List.copyOf(lostReplicas);
            failedDirectories = List.copyOf(failedDirectories);
        }
    }

    /** A heartbeat response. */
    record HeartbeatResult(
            boolean fenced, boolean mayShutDown, long revision, int leaderships, Optional<FlotillaError> error) {}

    /** An open heartbeat stream; one thread uses it. */
    interface HeartbeatStream {
        /** The node that this stream is connected to. */
        Endpoint controller();

        void send(Heartbeat heartbeat);

        /** Closes the stream. Responses in flight may still reach the sink. */
        void close();

        /** Closes the stream after a timeout, so that the next attempt goes to another node. */
        void abandon();
    }

    /** Receives heartbeat responses in order, on any thread. */
    interface HeartbeatSink {
        void onResponse(HeartbeatResult result);

        /** The stream ended; nothing follows. */
        void onClosed(FlotillaError reason);
    }
}
