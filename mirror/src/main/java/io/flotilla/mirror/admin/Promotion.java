package io.flotilla.mirror.admin;

import com.google.common.base.Ascii;
import com.google.common.collect.Maps;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.PromoteMirrorTopics;
import io.flotilla.proto.internal.v1.PromotedMirrorTopic;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** One PromoteMirror request. The source's clients cannot be fenced, so it checks the source before and afterwards. */
final class Promotion {
    private static final long CATCH_UP_MS = 10_000;

    /** For the markers of a transaction that has just ended, and for members that are leaving. */
    private static final long SETTLE_MS = 3_000;

    /** How long the source's end offsets must have stayed the same. */
    private static final long QUIET_MS = 500;

    private static final long RETRY_MS = 200;

    private final Task task;
    private final TargetCluster local;
    private final Mirror mirror;
    private final String pattern;
    private final Predicate<String> scope;

    /** Ends early enough for the reason of a refusal to reach the caller. */
    private final long waitMsMax;

    /** The first end offset without an open transaction that each partition had in the source. */
    private final Map<TopicPartition, Long> settledEnds = new HashMap<>();

    private Findings findings = new Findings();

    Promotion(Task task, TargetCluster local, PromoteMirrorRequest request, CallContext caller) {
        this.waitMsMax = Math.min(CATCH_UP_MS, local.peers().remainingMs(caller) / 2);
        this.task = task;
        this.local = local;
        this.mirror = local.mirror(request.getName());
        this.pattern = request.getTopics();
        this.scope = Selection.compile(pattern.isEmpty() ? ".*" : pattern)::matches;
    }

    PromoteMirrorResponse force() {
        return promote(Maps.transformValues(topics(), topic -> -1L)).build();
    }

    PromoteMirrorResponse run(Function<String, Admin> sources) {
        requireCopying();
        try (var source = connect(sources)) {
            Map<String, Long> sums = mirror.promoted() ? Map.of() : awaitCaughtUp(source);
            PromoteMirrorResponse.Builder response = promote(sums);
            verify(source, sums.keySet());
            return response.addAllFindings(findings.list()).build();
        }
    }

    private SourceCluster connect(Function<String, Admin> sources) {
        try {
            return new SourceCluster(sources, mirror.settings(), task);
        } catch (FlotillaException e) {
            throw mirror.promoted()
                    ? unverified(e)
                    : refused(e.error().message() + "; if the source is lost, use --force");
        }
    }

    private Map<String, TopicImage> topics() {
        return Maps.filterKeys(local.topics(mirror), scope::test);
    }

    private void requireCopying() {
        var stopped = new Findings();
        for (TopicImage topic :
                Maps.filterValues(topics(), TopicImage::isMirrored).values()) {
            topic.mirror()
                    .orElseThrow()
                    .stopped()
                    .forEach((number, reason) -> stopped.blocking(
                            "partition " + topic.name() + "-" + number,
                            "it is stopped: " + reason,
                            "--force promotes it as it is"));
        }
        if (stopped.isBlocked()) {
            throw refused(stopped.summary());
        }
        if (!mirror.promoted() && local.mirror(mirror.name()).settings().paused()) {
            throw refused("the mirror is paused; resume it, or use --force");
        }
    }

    /** Returns the sum of each topic's end offsets. */
    private Map<String, Long> awaitCaughtUp(SourceCluster source) {
        source.requireSourceOf(mirror);
        long startMs = task.nowMs();
        while (true) {
            long waitedMs = task.nowMs() - startMs;
            findings = new Findings();
            var active = new Findings();
            Map<String, Long> sums = attempt(new TopicCopier(task, local, source, mirror, findings), active);
            if (active.isBlocked() && waitedMs >= Math.min(SETTLE_MS, waitMsMax)) {
                throw refused(active.summary());
            } else if (findings.isBlocked() && waitedMs >= waitMsMax) {
                throw refused(findings.summary());
            } else if (!active.isBlocked() && !findings.isBlocked()) {
                return sums;
            }
            task.sleep(RETRY_MS);
            requireCopying();
        }
    }

    /** @param active receives what only the source's clients or an operator can resolve */
    private Map<String, Long> attempt(TopicCopier pass, Findings active) {
        Map<String, TopicDescription> originals = pass.copy(scope);
        pass.source().checkListsAllGroups(mirror.settings(), findings);
        findings.list().forEach(active::add);
        Map<TopicPartition, Long> ends = sourceEnds(pass.source(), originals.values(), active);
        long quietUntilMs = task.nowMs() + QUIET_MS;
        compare(ends);
        if (!findings.isBlocked() && !active.isBlocked()) {
            findings.attempt("ACLs", () -> AclCopier.copy(pass));
            task.sleep(quietUntilMs - task.nowMs());
            new OffsetCopier(pass, originals.keySet()).copyFinal(active);
            sourceEnds(pass.source(), originals.values(), active);
        }
        return sums(ends);
    }

    /** Fails at once if a partition has grown: waiting would only find a pause between two writes. */
    private Map<TopicPartition, Long> sourceEnds(
            SourceCluster source, Collection<TopicDescription> originals, Findings active) {
        Map<TopicPartition, Long> ends = source.ends(originals, IsolationLevel.READ_UNCOMMITTED);
        var grown = new Findings();
        source.ends(originals, IsolationLevel.READ_COMMITTED).forEach((partition, stable) -> {
            long end = Math.max(stable, Objects.requireNonNull(ends.get(partition)));
            long before = settledEnds.getOrDefault(partition, end);
            if (end != before) {
                grown.blocking(
                        "partition " + partition,
                        "producers are still writing to the source, whose end offset went from " + before + " to "
                                + end,
                        "stop them");
            } else if (stable < end) {
                active.blocking(
                        "partition " + partition,
                        "the source has an open transaction at offset " + stable,
                        "commit or abort it, or wait for its timeout");
            } else {
                settledEnds.put(partition, end);
            }
        });
        if (grown.isBlocked()) {
            throw refused(grown.summary());
        }
        return Maps.toMap(ends.keySet(), partition -> settledEnds.getOrDefault(partition, -1L));
    }

    private void compare(Map<TopicPartition, Long> sourceEnds) {
        Progress progress = task.await(Progress.collect(local, mirror));
        Map<String, TopicImage> topics = topics();
        sourceEnds.forEach((partition, end) -> {
            TopicImage topic = topics.get(partition.topic());
            if (topic == null || !topic.isMirrored()) {
                return;
            }
            MirrorPartition copy = progress.partition(topic, partition.partition());
            String resource = "partition " + partition;
            if (!copy.getError().isEmpty()) {
                findings.blocking(resource, copy.getError(), "repeat the promotion once it is copying");
            } else if (copy.getSourceEndOffset() < 0) {
                findings.blocking(
                        resource, "its leader has not yet compared it with the source", "repeat the promotion");
            } else if (copy.getEndOffset() != end) {
                findings.blocking(
                        resource,
                        "it is copied up to offset " + copy.getEndOffset() + " of " + end,
                        "wait until the lag is 0, or raise the throttle");
            }
        });
    }

    private PromoteMirrorResponse.Builder promote(Map<String, Long> sums) {
        if (topics().isEmpty() && !pattern.isEmpty()) {
            throw refused("no topic of mirror '" + mirror.name() + "' matches '" + Ascii.truncate(pattern, 300, "...")
                    + "'; a pattern must match whole names");
        }
        List<PromotedMirrorTopic> promoted = topics().values().stream()
                .filter(topic -> topic.isMirrored() && sums.containsKey(topic.name()))
                .map(topic -> PromotedMirrorTopic.newBuilder()
                        .setTopicId(Ids.bytes(topic.id()))
                        .setEndOffsetSum(Objects.requireNonNull(sums.get(topic.name())))
                        .build())
                .toList();
        int from = 0;
        do {
            int to = Math.min(promoted.size(), from + MirrorRules.PROMOTED_TOPICS_MAX);
            local.change(
                    task,
                    mirror,
                    MirrorOperation.newBuilder()
                            .setPromote(PromoteMirrorTopics.newBuilder()
                                    .addAllTopics(promoted.subList(from, to))
                                    .setAll(pattern.isEmpty() && to == promoted.size())));
            from = to;
        } while (from < promoted.size());
        Progress applied = task.await(Progress.collect(local, mirror)); // each broker rejects writes until then
        return PromoteMirrorResponse.newBuilder()
                .addAllTopics(topics().values().stream()
                        .map(topic -> applied.topic(topic, false))
                        .toList());
    }

    /**
     * Compares the source with the sums in the metadata, so that a repeated request fails as the first one did.
     *
     * @param promotedNow unless it is empty, the growth of other topics is only a warning
     */
    private void verify(SourceCluster source, Set<String> promotedNow) {
        Map<String, TopicImage> topics = Maps.filterValues(topics(), topic -> promotedSum(topic) >= 0);
        var grown = new Findings();
        try {
            source.requireSourceOf(mirror);
            Selection selection = Selection.of(mirror.settings());
            source.topics(scope.and(selection::topic)
                            .and(name -> local.image().topics().named(name).isEmpty()))
                    .keySet()
                    .forEach(name -> grown.blocking(
                            "topic " + name, "it is only in the source", "stop its producers, and mirror it"));
            var originals = source.describe(topics.keySet()).values();
            originals.removeIf(original -> !TopicCopier.isCopyOf(topics.get(original.name()), original));
            sums(source.ends(originals, IsolationLevel.READ_UNCOMMITTED)).forEach((name, sum) -> {
                long added = sum - promotedSum(Objects.requireNonNull(topics.get(name)));
                String problem = added + " offsets were written to the source after its promotion";
                String remedy = "unless they were copied back from here, stop its producers, and send them again";
                if (added > 0 && (promotedNow.isEmpty() || promotedNow.contains(name))) {
                    grown.blocking("topic " + name, problem, remedy);
                } else if (added > 0) {
                    findings.note("topic " + name, problem, remedy);
                }
            });
        } catch (FlotillaException e) {
            throw unverified(e);
        }
        if (grown.isBlocked()) {
            throw promotedBut("the source has grown since: " + grown.summary());
        }
    }

    private static long promotedSum(TopicImage topic) {
        return topic.mirror().orElseThrow().promotedEndOffsetSum().orElse(-1);
    }

    private static Map<String, Long> sums(Map<TopicPartition, Long> ends) {
        Map<String, Long> sums = new TreeMap<>();
        ends.forEach((partition, end) -> sums.merge(partition.topic(), end, Long::sum));
        return sums;
    }

    private static FlotillaException refused(String reason) {
        return FlotillaError.notApplied(ErrorCode.POLICY_VIOLATION, "not promoted: " + reason)
                .exception();
    }

    private static FlotillaException unverified(FlotillaException cause) {
        return promotedBut(
                "the source could not be checked again: " + cause.error().message());
    }

    private static FlotillaException promotedBut(String problem) {
        return FlotillaError.unknown(ErrorCode.POLICY_VIOLATION, "the topics are promoted and writable, but " + problem)
                .exception();
    }
}
