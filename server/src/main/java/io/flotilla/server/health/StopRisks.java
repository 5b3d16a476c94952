package io.flotilla.server.health;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.QuorumNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Decides what stopping one node would cost. The causes name no topic, because the page needs no login. */
final class StopRisks {
    /** A voter that is further behind would delay the next metadata change. */
    private static final int VOTER_LAG_MAX = 100;

    private StopRisks() {}

    /** One cause for each way in which partitions would become unavailable; empty if none would. */
    static List<String> ofPartitions(int nodeId, MetadataImage image) {
        int leaderless = 0;
        int belowMinIsr = 0;
        int tooFewReplicas = 0;
        Set<Integer> outOfSync = new TreeSet<>();
        for (TopicImage topic : image.topics().byName().values()) {
            for (PartitionState partition : topic.partitions()) {
                if (!partition.isr().contains(nodeId)) {
                    continue;
                }
                long remaining = partition.isr().stream()
                        .filter(id -> id != nodeId && isServing(image, id))
                        .count();
                int minIsr = topic.settings().minInsyncReplicas(partition.replicationFactor());
                if (remaining >= minIsr) {
                    continue;
                }
                leaderless += remaining == 0 ? 1 : 0;
                belowMinIsr += remaining == 0 ? 0 : 1;
                tooFewReplicas += partition.replicas().size() <= minIsr ? 1 : 0;
                partition.replicaIds().stream()
                        .filter(id -> !partition.isr().contains(id) || !isServing(image, id))
                        .forEach(outOfSync::add);
            }
        }
        List<String> causes = new ArrayList<>();
        if (leaderless > 0) {
            causes.add(leaderless + " partitions would lose their leader");
        }
        if (belowMinIsr > 0) {
            causes.add(belowMinIsr + " partitions would fall below min.insync.replicas");
        }
        if (!outOfSync.isEmpty()) {
            causes.add("wait for the replicas on brokers " + outOfSync + ", which are out of sync or shutting down");
        }
        if (tooFewReplicas > 0) {
            causes.add(tooFewReplicas
                    + " partitions have no more replicas than min.insync.replicas, so waiting does not help");
        }
        return causes;
    }

    private static boolean isServing(MetadataImage image, int brokerId) {
        return image.brokers()
                .broker(brokerId)
                .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                .isPresent();
    }

    /**
     * The cause, if the node is a voter and the others are not a majority.
     *
     * @param silenceMsMax a voter that the leader has not heard from for longer counts as down
     */
    static Optional<String> ofQuorum(int nodeId, List<QuorumNode> voters, long silenceMsMax) {
        List<Integer> ids = voters.stream().map(QuorumNode::getNodeId).toList();
        List<Integer> remaining =
                inSync(voters, silenceMsMax).stream().filter(id -> id != nodeId).toList();
        return !ids.contains(nodeId) || remaining.size() > ids.size() / 2
                ? Optional.empty()
                : Optional.of("the metadata quorum would lose its majority: of the voters " + ids + ", only "
                        + remaining + " would be up and in sync");
    }

    static List<Integer> inSync(List<QuorumNode> voters, long silenceMsMax) {
        return voters.stream()
                .filter(voter -> voter.getLastContactMs() >= 0 && voter.getLastContactMs() <= silenceMsMax)
                .filter(voter -> voter.getLag() >= 0 && voter.getLag() <= VOTER_LAG_MAX)
                .map(QuorumNode::getNodeId)
                .toList();
    }
}
