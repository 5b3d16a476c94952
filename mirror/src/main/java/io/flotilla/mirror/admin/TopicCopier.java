package io.flotilla.mirror.admin;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.ConfigMapping;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.compare.TopicComparison;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.SyncMirrorTopics;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** Creates the source's new topics, and follows partition counts and configs. Serves one pass at a time. */
public final class TopicCopier {
    /** The last outcome of each batch of topics, by its number. */
    private final Map<Integer, Outcome> outcomes = new HashMap<>();

    /** The controller's response to a command, which a repeat at the same metadata revision would get too. */
    private record Outcome(long revision, SyncMirrorTopics command, List<MirrorFinding> rejected) {}

    /** Returns the source's description of each topic in scope that has a copy now. */
    public CompletableFuture<SortedMap<String, Source.Topic>> copy(Pass pass) {
        var before = new TopicComparison(pass.mirror(), pass.local().image());
        Map<String, TopicImage> copies = before.copies();
        Predicate<String> unpromoted =
                name -> !copies.containsKey(name) || copies.get(name).isMirrored();
        Predicate<String> scope =
                name -> pass.scope().matches(name) && (pass.mode().isPromotion() || unpromoted.test(name));
        return pass.source()
                .topicNames()
                .thenCompose(names -> {
                    Set<String> wanted = before.wanted(names);
                    before.noteExceptions(names, pass.findings());
                    checkSelection(
                            pass,
                            names,
                            wanted,
                            Sets.union(copies.keySet(), pass.mirror().deletedTopics()));
                    return pass.source().topics(wanted.stream().filter(scope).toList());
                })
                .thenCompose(wanted -> {
                    var matched = before.match(wanted, scope, pass.findings());
                    var batches = Lists.partition(
                            matched.values().stream()
                                    .filter(topic -> unpromoted.test(topic.name())
                                            ? pass.mode().applies()
                                            : isUnverified(pass, before, topic.name()))
                                    .toList(),
                            MirrorRules.SYNCED_TOPICS_MAX);
                    return AsyncTask.forEach(
                                    IntStream.range(0, batches.size()).boxed().toList(),
                                    number -> copyBatch(pass, before, number, batches.get(number)))
                            .thenApply(done -> new TopicComparison(
                                            pass.mirror(), pass.local().image())
                                    .copied(matched, pass.findings()));
                });
    }

    /** A stopped topic that the operator keeps may have been given a longer retention here. */
    private static boolean isUnverified(Pass pass, TopicComparison comparison, String topic) {
        return comparison.isPromotedByForce(topic) && !pass.findings().accepts(Difference.STOPPED.of(topic));
    }

    private static void checkSelection(Pass pass, Set<String> inSource, Set<String> wanted, Set<String> copied) {
        if (pass.scope().isAll() && pass.mode().applies()) {
            Selection.of(pass.mirror().settings()).checkTopics(inSource, copied, pass.findings());
        }
        if (pass.mode().isPromotion()) {
            Selection.noteUnselected("topics", Sets.difference(inSource, Sets.union(wanted, copied)), pass.findings());
        }
    }

    private CompletableFuture<Void> copyBatch(
            Pass pass, TopicComparison comparison, int number, List<Source.Topic> topics) {
        return pass.source()
                .configs(ConfigResource.Type.TOPIC, Lists.transform(topics, Source.Topic::name))
                .thenCompose(results -> {
                    results.errors()
                            .forEach((name, error) ->
                                    pass.findings().failed(Difference.CONFIG.of(name), "topic " + name, error));
                    Map<String, Map<String, String>> changed = new TreeMap<>();
                    for (Source.Topic topic : topics) {
                        Optional.ofNullable(results.values().get(topic.name()))
                                .map(config ->
                                        ConfigMapping.topic(topic.name(), config, comparison.image(), pass.findings()))
                                .ifPresent(configs -> {
                                    if (comparison.isPromotedByForce(topic.name())) {
                                        comparison.checkConfigs(topic.name(), configs, pass.findings());
                                    } else if (comparison.needsUpdate(topic, configs)) {
                                        changed.put(topic.name(), configs);
                                    }
                                });
                    }
                    Outcome last = outcomes.remove(number);
                    if (changed.isEmpty()) {
                        return AsyncTask.done();
                    }
                    // The ids are read after the configs, so that a re-created topic's configs never reach the old
                    // one's copy.
                    return pass.source()
                            .topics(changed.keySet())
                            .thenCompose(originals -> update(pass, originals, changed, last))
                            .thenAccept(outcome -> {
                                outcomes.put(number, outcome);
                                outcome.rejected()
                                        .forEach(finding -> pass.findings().add(asDifference(finding)));
                            });
                });
    }

    private static CompletableFuture<Outcome> update(
            Pass pass,
            Map<String, Source.Topic> originals,
            Map<String, Map<String, String>> configs,
            @Nullable Outcome last) {
        var sync = SyncMirrorTopics.newBuilder();
        originals.forEach((name, original) -> {
            var topic = sync.addTopicsBuilder();
            original.id().map(Ids::bytes).ifPresent(topic::setSourceTopicId);
            topic.getTopicBuilder()
                    .setName(name)
                    .setPartitions(original.partitionCount())
                    .putAllConfigs(Objects.requireNonNull(configs.get(name)));
        });
        long revision = pass.local().image().revision();
        SyncMirrorTopics command = sync.build();
        if (last != null && last.revision() == revision && last.command().equals(command)) {
            return CompletableFuture.completedFuture(last);
        }
        sync.getTopicsBuilderList()
                .forEach(topic -> topic.setTopicId(pass.local().newId()));
        return pass.local()
                .change(pass.task(), pass.mirror(), MirrorOperation.newBuilder().setSync(sync))
                .thenApply(result -> new Outcome(revision, command, result.getFindingsList()));
    }

    /** Of what the controller rejects, only configs are not blocking. */
    private static MirrorFinding asDifference(MirrorFinding rejected) {
        Difference kind = rejected.getBlocking() ? Difference.TOPIC : Difference.CONFIG;
        return rejected.toBuilder()
                .setDifference(kind.of(rejected.getResource().replaceFirst("^topic ", "")))
                .build();
    }
}
