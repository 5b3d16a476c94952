package io.flotilla.mirror.admin;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.MirrorMessages;
import io.flotilla.proto.internal.v1.MirrorPeerServiceGrpc;
import io.flotilla.proto.internal.v1.MirrorProgressRequest;
import io.flotilla.proto.internal.v1.MirrorProgressResponse;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.MirrorState;
import io.flotilla.proto.v1.MirrorTopic;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** What the live brokers have reported about a mirror. Immutable once it is collected. */
final class Progress {
    private static final long TIMEOUT_MS = 4_000;

    private final Mirror mirror;
    private final Map<String, TopicImage> topics;
    private final Map<TopicPartition, MirrorPartition> partitions = new HashMap<>();
    private final Set<Integer> responded = new HashSet<>();
    private List<MirrorFinding> findings = List.of();

    private Progress(Mirror mirror, Map<String, TopicImage> topics) {
        this.mirror = mirror;
        this.topics = topics;
    }

    /** Each broker responds once its metadata is as recent as this broker's. Never fails. */
    static CompletableFuture<Progress> collect(TargetCluster local, Mirror mirror) {
        var progress = new Progress(mirror, local.topics(mirror));
        var request = MirrorProgressRequest.newBuilder()
                .setMirror(mirror.name())
                .setMinRevision(local.image().revision())
                .build();
        var method = local.peers().method(MirrorPeerServiceGrpc.getMirrorProgressMethod());
        return CompletableFutures.allAsList(MirrorSync.liveBrokers(local.image()).stream()
                        .map(broker -> method.call(broker, request, TIMEOUT_MS)
                                .thenAccept(response -> progress.add(broker, response))
                                .exceptionally(failure -> null))
                        .toList())
                .thenApply(done -> progress);
    }

    private synchronized void add(int broker, MirrorProgressResponse response) {
        responded.add(broker);
        if (response.getFindingsCount() > 0) {
            findings = response.getFindingsList();
        }
        response.getTopicsList()
                .forEach(topic -> topic.getPartitionsList()
                        .forEach(partition -> partitions.put(
                                new TopicPartition(topic.getName(), partition.getPartition()), partition)));
    }

    /** @param detailed the topics that list their partitions without an error too */
    MirrorDescription describe(Set<String> detailed) {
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
                .addAllFindings(findings)
                .build();
    }

    MirrorTopic topic(TopicImage topic, boolean detailed) {
        List<MirrorPartition> all = IntStream.range(
                        0, topic.isMirrored() ? topic.partitions().size() : 0)
                .mapToObj(number -> partition(topic, number))
                .toList();
        // A paused or stopped partition does not fetch, so it cannot see the source grow.
        boolean unknown = all.stream()
                        .anyMatch(each -> each.getEndOffset() < 0
                                || each.getSourceEndOffset() < 0
                                || each.getState() == MirrorState.MIRROR_STATE_PAUSED
                                || each.getState() == MirrorState.MIRROR_STATE_STOPPED)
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
        MirrorPartition reported = partitions.get(new TopicPartition(topic.name(), number));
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
