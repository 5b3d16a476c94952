package io.flotilla.quorum.rpc;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import java.util.function.Supplier;

/** The state of the metadata quorum for operators, as its leader sees it. Safe for any thread. */
public final class QuorumDescription {
    private final int nodeId;
    private final CommittedMetadata metadata;
    private final Supplier<QuorumStatus> status;
    private final ControllerHints hints;

    public QuorumDescription(
            int nodeId, CommittedMetadata metadata, Supplier<QuorumStatus> status, ControllerHints hints) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.status = status;
        this.hints = hints;
    }

    /** A fenced broker that is a voter may still be running, and must understand the next feature level. */
    boolean noVoterIsFenced() {
        return status.get().voters().stream()
                .flatMap(member ->
                        metadata.image().brokers().broker(member.voter().id()).stream())
                .noneMatch(BrokerRegistration::fenced);
    }

    /** Throws a FlotillaException with NOT_CONTROLLER unless this node is the leader. */
    DescribeQuorumResponse describe() {
        QuorumStatus now = status.get();
        if (now.leader().isEmpty() || now.leader().getAsInt() != nodeId) {
            throw hints.notController("only the leader tracks the replication progress of the voters")
                    .exception();
        }
        long end = now.members().stream()
                .mapToLong(MemberProgress::matchIndex)
                .max()
                .orElse(now.commitIndex());
        DescribeQuorumResponse.Builder response = DescribeQuorumResponse.newBuilder()
                .setClusterId(metadata.image().clusterId())
                .setLeaderId(nodeId)
                .setLeaderEpoch(now.term())
                .setHighWatermark(now.commitIndex())
                .setMetadataRevision(metadata.image().revision());
        for (MemberProgress member : now.members()) {
            long lag = member.matchIndex() < 0 ? -1 : Math.max(0, end - member.matchIndex());
            QuorumNode.Builder node = QuorumNode.newBuilder()
                    .setNodeId(member.voter().id())
                    .setEndpoint(member.voter().host() + ":" + member.voter().port())
                    .setLogEndIndex(member.matchIndex())
                    .setLag(lag)
                    .setLastContactMs(member.lastContactMs())
                    .setUnresponsive(!member.live());
            if (member.votes()) {
                response.addVoters(node);
            } else {
                response.addObservers(node);
            }
        }
        return response.setMaxFollowerLag(now.maxVoterLag(end)).build();
    }

    MetadataImage image() {
        return metadata.image();
    }
}
