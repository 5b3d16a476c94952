package io.flotilla.server.health;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.quorum.raft.storage.RejoinMarker;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/**
 * Checks whether this node has caught up since it started, so that a rolling restart may go on. Once it has, the check
 * keeps passing: one fault could otherwise take every node out of a load balancer. Thread-safe.
 */
public final class CatchUpCheck {
    private final NodeConfig config;
    private final StopCheck controller;
    private final Supplier<MetadataImage> image;
    private volatile boolean caughtUp;

    /** @param image the broker's metadata; empty until that includes its current registration */
    public CatchUpCheck(NodeConfig config, StopCheck controller, Supplier<MetadataImage> image) {
        this.config = config;
        this.controller = controller;
        this.image = image;
    }

    /** What the node is waiting for; empty once it has caught up. Blocks for up to 4 s. */
    List<String> causes(List<String> notReadyReasons) {
        if (caughtUp) {
            return List.of();
        }
        List<String> causes = notReadyReasons;
        if (causes.isEmpty() && config.broker()) {
            causes = ofBroker(config.nodeId(), image.get());
        }
        if (causes.isEmpty() && config.controller()) {
            try {
                causes = RejoinMarker.exists(config.quorum().metadataDir())
                        ? List.of("this node is still rejoining the metadata quorum")
                        : controller.checkQuorum(this::ofVoter);
            } catch (IOException e) {
                causes = List.of("this node cannot examine " + ErrorMessages.describe(e));
            }
        }
        if (causes.isEmpty()) {
            caughtUp = true;
        }
        return causes;
    }

    /** Skips replicas without a leader to copy from, and those being added, on which min ISR does not rely yet. */
    static List<String> ofBroker(int id, MetadataImage image) {
        if (!image.brokers().eligible(id)) {
            return List.of("this broker is not in service yet");
        }
        long behind = image.topics().byName().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(state -> state.hasLeader() && !state.isr().contains(id))
                .filter(state -> state.originalReplicas().contains(id))
                .count();
        return behind == 0 ? List.of() : List.of(behind + " replicas of this broker are not in sync yet");
    }

    private List<String> ofVoter(DescribeQuorumResponse quorum) {
        return StopRisks.inSync(quorum.getVotersList(), 2L * config.quorum().electionTimeoutMs())
                        .contains(config.nodeId())
                ? List.of()
                : List.of("this node is not an in-sync voter of the metadata quorum yet");
    }
}
