package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BackupRules;
import io.flotilla.model.image.BindingRules;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.FilterRules;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TieringRules;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AlterTopicConfigsCommand;
import io.flotilla.proto.internal.v1.TopicConfigChange;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.pcollections.TreePMap;

/** Changes the configs of a topic, all or none; a new min.insync.replicas clears the ELR in the same revision (R7). */
public final class AlterTopicConfigs {
    private AlterTopicConfigs() {}

    public static Decision decide(MetadataImage image, AlterTopicConfigsCommand command) {
        TopicId id = Ids.topic(command.getTopicId());
        Optional<TopicImage> topic = image.topics().withId(id);
        if (topic.isEmpty()) {
            return Decision.reject(ErrorCode.UNKNOWN_TOPIC_ID, "there is no topic with id " + id);
        }
        Draft draft = new Draft(image);
        Optional<FlotillaError> invalid = alter(
                draft,
                topic.get(),
                command.getChangesList().stream().map(AlterTopicConfigs::change).toList());
        return invalid.isPresent() ? Decision.reject(invalid.get()) : draft.accept();
    }

    private static ConfigChange change(TopicConfigChange change) {
        ConfigChange.Builder same = ConfigChange.newBuilder().setKey(change.getKey());
        return change.hasValue() ? same.setValue(change.getValue()).build() : same.build();
    }

    /** As {@link #apply}, for a user, who may neither change the configs that a mirror copies nor unbind a queue. */
    static Optional<FlotillaError> alter(Draft draft, TopicImage topic, List<ConfigChange> changes) {
        for (ConfigChange change : changes) {
            if (topic.followsSourceConfigs()
                    && TopicConfigKey.named(change.getKey())
                            .filter(key ->
                                    MirrorRules.isCopied(key, draft.image().featureLevel()))
                            .filter(key -> key.featureLevel() < FeatureRange.KAFKA_CONFIGS // as older voters decide
                                    || draft.image().featureLevel() >= FeatureRange.KAFKA_CONFIGS)
                            .isPresent()
                    && !Objects.equals(
                            change.hasValue() ? change.getValue() : null,
                            topic.configs().get(change.getKey()))) {
                return Optional.of(AlterMirror.copiedByMirror(topic, change.getKey()));
            }
            Optional<String> unbinds = change.getKey().equals(TopicConfigKey.RETENTION_SHARE_GROUPS.key())
                    ? BindingRules.validateList(draft.image(), topic, change.getValue())
                    : Optional.empty();
            if (unbinds.isPresent()) {
                return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, unbinds.get()));
            }
        }
        return apply(draft, topic, changes);
    }

    /** Applies all changes to the draft, or none and returns the error. */
    static Optional<FlotillaError> apply(Draft draft, TopicImage topic, List<ConfigChange> changes) {
        Map<String, String> configs = new TreeMap<>(topic.configs());
        for (ConfigChange change : changes) {
            Optional<String> invalid = validate(draft.image().featureLevel(), topic, change);
            if (invalid.isPresent()) {
                return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, invalid.get()));
            }
            configs.compute(change.getKey(), (key, old) -> change.hasValue() ? change.getValue() : null);
        }
        Optional<String> conflict = TieringRules.validate(draft.image(), topic.name(), configs)
                .or(() -> BackupRules.validate(draft.image(), topic.name(), configs))
                .or(() -> FilterRules.validateTopic(draft.image(), topic.name(), configs));
        if (conflict.isPresent()) {
            return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, conflict.get()));
        }
        boolean changed = false;
        for (ConfigChange change : changes) {
            Optional<String> value = change.hasValue() ? Optional.of(change.getValue()) : Optional.empty();
            if (!value.equals(Optional.ofNullable(topic.configs().get(change.getKey())))) {
                draft.add(new TopicConfigSet(topic.id(), change.getKey(), value));
                changed = true;
            }
        }
        if (changed) {
            updateTiering(draft, topic.id());
            adjust(draft, topic);
        }
        return Optional.empty();
    }

    /** Also stores a tiered topic's cleanup.policy, so that no change of a default can compact it. */
    static void updateTiering(Draft draft, TopicId id) {
        TopicImage topic = draft.image().topics().withId(id).orElseThrow();
        boolean enabled = TieringRules.isEnabled(topic.configs());
        if (enabled != topic.tiering().isEnabled()) {
            var tiering = new TopicTiering(enabled ? draft.nextRevision() : 0, TreePMap.empty());
            draft.add(new MetadataRecord.TopicTieringSet(id, tiering));
        }
        TopicConfigKey policy = TopicConfigKey.CLEANUP_POLICY;
        if (enabled && !topic.configs().containsKey(policy.key())) {
            draft.add(new TopicConfigSet(id, policy.key(), Optional.of(policy.valueIn(topic.defaults()))));
        }
    }

    /** Clears the ELR if min ISR changed, and retries the election of leaderless partitions. */
    static void adjust(Draft draft, TopicImage before) {
        TopicImage topic = draft.image().topics().withId(before.id()).orElseThrow();
        int level = draft.image().featureLevel();
        draft.changePartitions(topic, (settings, state) -> {
            int cap = minIsrCap(level, state);
            boolean newMinimum = before.settings().minInsyncReplicas(cap) != settings.minInsyncReplicas(cap);
            PartitionChange change = draft.changeOf(settings, state);
            return newMinimum
                    ? Optional.of(change.clearElr())
                    : Optional.of(change).filter(any -> !state.hasLeader());
        });
    }

    /** Older levels also clear the ELR for some changes that leave the effective min ISR as it is. */
    private static int minIsrCap(int featureLevel, PartitionState state) {
        if (featureLevel >= FeatureRange.ELR_DURING_REASSIGNMENT) {
            return state.replicationFactor();
        }
        return featureLevel >= FeatureRange.CLUSTER_DEFAULTS ? state.replicas().size() : Integer.MAX_VALUE;
    }

    private static Optional<String> validate(int featureLevel, TopicImage topic, ConfigChange change) {
        String key = change.getKey();
        InternalTopic internal = InternalTopic.named(topic.name(), featureLevel).orElse(null);
        String fixed = internal == null ? null : internal.fixedConfigs().get(key);
        if (internal != null && fixed != null && !fixed.equals(change.getValue())) {
            return Optional.of(key + " of topic " + topic.name() + " is fixed at " + fixed
                    + ", because another value could lose "
                    + internal.terms().contents());
        }
        Optional<TopicConfigKey> known = TopicConfigKey.named(key);
        if (known.isPresent() && known.get() == TopicConfigKey.DURABILITY) {
            String now = TopicConfigKey.DURABILITY.valueIn(topic.configs());
            String requested = change.hasValue() ? change.getValue() : TopicConfigKey.DURABILITY.defaultValue();
            return now.equals(requested)
                    ? Optional.empty()
                    : Optional.of("durability of topic " + topic.name() + " is " + now
                            + " and fixed at creation; create another topic to change it");
        }
        return change.hasValue()
                ? TopicConfigKey.validate(featureLevel, key, change.getValue(), topic.configs())
                : TopicConfigKey.validateKey(featureLevel, key);
    }
}
