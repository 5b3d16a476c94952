package io.flotilla.quorum.command.broker;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.BrokerHealth;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.LeaderReplacement;
import io.flotilla.proto.internal.v1.ReplaceLeadersCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Compares the health that brokers report in their heartbeats, to find those that are alive but cannot commit writes
 * (R21). Leadership moves only where other replicas would do better, so a fault that all brokers share moves nothing.
 * Immutable.
 */
public final class DegradedBrokers {
    /** A broker is fenced only if its disk has stalled for at least this many times its peers' recent disk latency. */
    private static final int STALL_RATIO_MIN = 4;

    /** Keeps a command well below the size limit of a Raft entry; the rest follow in the next one. */
    private static final int REPLACEMENTS_MAX = 10_000;

    private final MetadataImage image;

    /** By broker id; excludes brokers that are fenced or shutting down. */
    private final Map<Integer, BrokerHealth> reports;

    /** The brokers that another reports as unreachable. */
    private final Set<Integer> unreachable = new TreeSet<>();

    /** @param reports by broker id; a broker without a report is neither degraded nor a possible successor */
    public DegradedBrokers(MetadataImage image, Map<Integer, BrokerHealth> reports) {
        this.image = image;
        this.reports = new TreeMap<>(reports);
        this.reports.keySet().removeIf(id -> !image.brokers().eligible(id));
        this.reports.values().forEach(health -> unreachable.addAll(health.getUnreachableBrokersList()));
    }

    /** Whether no reporting broker has a stalled or full disk, or is unreachable from another. */
    public boolean isEmpty() {
        return reports.keySet().stream().allMatch(this::isHealthy);
    }

    /** Whether the broker is in service, reports a working disk, and no other reports it as unreachable. */
    public boolean isHealthy(int broker) {
        return canAppend(broker) && !unreachable.contains(broker);
    }

    /** The brokers to fence: those whose stalled disk blocks a partition that much faster replicas could serve. */
    public List<BrokerToFence> fencings() {
        List<BrokerToFence> fencings = new ArrayList<>();
        reports.forEach((id, health) -> {
            if (health.getDiskStalled() && holdsUpAPartition(id, health.getDiskLatencyMs())) {
                long epoch = image.brokers().broker(id).orElseThrow().epoch();
                fencings.add(BrokerToFence.newBuilder()
                        .setBrokerId(id)
                        .setBrokerEpoch(epoch)
                        .setReason("a log directory has been stalled for " + health.getDiskLatencyMs() + " ms")
                        .build());
            }
        });
        return fencings;
    }

    private boolean holdsUpAPartition(int broker, long stallMs) {
        IntPredicate faster = id -> canAppend(id) && report(id).getDiskLatencyMs() * STALL_RATIO_MIN <= stallMs;
        for (TopicImage topic : image.topics().byName().values()) {
            for (PartitionState state : topic.partitions()) {
                if (state.isr().contains(broker)
                        && state.cleanSuccessorsOf(broker).stream()
                                .anyMatch(id -> canCommit(topic, state, id, faster))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** For each full or unreachable broker, a command that moves the leaderships that another broker can take over. */
    public Map<Integer, ReplaceLeadersCommand> replacements() {
        Map<Integer, ReplaceLeadersCommand> commands = new TreeMap<>();
        if (image.featureLevel() < FeatureRange.LEADER_FAILOVER) {
            return commands;
        }
        reports.forEach((id, health) -> {
            List<Integer> peers = unreachableFrom(id);
            List<LeaderReplacement> replacements =
                    health.getDiskFull() || !peers.isEmpty() ? replacementsOf(id) : List.of();
            if (!replacements.isEmpty()) {
                String problem =
                        health.getDiskFull() ? " has a full log directory" : " is unreachable from brokers " + peers;
                commands.put(
                        id,
                        ReplaceLeadersCommand.newBuilder()
                                .setReason("broker " + id + problem)
                                .addAllReplacements(replacements)
                                .build());
            }
        });
        return commands;
    }

    private List<LeaderReplacement> replacementsOf(int leader) {
        if (image.topics().loads().of(leader).leaderships() == 0) {
            return List.of();
        }
        List<LeaderReplacement> replacements = new ArrayList<>();
        for (TopicImage topic : image.topics().byName().values()) {
            for (int index = 0; index < topic.partitions().size() && replacements.size() < REPLACEMENTS_MAX; index++) {
                PartitionState state = topic.partitions().get(index);
                if (state.leader() != leader || canCommit(topic, state, leader, this::canAppend)) {
                    continue;
                }
                LeaderReplacement.Builder replacement = LeaderReplacement.newBuilder()
                        .setTopicId(Ids.bytes(topic.id()))
                        .setPartition(index)
                        .setLeaderEpoch(state.leaderEpoch());
                state.cleanSuccessorsOf(leader).stream()
                        .filter(id -> canCommit(topic, state, id, this::canAppend))
                        .findFirst()
                        .ifPresent(id ->
                                replacements.add(replacement.setSuccessor(id).build()));
            }
        }
        return replacements;
    }

    /** Whether this leader is usable, and enough usable replicas can reach it to meet min ISR. */
    private boolean canCommit(TopicImage topic, PartitionState state, int leader, IntPredicate usable) {
        long replicas = state.replicaIds().stream()
                .filter(id -> usable.test(id) && reaches(id, leader))
                .count();
        return usable.test(leader) && replicas >= topic.settings().minInsyncReplicas(state.replicationFactor());
    }

    private boolean canAppend(int broker) {
        return reports.containsKey(broker)
                && !report(broker).getDiskStalled()
                && !report(broker).getDiskFull();
    }

    private List<Integer> unreachableFrom(int broker) {
        return reports.keySet().stream().filter(peer -> !reaches(peer, broker)).toList();
    }

    private boolean reaches(int follower, int leader) {
        return !report(follower).getUnreachableBrokersList().contains(leader);
    }

    private BrokerHealth report(int broker) {
        return reports.getOrDefault(broker, BrokerHealth.getDefaultInstance());
    }
}
