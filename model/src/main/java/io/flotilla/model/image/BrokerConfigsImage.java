package io.flotilla.model.image;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** Dynamic broker configs by broker id. Negative ids hold the fallback layers: cluster defaults and static configs. */
public record BrokerConfigsImage(PMap<Integer, PMap<String, String>> byBroker) {
    /** The layer of cluster-wide dynamic defaults. */
    public static final int ALL = -1;

    /**
     * The stored values of {@link ClusterSettings}. Below feature level 17, the cluster-wide keys of the active
     * controller's server.properties.
     */
    public static final int STATIC_CONTROLLER = -2;

    /**
     * Keys of this broker's server.properties that override the controller's, or are defaults of group configs. Never
     * replicated, so no controller decision may depend on such a key. From feature level 17, it has no cluster key.
     */
    public static final int STATIC_LOCAL = -3;

    /** The controller's marks on brokers, such as that one has joined. They are no configs, and never shown as such. */
    public static final int MARKS = -4;

    /** The {@link StaticConfig} of each node. They are never in effect by themselves. Feature level 17. */
    public static final int FILES = -5;

    /** Followed by a broker id, the mark that holds that broker's heap in bytes. */
    public static final String HEAP_MARK = "heap.";
    /** The mark that a restore from a checkpoint sets; see {@link #restoredGeneration}. Feature level 15. */
    public static final String RESTORED_MARK = "restored";

    /** The mark of a cluster that was restored with --read-only. Until its adoption, it begins no generation. */
    public static final String READ_ONLY_MARK = "restored.read.only";

    /** In {@link #STATIC_CONTROLLER}, the heap of a controller that does not register as a broker. It is no config. */
    public static final String CONTROLLER_HEAP = "controller.heap.bytes";

    // Log replay depends on the next three values, so changing one needs a new feature level.
    private static final long FIXED_HEAP_BYTES = 256L << 20;

    /** More than a replica takes, because requests, groups and producers have their own shares of the heap. */
    private static final int HEAP_BYTES_PER_REPLICA = 16 << 10;

    /** Whatever the heap, recovery and failover take longer with each replica. */
    private static final int DEFAULT_REPLICAS_MAX = 200_000;

    private static final List<BrokerConfigKey> GROUP_DEFAULTS = Stream.of(BrokerConfigKey.values())
            .filter(key -> GroupConfigKey.defaultedBy(key.key()).isPresent())
            .toList();

    public static final BrokerConfigsImage EMPTY = new BrokerConfigsImage(TreePMap.empty());

    /** The configs set in one layer: for a broker id, or for {@link #ALL}. */
    public PMap<String, String> of(int broker) {
        PMap<String, String> configs = byBroker.get(broker);
        return configs == null ? TreePMap.empty() : configs;
    }

    /**
     * The effective value for a broker: its own, else the cluster default, else the static one, else the built-in one.
     */
    public String value(int broker, BrokerConfigKey key) {
        return configured(broker, key).orElseGet(() -> defaultValue(broker, key));
    }

    private String defaultValue(int broker, BrokerConfigKey key) {
        if (key != BrokerConfigKey.MAX_BROKER_PARTITIONS) {
            return builtIn(key);
        }
        long fitting = (heapBytes(broker) - FIXED_HEAP_BYTES) / HEAP_BYTES_PER_REPLICA;
        return Long.toString(Math.max(Long.parseLong(key.defaultValue()), Math.min(DEFAULT_REPLICAS_MAX, fitting)));
    }

    /** The default in this cluster, which can depend on the feature level at which it was created. */
    String builtIn(BrokerConfigKey key) {
        return hasNewDefault(key) ? TrashRules.NEW_CLUSTER_RETENTION_MS : key.defaultValue();
    }

    private boolean hasNewDefault(BrokerConfigKey key) {
        return key == BrokerConfigKey.LOG_TRASH_RETENTION_MS && of(MARKS).containsKey(TrashRules.MARK);
    }

    /** The broker's heap; 0 unless it has registered at feature level 15 or later. */
    public long heapBytes(int broker) {
        return Long.parseLong(of(MARKS).getOrDefault(HEAP_MARK + broker, "0"));
    }

    /** Producer ids from fewer recoveries than this predate a restore from a checkpoint; 0 if there was none. */
    public long restoredGeneration() {
        return Long.parseLong(of(MARKS).getOrDefault(RESTORED_MARK, "0"));
    }

    public boolean isReadOnlyCopy() {
        return of(MARKS).containsKey(READ_ONLY_MARK);
    }

    /** The active controller's heap; 0 if it is unknown, or counts as a broker's. */
    public long controllerHeapBytes() {
        return Long.parseLong(of(STATIC_CONTROLLER).getOrDefault(CONTROLLER_HEAP, "0"));
    }

    /** As {@link #value}, but empty in place of the default. */
    public Optional<String> configured(int broker, BrokerConfigKey key) {
        for (int layer : new int[] {broker, ALL, STATIC_LOCAL, STATIC_CONTROLLER}) {
            String value = of(layer).get(key.key());
            if (value != null) {
                return Optional.of(value);
            }
        }
        return Optional.empty();
    }

    /** The values that topics inherit, by topic config name. */
    PMap<String, String> topicDefaults() {
        PMap<String, String> defaults = TreePMap.empty();
        for (BrokerConfigKey key : BrokerConfigKey.values()) {
            Optional<TopicConfigKey> topicKey = key.topicKey();
            // Clients get these with every topic's metadata, so most keys are left out unless they are set.
            if (topicKey.isPresent()
                    && (key.featureLevel() == FeatureRange.OPERATIONS
                            || hasNewDefault(key)
                            || configured(ALL, key).isPresent())) {
                defaults = defaults.plus(topicKey.get().key(), value(ALL, key));
            }
        }
        return defaults;
    }

    /** The topic defaults that are set for this broker alone, by topic config name. */
    public Map<String, String> topicDefaultsOf(int broker) {
        Map<String, String> defaults = new TreeMap<>();
        of(broker)
                .forEach((name, value) -> BrokerConfigKey.named(name)
                        .flatMap(BrokerConfigKey::topicKey)
                        .ifPresent(key -> defaults.put(key.key(), value)));
        return defaults;
    }

    /** The values of message.max.bytes that are set for single brokers. */
    public IntStream perBrokerMessageBytes() {
        return byBroker.keySet().stream()
                .filter(broker -> broker >= 0)
                .flatMap(broker -> Stream.ofNullable(of(broker).get(BrokerConfigKey.MESSAGE_MAX_BYTES.key())))
                .mapToInt(Integer::parseInt);
    }

    /** The values that groups inherit, by group config name. */
    public PMap<String, String> groupDefaults() {
        PMap<String, String> defaults = TreePMap.empty();
        for (BrokerConfigKey key : GROUP_DEFAULTS) {
            Optional<String> value = configured(ALL, key);
            if (value.isPresent()) {
                defaults = defaults.plus(key.key().substring("group.".length()), value.get());
            }
        }
        return defaults;
    }

    BrokerConfigsImage withoutLocalClusterKeys() {
        BrokerConfigsImage image = this;
        for (String key : of(STATIC_LOCAL).keySet()) {
            if (BrokerConfigKey.named(key).filter(BrokerConfigKey::isClusterKey).isPresent()) {
                image = image.with(STATIC_LOCAL, key, Optional.empty());
            }
        }
        return image;
    }

    /** A copy with only the {@link #STATIC_LOCAL} layer, which a broker keeps when it loads a metadata snapshot. */
    public BrokerConfigsImage localOnly() {
        PMap<String, String> local = of(STATIC_LOCAL);
        return local.isEmpty() ? EMPTY : new BrokerConfigsImage(TreePMap.singleton(STATIC_LOCAL, local));
    }

    /** Whether the broker is cordoned, and so gets no new replicas. */
    public boolean cordons(int broker) {
        return BrokerConfigKey.ALL_DIRECTORIES.equals(value(broker, BrokerConfigKey.CORDONED_LOG_DIRS));
    }

    /** Sets the value, or deletes it if empty. */
    public BrokerConfigsImage with(int broker, String key, Optional<String> value) {
        PMap<String, String> known = of(broker);
        PMap<String, String> now = value.map(v -> known.plus(key, v)).orElseGet(() -> known.minus(key));
        return new BrokerConfigsImage(now.isEmpty() ? byBroker.minus(broker) : byBroker.plus(broker, now));
    }
}
