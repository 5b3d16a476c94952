package io.flotilla.mirror.compare;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.MirrorMessages;
import io.flotilla.proto.internal.v1.MirrorLog;
import io.flotilla.proto.internal.v1.MirrorProgressResponse;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.MirrorState;
import io.flotilla.proto.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** This cluster's description of a mirror: its metadata, and what the live brokers have reported. Immutable. */
public final class Progress {
    private final Mirror mirror;
    private final Map<String, TopicImage> topics;
    private final Map<PartitionName, MirrorPartition> partitions = new TreeMap<>();
    private final Map<PartitionId, MirrorLog> logs = new TreeMap<>();
    private final Set<Integer> responded;
    private final List<MirrorFinding> findings = new ArrayList<>();
    private final long syncTimeMs;

    /** @param responses by broker id */
    public Progress(Mirror mirror, Map<String, TopicImage> topics, Map<Integer, MirrorProgressResponse> responses) {
        this.mirror = mirror;
        this.topics = topics;
        this.responded = new TreeSet<>(responses.keySet());
        this.syncTimeMs = responses.values().stream()
                .mapToLong(MirrorProgressResponse::getSyncTimeMs)
                .max()
                .orElse(0);
        responses.values().forEach(this::add);
    }

    private void add(MirrorProgressResponse response) {
        findings.addAll(response.getFindingsList());
        response.getLogsList()
                .forEach(log -> logs.put(new PartitionId(Ids.topic(log.getTopicId()), log.getPartition()), log));
        response.getTopicsList()
                .forEach(topic -> topic.getPartitionsList()
                        .forEach(partition -> partitions.put(
                                new PartitionName(topic.getName(), partition.getPartition()), partition)));
    }

    /** By name, including the promoted ones. */
    public Map<String, TopicImage> topics() {
        return topics;
    }

    /** Those of the last pass over the source. */
    public List<MirrorFinding> findings() {
        return findings;
    }

    /** When the last complete pass began; 0 if unknown. */
    public long syncTimeMs() {
        return syncTimeMs;
    }

    boolean isCopying(PartitionName partition) {
        return state(partition)
                .filter(state -> !state.promoted() && !state.stopped().containsKey(partition.number()))
                .isPresent();
    }

    boolean isPromoted(PartitionName partition) {
        return state(partition).filter(TopicMirror::promoted).isPresent();
    }

    boolean isPromotedByForce(PartitionName partition) {
        return state(partition)
                .filter(state -> state.promotedEndOffsetSum().orElse(0) < 0)
                .isPresent();
    }

    /**
     * Throws a FlotillaException if making the topic writable could leave a partition offline for good. After a
     * metadata recovery, its log may hold the raised leader epochs of a lost promotion, which only a promotion at the
     * same feature level reaches again.
     */
    public void requirePromotable(TopicImage topic, int featureLevel) {
        for (PartitionName partition : LogComparison.partitions(topic)) {
            int epoch = topic.partitions().get(partition.number()).leaderEpoch();
            if (featureLevel < FeatureRange.DISTINCT_IDS
                    && topic.isMirrored()
                    && LeaderEpochs.recoveries(epoch) > 0
                    && end(partition) < 0) {
                throw FlotillaError.notApplied(
                                ErrorCode.POLICY_VIOLATION,
                                "not promoted: partition " + partition + " has not been served since a metadata"
                                        + " recovery. If that lost its promotion, run 'flotilla features --upgrade'"
                                        + " first; otherwise start its replicas, or promote the others with --topics")
                        .exception();
            }
        }
    }

    private Optional<TopicMirror> state(PartitionName partition) {
        return Optional.ofNullable(topics.get(partition.topic()))
                .filter(topic -> topic.partition(partition.number()).isPresent())
                .flatMap(TopicImage::mirror);
    }

    Optional<MirrorLog> log(PartitionName partition) {
        return Optional.ofNullable(topics.get(partition.topic()))
                .map(topic -> logs.get(new PartitionId(topic.id(), partition.number())));
    }

    /** The offset up to which the partition is copied; -1 if unknown. */
    public long end(PartitionName partition) {
        TopicMirror state = state(partition).orElse(null);
        long reported = log(partition).map(MirrorLog::getCopiedEndOffset).orElse(-1L);
        if (state == null || reported >= 0) {
            return Math.max(0, reported);
        } else if (!state.promoted()) {
            return partitions.containsKey(partition) ? partitions.get(partition).getEndOffset() : -1;
        }
        List<Long> stored = state.promotedEndOffsets();
        return stored.isEmpty() ? -1 : partition.number() < stored.size() ? stored.get(partition.number()) : 0;
    }

    /** @param detailed the topics that list their partitions without an error too */
    public MirrorDescription describe(Set<String> detailed) {
        var all = new Findings();
        topics.values().forEach(new LogComparison(this, all)::checkTombstones);
        findings.forEach(all::add);
        List<MirrorTopic> described = topics.values().stream()
                .map(topic -> topic(topic, detailed.contains(topic.name())))
                .toList();
        return MirrorDescription.newBuilder()
                .setName(mirror.name())
                .setSettings(MirrorMessages.toMessage(mirror.settings()))
                .setSourceClusterId(mirror.sourceClusterId())
                .setState(state(
                        mirror.promoted(),
                        described.stream().map(MirrorTopic::getState).toList()))
                .addAllTopics(described)
                .addAllFindings(all.list())
                .build();
    }

    public MirrorTopic topic(TopicImage topic, boolean detailed) {
        List<MirrorPartition> all = IntStream.range(
                        0, topic.isMirrored() ? topic.partitions().size() : 0)
                .mapToObj(number -> partition(topic, number))
                .toList();
        // Only a partition that is copying fetches, and so sees the source grow.
        boolean unknown = all.stream()
                        .anyMatch(each -> each.getEndOffset() < 0
                                || each.getSourceEndOffset() < 0
                                || each.getState() != MirrorState.MIRROR_STATE_COPYING)
                || topic.mirror().orElseThrow().promotedEndOffsetSum().orElse(0) < 0;
        long lag = all.stream()
                .mapToLong(each -> Math.max(0, each.getSourceEndOffset() - each.getEndOffset()))
                .sum();
        return MirrorTopic.newBuilder()
                .setName(topic.name())
                .setState(state(
                        !topic.isMirrored(),
                        all.stream().map(MirrorPartition::getState).toList()))
                .setPartitionCount(topic.partitions().size())
                .setLag(unknown ? -1 : lag)
                .addAllPartitions(all.stream()
                        .filter(each -> detailed || !each.getError().isEmpty())
                        .toList())
                .build();
    }

    MirrorPartition partition(TopicImage topic, int number) {
        MirrorPartition reported = partitions.get(new PartitionName(topic.name(), number));
        var partition = reported != null
                ? reported.toBuilder()
                : MirrorPartition.newBuilder()
                        .setPartition(number)
                        .setState(MirrorState.MIRROR_STATE_COPYING)
                        .setEndOffset(-1)
                        .setSourceEndOffset(-1);
        String stopped = topic.mirror().orElseThrow().stopped().get(number);
        if (stopped != null) {
            partition.setState(MirrorState.MIRROR_STATE_STOPPED).setError(stopped);
        } else if (mirror.settings().paused()) {
            partition.setState(MirrorState.MIRROR_STATE_PAUSED).clearError();
        } else if (topic.partition(number)
                .filter(state -> !responded.contains(state.leader()))
                .isPresent()) {
            partition.setState(MirrorState.MIRROR_STATE_RETRYING).setError("its leader in this cluster is unavailable");
        } else if (partition.getState() == MirrorState.MIRROR_STATE_STOPPED) {
            partition.setState(MirrorState.MIRROR_STATE_RETRYING); // a resume clears only a stop that is recorded
        }
        return partition.build();
    }

    private MirrorState state(boolean promoted, List<MirrorState> parts) {
        MirrorState normal =
                mirror.settings().paused() ? MirrorState.MIRROR_STATE_PAUSED : MirrorState.MIRROR_STATE_COPYING;
        return Stream.of(MirrorState.MIRROR_STATE_STOPPED, MirrorState.MIRROR_STATE_RETRYING)
                .filter(parts::contains)
                .findFirst()
                .orElse(promoted ? MirrorState.MIRROR_STATE_PROMOTED : normal);
    }
}
