package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.SyncMirrorTopics;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** One pass over the source's topics: creates new ones, and follows partition counts and configs. */
record TopicCopier(Task task, TargetCluster local, SourceCluster source, Mirror mirror, Findings findings) {
    /** The controller's response to a command, which a repeat at the same metadata revision would get too. */
    record Outcome(long revision, SyncMirrorTopics command, List<MirrorFinding> rejected) {}

    SortedMap<String, TopicDescription> copy(Predicate<String> scope) {
        return copy(scope, new HashMap<>());
    }

    /**
     * Returns the source's description of each topic in scope that is mirrored now.
     *
     * @param outcomes the last one of each batch of topics, by its number; kept between passes
     */
    SortedMap<String, TopicDescription> copy(Predicate<String> scope, Map<Integer, Outcome> outcomes) {
        Selection selection = Selection.of(mirror.settings());
        Map<String, TopicImage> known = local.topics(mirror);
        SortedMap<String, TopicDescription> found = source.topics(
                scope.and(name -> known.containsKey(name) ? known.get(name).isMirrored() : selection.topic(name)));
        known.forEach((name, topic) -> {
            if (topic.isMirrored() && scope.test(name) && !isCopyOf(topic, found.get(name))) {
                findings.blocking(
                        "topic " + name,
                        found.remove(name) == null
                                ? "the source has deleted it, or denies DESCRIBE on it"
                                : "it was deleted and re-created in the source",
                        "promote it with --force to keep the copy, or delete it here");
            }
        });
        found.keySet().removeIf(this::isTaken);
        int batch = 0;
        for (List<String> names : Iterables.partition(found.keySet(), MirrorRules.SYNCED_TOPICS_MAX)) {
            Map<String, Map<String, String>> changed = new TreeMap<>();
            source.configs(ConfigResource.Type.TOPIC, names)
                    .forEach((name, call) -> findings.attempt("topic " + name, () -> {
                        Map<String, String> configs =
                                ConfigMapping.topic(name, source.get(call), local.image(), findings);
                        if (needsUpdate(known.get(name), Objects.requireNonNull(found.get(name)), configs)) {
                            changed.put(name, configs);
                        }
                    }));
            outcomes.compute(batch++, (number, last) -> changed.isEmpty() ? null : update(changed, last));
        }
        Map<String, TopicImage> after = local.topics(mirror);
        found.values().removeIf(topic -> !isCopyOf(after.get(topic.name()), topic));
        return found;
    }

    static boolean isCopyOf(@Nullable TopicImage topic, @Nullable TopicDescription original) {
        return topic != null
                && original != null
                && topic.mirror()
                        .filter(state ->
                                state.sourceId().isEmpty() || state.sourceId().equals(SourceCluster.id(original)))
                        .isPresent();
    }

    /** The controller would reject the topic too, but only after its configs were read. */
    private boolean isTaken(String name) {
        boolean taken = local.image()
                .topics()
                .named(name)
                .filter(topic -> !topic.mirror().map(TopicMirror::mirror).equals(Optional.of(mirror.name())))
                .isPresent();
        if (taken) {
            findings.blocking(
                    "topic " + name,
                    "it already exists in this cluster",
                    "delete it here, or exclude it from the mirror");
        }
        return taken;
    }

    /** A topic with a stopped partition keeps its configs: it may hold the only copy of what the source has lost. */
    private static boolean needsUpdate(
            @Nullable TopicImage topic, TopicDescription original, Map<String, String> configs) {
        if (topic == null) {
            return true;
        }
        TopicMirror state = topic.mirror().orElseThrow();
        Map<String, String> copied = Maps.filterKeys(
                topic.configs(),
                key -> TopicConfigKey.named(key).filter(MirrorRules::isCopied).isPresent());
        return state.stopped().isEmpty()
                && (original.partitions().size() > topic.partitions().size()
                        || !state.sourceId().equals(SourceCluster.id(original))
                        || !configs.equals(copied));
    }

    /** Reads the ids after the configs, so that the configs of a re-created topic never reach the old one's copy. */
    private Outcome update(Map<String, Map<String, String>> configs, @Nullable Outcome last) {
        var sync = SyncMirrorTopics.newBuilder();
        source.describe(configs.keySet()).forEach((name, original) -> {
            var topic = sync.addTopicsBuilder();
            SourceCluster.id(original).map(Ids::bytes).ifPresent(topic::setSourceTopicId);
            topic.getTopicBuilder()
                    .setName(name)
                    .setPartitions(original.partitions().size())
                    .putAllConfigs(Objects.requireNonNull(configs.get(name)));
        });
        long revision = local.image().revision();
        SyncMirrorTopics command = sync.build();
        sync.getTopicsBuilderList().forEach(topic -> topic.setTopicId(Ids.bytes(new TopicId(UUID.randomUUID()))));
        List<MirrorFinding> rejected = last != null
                        && last.revision() == revision
                        && last.command().equals(command)
                ? last.rejected()
                : local.change(task, mirror, MirrorOperation.newBuilder().setSync(sync))
                        .getFindingsList();
        rejected.forEach(findings::add);
        return new Outcome(revision, command, rejected);
    }
}
