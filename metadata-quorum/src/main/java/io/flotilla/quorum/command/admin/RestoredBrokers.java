package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.image.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;

/** Moves the replicas of a checkpoint to other brokers. Every node of a restore computes the same assignment. */
public final class RestoredBrokers {
    private final SortedSet<Integer> brokers;
    private final Map<Integer, Integer> loads = new TreeMap<>();

    private RestoredBrokers(MetadataImage saved, SortedSet<Integer> brokers) {
        this.brokers = brokers;
        brokers.forEach(id -> loads.put(id, saved.topics().loads().of(id).replicas()));
    }

    /**
     * A partition keeps its replicas on these brokers, and as many others as fit. Racks are not considered.
     *
     * @param brokers not empty; may have ids that the checkpoint lacks
     */
    public static MetadataImage of(MetadataImage saved, SortedSet<Integer> brokers) {
        var placement = new RestoredBrokers(saved, brokers);
        List<MetadataRecord> records = new ArrayList<>();
        BrokerRegistration template = saved.brokers().all().iterator().next();
        brokers.stream()
                .filter(id -> saved.brokers().broker(id).isEmpty())
                .forEach(id -> records.add(new MetadataRecord.BrokerSet(added(id, template))));
        for (TopicImage topic : saved.topics().byName().values()) {
            int number = 0;
            for (PartitionState state : topic.partitions()) {
                records.add(
                        new MetadataRecord.PartitionSet(topic.id(), number++, placement.move(state, saved.revision())));
            }
        }
        saved.brokers().byId().keySet().stream()
                .filter(id -> !brokers.contains(id))
                .forEach(id -> {
                    records.add(new MetadataRecord.BrokerRemoved(id));
                    saved.brokerConfigs().of(id).keySet().forEach(key -> records.add(deleted(id, key)));
                    saved.brokerConfigs().of(BrokerConfigsImage.MARKS).keySet().stream()
                            .filter(mark -> mark.endsWith("." + id))
                            .forEach(mark -> records.add(deleted(BrokerConfigsImage.MARKS, mark)));
                });
        for (int layer : List.of(BrokerConfigsImage.ALL, BrokerConfigsImage.STATIC_CONTROLLER)) {
            saved.brokerConfigs()
                    .of(layer)
                    .forEach((key, value) -> records.add(set(layer, key, capped(key, value, brokers.size()))));
        }
        if (ClusterSettings.isInForce(saved)) {
            replaceFiles(saved, brokers, records);
        }
        return Replay.all(saved, records);
    }

    /** A stored value changes once the files of all brokers agree, so a broker that is gone must not count. */
    private static void replaceFiles(MetadataImage saved, SortedSet<Integer> brokers, List<MetadataRecord> records) {
        brokers.stream()
                .filter(id -> StaticConfig.of(saved, id).isEmpty())
                .forEach(id -> new StaticConfig(id, true, false, Map.of())
                        .entries()
                        .forEach((entry, value) -> records.add(set(BrokerConfigsImage.FILES, entry, value))));
        StaticConfig.allIn(saved).stream()
                .filter(file -> file.broker() && !brokers.contains(file.nodeId()))
                .flatMap(file -> file.entries().keySet().stream())
                .forEach(entry -> records.add(deleted(BrokerConfigsImage.FILES, entry)));
    }

    /**
     * The value of a broker config, but no replication factor with which topics could not be created. With up to three
     * brokers it becomes 0, which means as many, and rises again when brokers are added.
     */
    public static String capped(String key, String value, int brokers) {
        return key.endsWith("replication.factor") && Integer.parseInt(value) > brokers
                ? Integer.toString(brokers > 3 ? brokers : 0)
                : value;
    }

    private static MetadataRecord set(int layer, String key, String value) {
        return new MetadataRecord.BrokerConfigSet(layer, key, Optional.of(value));
    }

    private static MetadataRecord deleted(int layer, String key) {
        return new MetadataRecord.BrokerConfigSet(layer, key, Optional.empty());
    }

    private static BrokerRegistration added(int id, BrokerRegistration template) {
        return new BrokerRegistration(
                id,
                template.incarnation(),
                template.epoch(),
                Optional.empty(),
                Map.of(),
                template.features(),
                List.of(),
                List.of(),
                true,
                false,
                false);
    }

    /** A reassignment in progress counts as complete, since every replica gets the whole log. */
    private PartitionState move(PartitionState state, long revision) {
        List<Integer> wanted = state.plan().reassigns() ? state.plan().target() : state.replicaIds();
        List<Integer> ids =
                new ArrayList<>(wanted.stream().filter(brokers::contains).toList());
        while (ids.size() < Math.min(wanted.size(), brokers.size())) {
            int lightest = loads.entrySet().stream()
                    .filter(load -> !ids.contains(load.getKey()))
                    .min(Map.Entry.comparingByValue())
                    .orElseThrow()
                    .getKey();
            loads.merge(lightest, 1, Integer::sum);
            ids.add(lightest);
        }
        return new PartitionState(
                ids.stream()
                        .map(id -> state.replica(id).orElseGet(() -> new Replica(id, revision)))
                        .toList(),
                List.of(),
                ids,
                PartitionState.NO_LEADER,
                state.leaderEpoch(),
                state.partitionEpoch(),
                PartitionState.NO_LEADER,
                PartitionPlan.NONE);
    }
}
