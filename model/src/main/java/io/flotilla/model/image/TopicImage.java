package io.flotilla.model.image;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.compress.CodecLevel;
import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/**
 * One topic and its partitions, numbered from 0 without gaps.
 *
 * @param configs the overrides set on this topic
 * @param defaults the cluster defaults that it inherits; maintained by {@link TopicsImage}
 * @param autoCreated whether it was created only because a client used its name
 */
public record TopicImage(
        String name,
        TopicId id,
        PMap<String, String> configs,
        PMap<String, String> defaults,
        PVector<PartitionState> partitions,
        Optional<TopicMirror> mirror,
        TopicTiering tiering,
        Optional<TopicRestore> restore,
        boolean autoCreated) {
    public static final int PARTITIONS_MAX = 10_000;

    public static TopicImage empty(String name, TopicId id) {
        return empty(name, id, false);
    }

    public static TopicImage empty(String name, TopicId id, boolean autoCreated) {
        return new TopicImage(
                name,
                id,
                TreePMap.empty(),
                TreePMap.empty(),
                TreePVector.empty(),
                Optional.empty(),
                TopicTiering.NONE,
                Optional.empty(),
                autoCreated);
    }

    public Optional<PartitionState> partition(int number) {
        return number >= 0 && number < partitions.size() ? Optional.of(partitions.get(number)) : Optional.empty();
    }

    /** The topic's settings with defaults filled in. */
    public TopicSettings settings() {
        if (isMirrored()) {
            return TopicSettings.ofMirrored(effectiveConfigs());
        }
        if (TrashRules.isMoving(this)) { // the trash deletes what the topic has committed
            return TopicSettings.of(
                    effectiveConfigs().plus(TopicConfigKey.DURABILITY.key(), Durability.SYNCED.configValue()));
        }
        // A queue's finished jobs count against the limit until its restore has given back their state.
        return TopicSettings.of(
                isRestoring()
                        ? effectiveConfigs().minus(TopicConfigKey.PARTITION_MAX_BYTES.key())
                        : effectiveConfigs());
    }

    /**
     * The codec of {@code compression.type}; empty if batches keep their producer's. Those of an internal topic always
     * do, because transactional batches hold memory for recompression while they wait for a coordinator.
     */
    public Optional<CodecLevel> compression(int featureLevel) {
        if (featureLevel < FeatureRange.TOPIC_COMPRESSION
                || InternalTopic.named(name).isPresent()) {
            return Optional.empty();
        }
        return switch (value(TopicConfigKey.COMPRESSION_TYPE)) {
            case "uncompressed" -> Optional.of(CodecLevel.of(Codec.NONE));
            case "snappy" -> Optional.of(CodecLevel.of(Codec.SNAPPY));
            case "gzip" -> atLevel(Codec.GZIP, TopicConfigKey.COMPRESSION_GZIP_LEVEL);
            case "lz4" -> atLevel(Codec.LZ4, TopicConfigKey.COMPRESSION_LZ4_LEVEL);
            case "zstd" -> atLevel(Codec.ZSTD, TopicConfigKey.COMPRESSION_ZSTD_LEVEL);
            default -> Optional.empty();
        };
    }

    private Optional<CodecLevel> atLevel(Codec codec, TopicConfigKey level) {
        return Optional.of(new CodecLevel(codec, Integer.parseInt(value(level))));
    }

    String value(TopicConfigKey key) {
        return configs.getOrDefault(key.key(), key.valueIn(defaults));
    }

    /** The inherited cluster defaults with this topic's overrides on top. */
    public PMap<String, String> effectiveConfigs() {
        return defaults.isEmpty() ? configs : defaults.plusAll(configs);
    }

    /**
     * The topic as one broker sees it. From feature level 17 it has every log default of the cluster, so that none
     * comes from the broker's file. An internal topic inherits no rule for timestamps, which could reject or change a
     * coordinator's records.
     */
    public TopicImage onBroker(MetadataImage image, int broker) {
        PMap<String, String> merged = defaults.plusAll(image.brokerConfigs().topicDefaultsOf(broker));
        if (InternalTopic.named(name).isPresent()) {
            merged = merged.minusAll(merged.keySet().stream()
                    .filter(key -> key.startsWith("message.timestamp."))
                    .toList());
        }
        return withDefaults(
                ClusterSettings.isInForce(image) ? ClusterSettings.BUILT_IN_LOG_DEFAULTS.plusAll(merged) : merged);
    }

    TopicImage withDefaults(PMap<String, String> newDefaults) {
        return defaults.equals(newDefaults)
                ? this
                : new TopicImage(name, id, configs, newDefaults, partitions, mirror, tiering, restore, autoCreated);
    }

    /** Replaces partition {@code number}, or appends it if {@code number} equals the partition count. */
    public TopicImage withPartition(int number, PartitionState state) {
        if (number > partitions.size()) {
            throw new IllegalArgumentException(
                    "partition " + number + " of topic " + name + " would leave a gap after " + partitions.size());
        }
        return new TopicImage(
                name,
                id,
                configs,
                defaults,
                number == partitions.size() ? partitions.plus(state) : partitions.with(number, state),
                mirror,
                tiering,
                restore,
                autoCreated);
    }

    public TopicImage withConfig(String key, Optional<String> value) {
        return new TopicImage(
                name,
                id,
                value.map(v -> configs.plus(key, v)).orElseGet(() -> configs.minus(key)),
                defaults,
                partitions,
                mirror,
                tiering,
                restore,
                autoCreated);
    }

    public TopicImage withTiering(TopicTiering change) {
        return new TopicImage(
                name, id, configs, defaults, partitions, mirror, tiering.with(change), restore, autoCreated);
    }

    public TopicImage withMirror(Optional<TopicMirror> newMirror) {
        return new TopicImage(name, id, configs, defaults, partitions, newMirror, tiering, restore, autoCreated);
    }

    public TopicImage withRestore(TopicRestore state) {
        return new TopicImage(
                name, id, configs, defaults, partitions, mirror, tiering, Optional.of(state), autoCreated);
    }

    /** Whether only its restore may write to it. */
    public boolean isRestoring() {
        return restore.isPresent() && !restore.get().complete();
    }

    /** The offset of the partition's first record when it became readable: 0, unless it was restored. */
    public long initialOffset(int partition) {
        return restore.map(TopicRestore::startOffsets)
                .filter(starts -> partition < starts.size())
                .map(starts -> starts.get(partition))
                .orElse(0L);
    }

    /** The error for a step of a restore, unless the topic with this id is being restored. */
    public static Optional<FlotillaError> checkRestoring(TopicId id, Optional<TopicImage> topic) {
        if (topic.isEmpty()) {
            return Optional.of(FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_ID, "there is no topic with id " + id));
        }
        return topic.filter(found -> !found.isRestoring())
                .map(found -> FlotillaError.notApplied(
                        ErrorCode.POLICY_VIOLATION, "topic '" + found.name + "' is not being restored"));
    }

    public boolean isReadOnly() {
        return isMirrored() || isRestoring();
    }

    /**
     * Whether its mirror copies its configs. Not while a partition is stopped, so that retention can be raised before a
     * forced promotion.
     */
    public boolean followsSourceConfigs() {
        return isMirrored() && mirror.orElseThrow().stopped().isEmpty();
    }

    /** Whether only its mirror may write to it. */
    public boolean isMirrored() {
        return mirror.isPresent() && !mirror.get().promoted();
    }

    /** The error for any other write while it is read-only. Clients do not retry it. */
    public Optional<FlotillaError> readOnlyError() {
        if (TrashRules.isRestoring(this)) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "topic '" + name + "' is read-only until its restore from the trash is complete; wait for"
                            + " 'flotilla trash --restore', repeat that command if it was interrupted, or"
                            + " delete the topic to cancel it"));
        } else if (isRestoring()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "topic '" + name + "' is read-only until its restore from checkpoint "
                            + restore.orElseThrow().checkpoint()
                            + " is complete; wait for 'flotilla backup restore-topic', repeat that command if it was"
                            + " interrupted, or delete the topic to cancel it"));
        }
        return mirror.filter(state -> !state.promoted())
                .map(state -> FlotillaError.notApplied(
                        ErrorCode.POLICY_VIOLATION,
                        "topic '" + name + "' is read-only while mirror '" + state.mirror()
                                + "' copies it; use the source cluster, or run 'flotilla mirror --promote --name "
                                + state.mirror() + "'"));
    }

    /** Throws the {@link #readOnlyError}, if any. */
    public void requireWritable() {
        readOnlyError().ifPresent(error -> {
            throw FlotillaException.answer(error);
        });
    }
}
