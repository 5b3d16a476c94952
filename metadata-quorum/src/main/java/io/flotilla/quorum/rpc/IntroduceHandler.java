package io.flotilla.quorum.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.raft.QuorumStatus;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Describes this controller to nodes that are about to bootstrap or join a quorum. Thread-safe. */
public final class IntroduceHandler {
    private final Self self;
    private final CommittedMetadata metadata;
    private final Supplier<QuorumStatus> status;
    private final BooleanSupplier hasLog;

    /**
     * This controller's identity.
     *
     * @param raftEndpoint where other voters reach its Raft port
     */
    public record Self(String clusterId, int nodeId, Endpoint raftEndpoint, UUID quorumId, StaticConfigReport config) {}

    /** @param hasLog whether this node's log holds anything, applied or not */
    public IntroduceHandler(
            Self self, CommittedMetadata metadata, Supplier<QuorumStatus> status, BooleanSupplier hasLog) {
        this.self = self;
        this.metadata = metadata;
        this.status = status;
        this.hasLog = hasLog;
    }

    /** Throws a FlotillaException with INCONSISTENT_CLUSTER_ID if the caller belongs to another cluster. */
    IntroduceResponse handle(IntroduceRequest caller) {
        if (!caller.getClusterId().equals(self.clusterId())) {
            throw FlotillaError.notApplied(
                            ErrorCode.INCONSISTENT_CLUSTER_ID,
                            "this is a controller of cluster " + self.clusterId() + ", not of " + caller.getClusterId()
                                    + "; check cluster.id and controller.quorum.bootstrap.servers")
                    .exception();
        }
        QuorumStatus now = status.get();
        MetadataImage image = metadata.image();
        IntroduceResponse.Builder response = IntroduceResponse.newBuilder()
                .setClusterId(self.clusterId())
                .setNodeId(self.nodeId())
                .setRaftEndpoint(self.raftEndpoint().toString())
                .setQuorumId(self.quorumId().toString())
                .setFeatureLevelMax(FeatureRange.CURRENT.max())
                .setStaticConfig(self.config())
                .setRevision(image.revision())
                .setFounded(image.bootstrapped())
                .setRemembering(!image.bootstrapped() && hasLog.getAsBoolean())
                .setKnowsAsker(hasSeen(caller.getNodeId(), now, image));
        now.voters().forEach(voter -> response.addVoters(voter.voter().id()));
        return response.build();
    }

    /** Whether the node has run before: it is registered as a broker, or has replicated part of the Raft log. */
    private static boolean hasSeen(int node, QuorumStatus now, MetadataImage image) {
        return image.brokers().broker(node).isPresent()
                || now.members().stream()
                        .anyMatch(member ->
                                member.voter().id() == node && (member.matchIndex() >= 0 || member.commitIndex() > 0));
    }
}
