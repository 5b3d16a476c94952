package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.TopicMirrorSet;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.SourceTopic;
import io.flotilla.proto.internal.v1.SyncMirrorTopics;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.quorum.command.decision.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Creates and updates the topics of a mirror, each independently. Create one per command. */
final class SyncMirror {
    private static final String RETRIED = "remove the cause; the mirror retries";

    private final Draft draft;
    private final Mirror mirror;
    private final TopicDefaults defaults;
    private final PartitionLimit limit;
    private final int partitionsBefore;
    private final List<MirrorFinding> findings = new ArrayList<>();
    private final long createdMs;
    private long seed;

    /** @param seed randomizes replica placement */
    SyncMirror(Draft draft, Mirror mirror, TopicDefaults defaults, long seed, long nowMs) {
        this.draft = draft;
        this.mirror = mirror;
        this.defaults = BrokerConfigs.topicDefaults(draft.image().brokerConfigs(), defaults);
        this.limit = new PartitionLimit(draft.image());
        this.partitionsBefore = draft.image().topics().partitionCount();
        this.seed = seed;
        this.createdMs = draft.image().featureLevel() >= FeatureRange.MIRROR_HISTORY ? nowMs : 0;
    }

    /** Returns what was rejected. */
    List<MirrorFinding> decide(SyncMirrorTopics request) {
        RequestBounds.checkDistinct(request.getTopicsList().stream()
                .map(source -> source.getTopic().getName())
                .toList());
        request.getTopicsList().stream()
                .filter(source ->
                        !mirror.deletedTopics().contains(source.getTopic().getName()))
                .forEach(this::sync);
        return findings;
    }

    private void sync(SourceTopic source) {
        String name = source.getTopic().getName();
        Optional<TopicId> sourceId = Optional.of(source.getSourceTopicId())
                .filter(id -> !id.isEmpty())
                .map(Ids::topic);
        TopicImage topic = draft.image().topics().named(name).orElse(null);
        if (draft.image().isInternalTopic(name)) {
            report(source, "the name is reserved for an internal topic", "exclude it from the mirror", true);
        } else if (topic == null && mirror.deletedTopics().size() >= MirrorRules.DELETED_TOPICS_MAX) {
            report(
                    source,
                    "the mirror has reached its limit of " + MirrorRules.DELETED_TOPICS_MAX
                            + " topics that were promoted and then deleted",
                    "exclude it from this mirror, and copy it with another",
                    true);
        } else if (topic == null) {
            create(source, sourceId).ifPresent(error -> report(source, error.message(), RETRIED, true));
        } else if (topic.mirror().isEmpty()) {
            report(source, "it already exists in this cluster", "delete it here, or exclude it from the mirror", true);
        } else if (!topic.mirror().get().mirror().equals(mirror.name())) {
            report(
                    source,
                    "it belongs to mirror '" + topic.mirror().get().mirror() + "'",
                    "exclude it from this mirror",
                    true);
        } else if (topic.isMirrored()) {
            update(source, sourceId, topic);
        }
    }

    private Optional<FlotillaError> create(SourceTopic source, Optional<TopicId> sourceId) {
        TopicToCreate requested = TopicToCreate.newBuilder()
                .setName(source.getTopic().getName())
                .setId(source.getTopicId())
                .setPartitions(source.getTopic().getPartitions())
                .setReplicationFactor(source.getTopic().getReplicationFactor())
                .putAllConfigs(source.getTopic().getConfigsMap())
                .build();
        NewTopic plan = new NewTopic(draft.image(), requested, defaults);
        Optional<FlotillaError> invalid = plan.validate()
                .or(() -> CreateTopics.place(draft, plan, limit, createdPartitions() + plan.partitionCount(), seed++));
        if (invalid.isEmpty()) {
            pin(plan.id(), TopicMirror.created(mirror.name(), sourceId, createdMs));
        }
        return invalid;
    }

    private void update(SourceTopic source, Optional<TopicId> sourceId, TopicImage topic) {
        TopicMirror state = topic.mirror().orElseThrow();
        if (state.sourceId().isPresent() && !state.sourceId().equals(sourceId)) {
            report(
                    source,
                    "it was deleted and re-created in the source",
                    "delete it here to copy the new topic, or promote it with --force to keep the old one",
                    true);
            return;
        }
        if (!state.sourceId().equals(sourceId)) { // the source was upgraded to a version with topic ids
            pin(topic.id(), state.withSourceId(sourceId));
        }
        if (topic.followsSourceConfigs()) {
            AlterTopicConfigs.apply(
                            draft, topic, copiedConfigs(source.getTopic().getConfigsMap()))
                    .ifPresent(error -> report(source, error.message(), RETRIED, false));
        }
        int count = source.getTopic().getPartitions();
        if (count > topic.partitions().size()) {
            NewPartitions requested = NewPartitions.newBuilder()
                    .setTopic(topic.name())
                    .setCount(count)
                    .build();
            CreatePartitions.add(draft, requested, limit, createdPartitions(), seed++)
                    .ifPresent(error -> report(source, error.message(), RETRIED, true));
        }
    }

    /** Sets each copied config that the source has, and deletes the other copied ones. */
    private List<ConfigChange> copiedConfigs(Map<String, String> configs) {
        List<ConfigChange> changes = new ArrayList<>();
        for (TopicConfigKey key : TopicConfigKey.values()) {
            if (MirrorRules.isCopied(key, draft.image().featureLevel())
                    && key.featureLevel() <= draft.image().featureLevel()) {
                ConfigChange.Builder change = ConfigChange.newBuilder().setKey(key.key());
                Optional.ofNullable(configs.get(key.key())).ifPresent(change::setValue);
                changes.add(change.build());
            }
        }
        return changes;
    }

    private void pin(TopicId topic, TopicMirror state) {
        draft.add(new TopicMirrorSet(topic, Optional.of(state)));
    }

    private int createdPartitions() {
        return draft.image().topics().partitionCount() - partitionsBefore;
    }

    private void report(SourceTopic source, String problem, String remedy, boolean blocking) {
        findings.add(MirrorFinding.newBuilder()
                .setResource("topic " + source.getTopic().getName())
                .setProblem(problem)
                .setRemedy(remedy)
                .setBlocking(blocking)
                .build());
    }
}
