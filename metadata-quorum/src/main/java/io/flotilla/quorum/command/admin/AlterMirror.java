package io.flotilla.quorum.command.admin;

import com.google.protobuf.ByteString;
import io.flotilla.model.delta.MetadataRecord.MirrorSet;
import io.flotilla.model.delta.MetadataRecord.TopicMirrorSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.MirrorMessages;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.FollowSourceEpochs;
import io.flotilla.proto.internal.v1.MarkMissedTombstones;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.MirrorResult;
import io.flotilla.proto.internal.v1.PromoteMirrorTopics;
import io.flotilla.proto.internal.v1.PromotedMirrorTopic;
import io.flotilla.proto.internal.v1.SourceEpoch;
import io.flotilla.proto.internal.v1.StopMirrorPartitions;
import io.flotilla.proto.internal.v1.StoppedMirrorPartition;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/** Decides one operation on a mirror. After an error, the caller discards the draft. */
final class AlterMirror {
    /** Per topic, because each change rewrites all of a topic's reasons in one record. */
    static final int REASONS_MAX = 16;

    /** Stored in the metadata, so changing it needs a new feature level. */
    private static final String REASON_OMITTED = "see the leader's log";

    private final Draft draft;
    private final MirrorOperation operation;
    private final String name;
    private final MirrorResult.Builder result = MirrorResult.newBuilder();

    AlterMirror(Draft draft, MirrorOperation operation) {
        this.draft = draft;
        this.operation = operation;
        this.name = operation.getName();
    }

    /** The error for a user's change to something that the topic's mirror copies. */
    static FlotillaError copiedByMirror(TopicImage topic, String subject) {
        return FlotillaError.notApplied(
                ErrorCode.POLICY_VIOLATION,
                "mirror '" + topic.mirror().orElseThrow().mirror() + "' copies " + subject + " of topic '"
                        + topic.name() + "'; change it in the source, or promote the topic first");
    }

    /** @param seed randomizes replica placement */
    Optional<FlotillaError> decide(TopicDefaults defaults, long seed, long nowMs) {
        RequestBounds.check(operation.getSync().getTopicsCount(), MirrorRules.SYNCED_TOPICS_MAX);
        RequestBounds.check(operation.getStop().getPartitionsCount(), MirrorRules.STOPPED_PARTITIONS_MAX);
        RequestBounds.check(operation.getPromote().getTopicsCount(), MirrorRules.PROMOTED_TOPICS_MAX);
        Mirror mirror = draft.image().mirrors().get(name);
        if (mirror == null) {
            return operation.hasCreate() ? create() : Optional.of(MirrorRules.notFound(name));
        }
        if (!mirror.sourceClusterId().equals(operation.getSourceClusterId())) {
            return refused(
                    ErrorCode.INCONSISTENT_CLUSTER_ID,
                    "mirror '" + name + "' copies cluster " + mirror.sourceClusterId() + ", not "
                            + operation.getSourceClusterId() + "; check the address, or create another mirror");
        }
        return switch (operation.getChangeCase()) {
            case CREATE -> create();
            case ALTER -> alter(mirror, operation.getAlter());
            case SYNC -> {
                if (!mirror.promoted() && !mirror.settings().paused()) {
                    result.addAllFindings(
                            new SyncMirror(draft, mirror, defaults, seed, nowMs).decide(operation.getSync()));
                }
                yield Optional.empty();
            }
            case STOP -> {
                stop(operation.getStop());
                yield Optional.empty();
            }
            case SOURCE_EPOCHS -> hasDistinctIds() ? follow(operation.getSourceEpochs()) : unsupported();
            case PROMOTE -> promote(mirror, operation.getPromote());
            case DELETE -> delete(operation.getDelete().getForce());
            case MISSED_TOMBSTONES -> keepsHistory() ? mark(operation.getMissedTombstones()) : unsupported();
            case CHANGE_NOT_SET -> unsupported();
        };
    }

    private boolean keepsHistory() {
        return draft.image().featureLevel() >= FeatureRange.MIRROR_HISTORY;
    }

    private static Optional<FlotillaError> unsupported() {
        return refused(ErrorCode.INVALID_REQUEST, "this version does not support the mirror change");
    }

    Administration.Result result() {
        return new Administration.Result(
                AdministrativeResult.newBuilder().setMirror(result), result.getFindingsCount());
    }

    private Optional<FlotillaError> create() {
        Mirror.Settings settings = MirrorMessages.settings(Mirror.Settings.DEFAULT, operation.getCreate());
        Optional<FlotillaError> invalid = MirrorRules.validateCreation(draft.image(), name, settings)
                .or(() -> MirrorRules.validateLength("the source's cluster id", operation.getSourceClusterId()));
        if (invalid.isEmpty() && !draft.image().mirrors().containsKey(name)) {
            set(settings, false);
            result.setCreated(true);
        }
        return invalid;
    }

    private Optional<FlotillaError> alter(Mirror mirror, MirrorSettings changes) {
        Mirror.Settings settings = MirrorMessages.settings(mirror.settings(), changes);
        boolean reopened = keepsHistory() && (changes.hasTopics() || changes.hasExcludeTopics());
        set(settings, mirror.promoted() && !reopened);
        if (changes.hasPaused() && !changes.getPaused()) {
            topics().forEach(this::resume);
        }
        return MirrorRules.validate(settings).or(() -> MirrorRules.validateLevel(draft.image(), settings));
    }

    /** The new leader epoch fences a repeat of the stop that is still in flight. */
    private void resume(TopicImage topic) {
        for (int number : state(topic).stopped().keySet()) {
            var change = draft.changeOf(topic.settings(), topic.partitions().get(number));
            draft.apply(topic, number, change.bumpLeaderEpoch());
        }
        set(topic, state(topic).withStopped(TreePMap.empty()));
    }

    /** Keeps a partition's first reason, and ignores one that was resumed, promoted or deleted in the meantime. */
    private void stop(StopMirrorPartitions request) {
        Map<TopicId, PSortedMap<Integer, String>> byTopic = new TreeMap<>();
        for (StoppedMirrorPartition partition : request.getPartitionsList()) {
            TopicImage topic = topic(partition.getTopicId()).orElse(null);
            int number = partition.getPartition();
            if (topic != null
                    && topic.isMirrored()
                    && topic.partition(number)
                            .filter(state -> state.leaderEpoch() == partition.getLeaderEpoch())
                            .isPresent()) {
                PSortedMap<Integer, String> stopped =
                        byTopic.getOrDefault(topic.id(), state(topic).stopped());
                String reason = stopped.size() < REASONS_MAX ? truncated(partition.getReason()) : REASON_OMITTED;
                byTopic.put(topic.id(), stopped.plus(number, stopped.getOrDefault(number, reason)));
            }
        }
        byTopic.forEach((id, stopped) -> {
            TopicImage topic = draft.image().topics().withId(id).orElseThrow();
            set(topic, state(topic).withStopped(stopped));
        });
    }

    /** Half of a surrogate pair would not survive a snapshot. */
    private static String truncated(String reason) {
        int[] kept = reason.codePoints().limit(MirrorRules.REASON_LENGTH_MAX).toArray();
        return new String(kept, 0, kept.length);
    }

    private Optional<FlotillaError> mark(MarkMissedTombstones request) {
        RequestBounds.check(request.getTopicIdsCount(), MirrorRules.SYNCED_TOPICS_MAX);
        for (ByteString id : request.getTopicIdsList()) {
            topic(id)
                    .filter(TopicImage::isMirrored)
                    .ifPresent(topic -> set(topic, state(topic).lackingTombstones()));
        }
        return Optional.empty();
    }

    private Optional<FlotillaError> promote(Mirror mirror, PromoteMirrorTopics request) {
        for (PromotedMirrorTopic promoted : request.getTopicsList()) {
            TopicImage topic = topic(promoted.getTopicId()).orElse(null);
            if (topic == null) {
                return refused(
                        ErrorCode.POLICY_VIOLATION,
                        "mirror '" + name + "' no longer has a topic with id " + Ids.topic(promoted.getTopicId())
                                + "; repeat the promotion");
            }
            PSortedMap<Integer, String> stopped = state(topic).stopped();
            if (!stopped.isEmpty() && promoted.getEndOffsetSum() >= 0) {
                return refused(
                        ErrorCode.POLICY_VIOLATION,
                        "partition " + topic.name() + "-" + stopped.firstKey()
                                + " is stopped, so only a forced promotion" + " is possible: "
                                + stopped.firstEntry().getValue());
            }
            if (topic.isMirrored()) {
                set(topic, promotedState(topic, promoted));
                bumpLeaderEpochs(topic);
            }
        }
        if (!request.getAll()) {
            return Optional.empty();
        }
        set(mirror.settings(), true);
        return requireAllPromoted("it was added during the promotion, so repeat that");
    }

    private TopicMirror promotedState(TopicImage topic, PromotedMirrorTopic request) {
        if (!keepsHistory()) {
            return state(topic).promotedAt(request.getEndOffsetSum());
        }
        List<Long> endOffsets = IntStream.range(0, topic.partitions().size())
                .mapToObj(i -> i < request.getEndOffsetsCount() ? request.getEndOffsets(i) : -1)
                .toList();
        List<Integer> epochs =
                topic.partitions().stream().map(PartitionState::leaderEpoch).toList();
        return state(topic).promotedAt(request.getEndOffsetSum(), endOffsets, epochs);
    }

    private Optional<FlotillaError> delete(boolean force) {
        Optional<FlotillaError> invalid = force
                ? Optional.empty()
                : requireAllPromoted("promote it first, or use --force to make it writable as it is");
        if (invalid.isEmpty()) {
            topics().filter(TopicImage::isMirrored).forEach(this::bumpLeaderEpochs);
            topics().forEach(topic -> draft.add(new TopicMirrorSet(topic.id(), Optional.empty())));
            draft.add(new MirrorSet(name, Optional.empty()));
        }
        return invalid;
    }

    private Optional<FlotillaError> requireAllPromoted(String remedy) {
        return topics().filter(TopicImage::isMirrored)
                .findFirst()
                .flatMap(topic -> refused(
                        ErrorCode.POLICY_VIOLATION,
                        "mirror '" + name + "' still copies topic '" + topic.name() + "'; " + remedy));
    }

    /** No leader epoch holds both copied and local records. A leaderless partition gets a new one at its election. */
    private void bumpLeaderEpochs(TopicImage topic) {
        draft.changePartitions(
                topic,
                (settings, state) -> Optional.of(draft.changeOf(settings, state)
                        .bumpLeaderEpoch()
                        .raiseLeaderEpoch(hasDistinctIds() ? LeaderEpochs.PROMOTED + state.leaderEpoch() : 0)));
    }

    private boolean hasDistinctIds() {
        return draft.image().featureLevel() >= FeatureRange.DISTINCT_IDS;
    }

    private Optional<FlotillaError> follow(FollowSourceEpochs request) {
        RequestBounds.check(request.getTopicsCount(), MirrorRules.SYNCED_TOPICS_MAX);
        for (SourceEpoch source : request.getTopicsList()) {
            topic(source.getTopicId())
                    .filter(TopicImage::isMirrored)
                    .ifPresent(topic -> draft.changePartitions(
                            topic,
                            (settings, state) -> Optional.of(draft.changeOf(settings, state)
                                    .raiseLeaderEpoch(
                                            LeaderEpochs.ofCopy(state.leaderEpoch(), source.getLeaderEpoch())))));
        }
        return Optional.empty();
    }

    private void set(Mirror.Settings settings, boolean promoted) {
        Mirror old = draft.image().mirrors().get(name);
        if (old == null || !old.settings().equals(settings) || old.promoted() != promoted) {
            Mirror mirror = new Mirror(name, operation.getSourceClusterId(), settings, promoted);
            draft.add(new MirrorSet(name, Optional.of(mirror)));
        }
    }

    private void set(TopicImage topic, TopicMirror state) {
        if (!state.equals(state(topic))) {
            draft.add(new TopicMirrorSet(topic.id(), Optional.of(state)));
        }
    }

    private Stream<TopicImage> topics() {
        return draft.image().topics().byName().values().stream().filter(this::owns);
    }

    private Optional<TopicImage> topic(ByteString id) {
        return draft.image().topics().withId(Ids.topic(id)).filter(this::owns);
    }

    private boolean owns(TopicImage topic) {
        return topic.mirror().isPresent() && state(topic).mirror().equals(name);
    }

    private static TopicMirror state(TopicImage topic) {
        return topic.mirror().orElseThrow();
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
