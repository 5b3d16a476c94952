package io.flotilla.model.image;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.security.SecurityImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The cluster's metadata at one revision. Immutable; a change creates a new image that shares the unchanged parts.
 *
 * @param clusterId identity of the cluster; empty before bootstrap
 * @param historyId identifies the sequence of revisions; changes only on recovery from a lost majority; empty before
 *     bootstrap
 * @param revision 0 for the empty image; rises by 1 with each change, and jumps in a recovery from a lost majority
 * @param featureLevel selects version-dependent behaviour, also when the log is replayed; 0 before bootstrap
 * @param brokerConfigs the dynamic broker configs
 * @param nextProducerId the first unallocated producer id
 * @param groupConfigs the overrides of each group that has any, by group id
 * @param mirrors by name
 */
public record MetadataImage(
        String clusterId,
        String historyId,
        long revision,
        int featureLevel,
        BrokersImage brokers,
        TopicsImage topics,
        BrokerConfigsImage brokerConfigs,
        long nextProducerId,
        RequestsImage requests,
        SecurityImage security,
        PMap<String, PMap<String, String>> groupConfigs,
        PMap<String, Mirror> mirrors,
        RemoteGenerations remote) {
    public static final int DEFAULT_REPLICATION_FACTOR_MAX = 3;

    /** The image before bootstrap. */
    public static final MetadataImage EMPTY = new MetadataImage(
            "",
            "",
            0,
            0,
            BrokersImage.EMPTY,
            TopicsImage.EMPTY,
            BrokerConfigsImage.EMPTY,
            0,
            RequestsImage.EMPTY,
            SecurityImage.EMPTY,
            TreePMap.empty(),
            TreePMap.empty(),
            RemoteGenerations.NONE);

    /** The revisions that a recovery from a lost majority skips; more than are ever used between two recoveries. */
    public static final long REVISIONS_PER_RECOVERY = 1L << 32;

    /** Leader and partition epochs that a recovery skips; 1,000 recoveries fit below {@link LeaderEpochs#PROMOTED}. */
    public static final int EPOCHS_PER_RECOVERY = 1 << 20;

    /** How many recoveries from a lost majority preceded this revision; -1 for revision -1. */
    public static long recoveriesBefore(long revision) {
        return Math.floorDiv(revision, REVISIONS_PER_RECOVERY);
    }

    /** An epoch above those in use before the last recovery, even in a history that a restore has discarded. */
    public int firstEpochSinceRecovery() {
        return Math.toIntExact(recoveriesBefore(revision) * EPOCHS_PER_RECOVERY);
    }

    public boolean bootstrapped() {
        return !clusterId.isEmpty();
    }

    /**
     * Whether producer id 0 has been allocated or still may be. Ids start at 1 if the first block is allocated at
     * {@link FeatureRange#CLUSTER_DEFAULTS} or later, and at 0 otherwise. {@code nextProducerId} only advances by even
     * amounts, so it is even exactly if ids started at 0.
     */
    public boolean mayUseProducerIdZero() {
        return nextProducerId == 0 ? featureLevel < FeatureRange.CLUSTER_DEFAULTS : nextProducerId % 2 == 0;
    }

    public MetadataImage withCluster(String newClusterId, String newHistoryId) {
        var next = new Builder();
        next.clusterId = newClusterId;
        next.historyId = newHistoryId;
        return next.build();
    }

    public MetadataImage withRevision(long newRevision) {
        var next = new Builder();
        next.revision = newRevision;
        return next.build();
    }

    public MetadataImage withFeatureLevel(int level) {
        var next = new Builder();
        next.featureLevel = level;
        if (level >= FeatureRange.CLUSTER_SETTINGS) {
            next.brokerConfigs = brokerConfigs.withoutLocalClusterKeys();
        }
        next.topics = topicsUnder(level, next.brokerConfigs);
        next.requests = requests.trimmedFor(level);
        return next.build();
    }

    public MetadataImage withBrokers(BrokersImage newBrokers) {
        var next = new Builder();
        next.brokers = newBrokers;
        return next.build();
    }

    public MetadataImage withTopics(TopicsImage newTopics) {
        var next = new Builder();
        next.topics = newTopics;
        return next.build();
    }

    /** Whether the name is reserved for an internal topic at this image's feature level. */
    public boolean isInternalTopic(String name) {
        return isInternalTopic(name, featureLevel);
    }

    public static boolean isInternalTopic(String name, int featureLevel) {
        return InternalTopic.named(name, featureLevel).isPresent();
    }

    public MetadataImage withNextProducerId(long id) {
        var next = new Builder();
        next.nextProducerId = id;
        return next.build();
    }

    public MetadataImage withRequests(RequestsImage newRequests) {
        var next = new Builder();
        next.requests = newRequests.trimmedFor(featureLevel);
        return next.build();
    }

    public MetadataImage withSecurity(SecurityImage newSecurity) {
        var next = new Builder();
        next.security = newSecurity;
        return next.build();
    }

    public MetadataImage withBrokerConfigs(BrokerConfigsImage newConfigs) {
        var next = new Builder();
        next.topics = topicsUnder(featureLevel, newConfigs);
        next.brokerConfigs = newConfigs;
        return next.build();
    }

    /** Replaces all overrides of the group. */
    public MetadataImage withGroupConfigs(String group, Map<String, String> overrides) {
        var next = new Builder();
        next.groupConfigs =
                overrides.isEmpty() ? groupConfigs.minus(group) : groupConfigs.plus(group, TreePMap.from(overrides));
        return next.build();
    }

    /** Sets the mirror, or removes it if empty. */
    public MetadataImage withMirror(String name, Optional<Mirror> mirror) {
        var next = new Builder();
        next.mirrors = mirror.map(set -> mirrors.plus(name, set)).orElseGet(() -> mirrors.minus(name));
        return next.build();
    }

    public MetadataImage withRemote(RemoteGenerations generations) {
        var next = new Builder();
        next.remote = generations;
        return next.build();
    }

    /** The configs that are set on the group, sorted by key. */
    public Map<String, String> groupOverrides(String group) {
        return groupConfigs.getOrDefault(group, TreePMap.empty());
    }

    /** The group's settings with defaults filled in. */
    public ShareGroupConfig shareGroupConfig(String group) {
        if (topics.named(group).filter(Queues::isDeadLetterTopic).isPresent()) {
            // A delivery limit, or the cluster's default TTL, would drop a queue's dead letters.
            return ShareGroupConfig.of(groupConfigs
                    .getOrDefault(group, TreePMap.empty())
                    .plus(GroupConfigKey.SHARE_DELIVERY_COUNT_LIMIT.key(), Integer.toString(Integer.MAX_VALUE)));
        }
        Map<String, String> configs = brokerConfigs.groupDefaults().plusAll(groupOverrides(group));
        return configs.isEmpty() ? ShareGroupConfig.DEFAULT : ShareGroupConfig.of(configs);
    }

    private TopicsImage topicsUnder(int level, BrokerConfigsImage configs) {
        return topics.withDefaults(level >= FeatureRange.CLUSTER_DEFAULTS ? configs.topicDefaults() : TreePMap.empty());
    }

    /**
     * The cap on max.message.bytes. Any broker may become a replica, and receive one batch from every other at once:
     * that must fit a quarter of the smallest heap. A heap that is unknown counts as small.
     */
    public int batchBytesMax() {
        long heap = brokers.byId().keySet().stream()
                .mapToLong(brokerConfigs::heapBytes)
                .min()
                .orElse(0);
        long fitting = featureLevel < FeatureRange.LARGE_BATCHES
                ? 0
                : heap / 4 / Math.max(4, brokers.byId().size() - 1);
        return (int) Math.max(BatchLayout.BASE_ENTRY_BYTES, Math.min(BatchLayout.MAX_ENTRY_BYTES, fitting));
    }

    /** Applies {@link #batchBytesMax} to a value of max.message.bytes. */
    public int capBatchBytes(int bytes) {
        return bytes <= BatchLayout.BASE_ENTRY_BYTES ? bytes : Math.min(bytes, batchBytesMax());
    }

    /**
     * The largest record that a queue delivers. It can exceed max.message.bytes or the cap, since either may have been
     * lowered after the record was stored.
     */
    public int storedBatchBytesMax(String topic) {
        int allowed = topics.named(topic)
                .filter(known -> featureLevel >= FeatureRange.LARGE_BATCHES)
                .map(known -> Integer.parseInt(known.value(TopicConfigKey.MAX_MESSAGE_BYTES)))
                .orElse(0);
        return Math.max(batchBytesMax(), BatchLayout.entryLimit(allowed));
    }

    /** Most replicas that the broker may be assigned; unlimited below the feature level that enforces it. */
    public int maxBrokerPartitions(int broker) {
        BrokerConfigKey key = BrokerConfigKey.MAX_BROKER_PARTITIONS;
        return featureLevel >= key.featureLevel()
                ? Integer.parseInt(brokerConfigs.value(broker, key))
                : Integer.MAX_VALUE;
    }

    /** The brokers that new replicas may go to: in service, and not cordoned; in the order of their ids. */
    public List<BrokerRegistration> placeable() {
        return brokers.eligible().stream()
                .filter(broker -> !brokerConfigs.cordons(broker.brokerId()))
                .toList();
    }

    /** The registered brokers that are not cordoned, in service or not; in the order of their ids. */
    public List<BrokerRegistration> uncordoned() {
        return brokers.all().stream()
                .filter(broker -> !brokerConfigs.cordons(broker.brokerId()))
                .toList();
    }

    /**
     * Whether the broker is fenced, cordoned and without replicas: it was drained and stopped, but not unregistered.
     */
    public boolean isRetired(int broker) {
        return brokers.broker(broker).filter(BrokerRegistration::fenced).isPresent()
                && brokerConfigs.cordons(broker)
                && topics.byName().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(state -> state.replica(broker).isEmpty());
    }

    /** The factor used if default.replication.factor is 0: the number of usable brokers, at most 3. */
    public int defaultReplicationFactor() {
        int usable = featureLevel >= FeatureRange.KAFKA_PARITY
                ? uncordoned().size()
                : brokers.all().size();
        return Math.min(DEFAULT_REPLICATION_FACTOR_MAX, usable);
    }

    /** Whether {@link #defaultReplicationFactor} would be higher if no broker were cordoned. */
    public boolean cordonLowersDefaultReplicationFactor() {
        return defaultReplicationFactor()
                < Math.min(DEFAULT_REPLICATION_FACTOR_MAX, brokers.all().size());
    }

    /**
     * How many replicas can be added to the partition now, on placeable brokers, without exceeding the default
     * replication factor; 0 during a reassignment.
     */
    public int replicasToAdd(PartitionState partition) {
        int missing = defaultReplicationFactor() - partition.replicas().size();
        if (missing <= 0 || partition.plan().reassigns()) {
            return 0;
        }
        return (int) placeable().stream()
                .filter(broker -> partition.replica(broker.brokerId()).isEmpty())
                .limit(missing)
                .count();
    }

    /** A mutable copy of this image, from which the next one is built. */
    private final class Builder {
        String clusterId = MetadataImage.this.clusterId;
        String historyId = MetadataImage.this.historyId;
        long revision = MetadataImage.this.revision;
        int featureLevel = MetadataImage.this.featureLevel;
        BrokersImage brokers = MetadataImage.this.brokers;
        TopicsImage topics = MetadataImage.this.topics;
        BrokerConfigsImage brokerConfigs = MetadataImage.this.brokerConfigs;
        long nextProducerId = MetadataImage.this.nextProducerId;
        RequestsImage requests = MetadataImage.this.requests;
        SecurityImage security = MetadataImage.this.security;
        PMap<String, PMap<String, String>> groupConfigs = MetadataImage.this.groupConfigs;
        PMap<String, Mirror> mirrors = MetadataImage.this.mirrors;
        RemoteGenerations remote = MetadataImage.this.remote;

        MetadataImage build() {
            return new MetadataImage(
                    clusterId,
                    historyId,
                    revision,
                    featureLevel,
                    brokers,
                    topics,
                    brokerConfigs,
                    nextProducerId,
                    requests,
                    security,
                    groupConfigs,
                    mirrors,
                    remote);
        }
    }
}
