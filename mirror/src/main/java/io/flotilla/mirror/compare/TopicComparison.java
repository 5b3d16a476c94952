package io.flotilla.mirror.compare;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compares the source's topics with those in this cluster's metadata. */
public record TopicComparison(Mirror mirror, MetadataImage image) {
    public static boolean isCopyOf(@Nullable TopicImage topic, Source.@Nullable Topic original) {
        return topic != null
                && original != null
                && topic.mirror()
                        .filter(state ->
                                state.sourceId().isEmpty() || state.sourceId().equals(original.id()))
                        .isPresent();
    }

    /** The mirror's topics by name, including the promoted ones. */
    public SortedMap<String, TopicImage> copies() {
        return new TreeMap<>(Maps.filterValues(image.topics().byName(), this::owns));
    }

    private boolean owns(TopicImage topic) {
        return topic.mirror()
                .filter(state -> state.mirror().equals(mirror.name()))
                .isPresent();
    }

    /** Those of the source's topics that have a copy, or should get one. */
    public SortedSet<String> wanted(Set<String> inSource) {
        Selection selection = Selection.of(mirror.settings());
        return new TreeSet<>(Sets.filter(
                inSource,
                name -> image.topics().named(name).filter(this::owns).isPresent()
                        || (selection.topic(name) && !mirror.deletedTopics().contains(name))));
    }

    /** Reports the topics to which the selection does not apply. */
    public void noteExceptions(Set<String> inSource, Findings findings) {
        Selection selection = Selection.of(mirror.settings());
        for (String name : inSource) {
            if (mirror.deletedTopics().contains(name)) {
                findings.note(
                        "topic " + name,
                        "it was deleted here after its promotion, so this mirror ignores it",
                        "if you need the source's records, copy them with another mirror");
            } else if (image.topics()
                            .named(name)
                            .filter(topic -> owns(topic) && topic.isMirrored())
                            .isPresent()
                    && !selection.topic(name)) {
                findings.note(
                        "topic " + name,
                        "it is no longer selected, but is still copied",
                        "delete it here if you do not need it");
            }
        }
    }

    /** Reports each queue that would be promoted without its dead-letter topic or its binding. */
    public void checkQueues(Set<String> promoting, Findings findings) {
        Map<String, TopicImage> copies = copies();
        for (String group : image.groupConfigs().keySet()) {
            if (!Queues.source(image, group).isEmpty()) {
                checkBinding(group, copies, promoting, findings);
            }
        }
        Maps.filterKeys(copies, promoting::contains).forEach((queue, topic) -> {
            for (String group : Queues.retainingGroups(topic.configs())) {
                String name = image.groupOverrides(group)
                        .getOrDefault(GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key(), "");
                if (Queues.source(image, group).isEmpty()
                        && !promoting.contains(name)
                        && copies.containsKey(name)
                        && copies.get(name).isMirrored()) {
                    findings.difference(
                            Difference.TOPIC.of(name),
                            "queue " + queue,
                            "its failed jobs would wait, because topic " + name + " stays read-only",
                            "add that topic to --topics");
                }
            }
        });
    }

    private void checkBinding(String queue, Map<String, TopicImage> copies, Set<String> promoting, Findings findings) {
        String source = Queues.source(image, queue);
        Map<String, TopicImage> parts = Maps.filterKeys(
                copies, List.of(source, queue, image.shareGroupConfig(queue).deadLetterTopic())::contains);
        if (Collections.disjoint(parts.keySet(), promoting)) {
            return;
        }
        parts.forEach((name, topic) -> {
            if (topic.isMirrored() && !promoting.contains(name)) {
                findings.difference(
                        Difference.TOPIC.of(name),
                        "queue " + queue,
                        "some of its jobs would wait, because topic " + name + " stays read-only",
                        "add that topic to --topics");
            } else if (name.equals(source)
                    && parts.containsKey(queue)
                    && !Queues.retainingGroups(topic.configs()).contains(queue)) {
                findings.difference(
                        Difference.CONFIG.of(queue),
                        "queue " + queue,
                        "the source has unbound it from topic " + name + ", which keeps no jobs for it here",
                        "delete the queue here; to keep it, accept the difference and add it to that topic's "
                                + TopicConfigKey.RETENTION_SHARE_GROUPS.key() + " after the promotion");
            }
        });
    }

    /** Returns the wanted topics whose copies exist or can be created, and reports the others. */
    public SortedMap<String, Source.Topic> match(
            Map<String, Source.Topic> wanted, Predicate<String> scope, Findings findings) {
        SortedMap<String, Source.Topic> matched = new TreeMap<>(wanted);
        copies().forEach((name, topic) -> {
            if (!scope.test(name) || isCopyOf(topic, wanted.get(name))) {
                return;
            }
            String problem = matched.remove(name) == null
                    ? "the source has deleted it, or denies DESCRIBE on it"
                    : "it was deleted and re-created in the source";
            if (topic.isMirrored()) {
                findings.blocking(
                        Difference.STOPPED.of(name),
                        "topic " + name,
                        problem,
                        "delete it here, unless you want to keep the copy");
            } else if (wanted.containsKey(name)) {
                findings.difference(
                        Difference.STOPPED.of(name),
                        "topic " + name,
                        problem,
                        "check that no client still uses it there");
            } else {
                findings.note("topic " + name, problem, "none, if you deleted it; it cannot be compared");
            }
        });
        for (String name : wanted.keySet()) {
            if (image.topics().named(name).filter(topic -> !owns(topic)).isPresent()) {
                matched.remove(name);
                findings.blocking(
                        Difference.TOPIC.of(name),
                        "topic " + name,
                        "it already exists in this cluster",
                        "delete it here, or exclude it from the mirror");
            }
        }
        return matched;
    }

    /** A topic with a stopped partition keeps its configs: it may hold the only copy of what the source has lost. */
    public boolean needsUpdate(Source.Topic original, Map<String, String> configs) {
        TopicImage topic = image.topics().named(original.name()).orElse(null);
        if (topic == null) {
            return true;
        }
        TopicMirror state = topic.mirror().orElseThrow();
        return state.stopped().isEmpty()
                && (original.partitionCount() > topic.partitions().size()
                        || !state.sourceId().equals(original.id())
                        || !configs.equals(copiedConfigs(topic)));
    }

    private Map<String, String> copiedConfigs(TopicImage topic) {
        return Maps.filterKeys(
                topic.configs(),
                key -> TopicConfigKey.named(key)
                        .filter(known -> MirrorRules.isCopied(known, image.featureLevel()))
                        .isPresent());
    }

    /** The configs of such a topic may have changed in the source after they were last copied. */
    public boolean isPromotedByForce(String name) {
        return image.topics()
                .named(name)
                .flatMap(TopicImage::mirror)
                .filter(state -> state.promotedEndOffsetSum().orElse(0) < 0)
                .isPresent();
    }

    /** Reports the configs of a promoted topic that differ from the source's. */
    public void checkConfigs(String name, Map<String, String> source, Findings findings) {
        Map<String, String> here = copiedConfigs(image.topics().named(name).orElseThrow());
        for (String key : new TreeSet<>(Sets.union(here.keySet(), source.keySet()))) {
            if (!Objects.equals(here.get(key), source.get(key))) {
                findings.difference(
                        Difference.CONFIG.of(name),
                        "topic " + name,
                        key + " is " + here.getOrDefault(key, "unset") + " here and "
                                + source.getOrDefault(key, "unset") + " in the source",
                        "set it here with 'flotilla configs'; if you changed it on purpose, accept the difference");
            }
        }
    }

    /** After the updates: returns the matched topics that have a copy, and reports the others. */
    public SortedMap<String, Source.Topic> copied(Map<String, Source.Topic> matched, Findings findings) {
        Map<String, TopicImage> copies = copies();
        SortedMap<String, Source.Topic> copied = new TreeMap<>();
        matched.forEach((name, original) -> {
            if (isCopyOf(copies.get(name), original)) {
                copied.put(name, original);
            } else {
                findings.difference(
                        Difference.TOPIC.of(name),
                        "topic " + name,
                        "it is only in the source",
                        mirror.promoted()
                                ? "stop its producers, copy it with --alter --topics, and promote again"
                                : "wait until it is copied, or exclude it");
            }
        });
        return copied;
    }
}
