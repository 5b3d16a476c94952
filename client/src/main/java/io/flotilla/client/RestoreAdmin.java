package io.flotilla.client;

import com.google.protobuf.ByteString;
import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.BeginTopicRestoreRequest;
import io.flotilla.proto.v1.BeginTopicRestoreResponse;
import io.flotilla.proto.v1.Broker;
import io.flotilla.proto.v1.CompleteTopicRestoreRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.RestoreBatchesRequest;
import io.flotilla.proto.v1.RestoreBatchesResponse;
import io.flotilla.proto.v1.RestoreGroupRequest;
import io.flotilla.proto.v1.RestoreGroupResponse;
import io.flotilla.proto.v1.RestoreServiceGrpc;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TopicRef;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The calls of restore.proto, for {@code flotilla backup restore-topic}. They block the calling thread, and throw
 * {@link FlotillaException} on failure. Owned and closed by an {@link Admin}. Thread-safe.
 */
public final class RestoreAdmin {
    private final AdminCalls calls;
    private final AtomicLong revision;

    /** A partition's leader. */
    public record Leader(Endpoint endpoint, int epoch) {}

    /** @param revision the highest that the admin client has seen */
    RestoreAdmin(AdminCalls calls, AtomicLong revision) {
        this.calls = calls;
        this.revision = revision;
    }

    /** The topic with the state of its restore; empty if there is none of this name. */
    public Optional<Topic> describe(String topic) {
        return metadata(TopicRef.newBuilder().setName(topic)).getTopicsList().stream()
                .findFirst();
    }

    /** The topics whose restore is incomplete, among those named; among all if none is named. */
    public List<Topic> incomplete(List<String> topics) {
        var request = MetadataServiceDescribeRequest.newBuilder().setMinRevision(revision.get());
        topics.forEach(name -> request.addTopicsBuilder().setName(name));
        return calls.describe(request.build()).getTopicsList().stream()
                .filter(Topic::getRestoring)
                .toList();
    }

    /**
     * Returns empty if the topic was deleted.
     *
     * @throws FlotillaException LEADER_NOT_AVAILABLE while the partition has no leader
     */
    public Optional<Leader> findLeader(ByteString topicId, int partition) {
        MetadataServiceDescribeResponse cluster = metadata(TopicRef.newBuilder().setId(topicId));
        return cluster.getTopicsList().stream().findFirst().map(topic -> {
            Partition state = topic.getPartitions(partition);
            Broker leader = cluster.getBrokersList().stream()
                    .filter(broker -> broker.getId() == state.getLeader()
                            && !broker.getEndpoint().isEmpty())
                    .findFirst()
                    .orElseThrow(() -> FlotillaError.notApplied(
                                    ErrorCode.LEADER_NOT_AVAILABLE,
                                    topic.getName() + "-" + partition + " has no leader")
                            .exception());
            return new Leader(Endpoint.parse(leader.getEndpoint()), state.getLeaderEpoch());
        });
    }

    private MetadataServiceDescribeResponse metadata(TopicRef.Builder topic) {
        return calls.describe(MetadataServiceDescribeRequest.newBuilder()
                .addTopics(topic)
                .setMinRevision(revision.get())
                .build());
    }

    /** Creates a read-only topic, unless it is already being restored from that source. */
    public BeginTopicRestoreResponse begin(BeginTopicRestoreRequest request) {
        BeginTopicRestoreResponse response = calls.call(RestoreServiceGrpc.getBeginTopicRestoreMethod(), request);
        revision.accumulateAndGet(response.getRevision(), Math::max);
        return response;
    }

    /** Makes one attempt, because the next may need another leader. */
    public RestoreBatchesResponse restoreBatches(Leader leader, RestoreBatchesRequest request) {
        return calls.callOnce(
                RestoreServiceGrpc.getRestoreBatchesMethod(),
                request.toBuilder().setLeaderEpoch(leader.epoch()).build(),
                leader.endpoint());
    }

    /** Stores a part of a group's state. */
    public RestoreGroupResponse restoreGroup(RestoreGroupRequest request) {
        return calls.call(RestoreServiceGrpc.getRestoreGroupMethod(), request);
    }

    /** Makes the topic writable. Subscribed groups begin at the given log start offset of each partition. */
    public void complete(ByteString topicId, List<Long> startOffsets) {
        var request = CompleteTopicRestoreRequest.newBuilder()
                .setTopicId(topicId)
                .addAllStartOffsets(startOffsets)
                .build();
        revision.accumulateAndGet(
                calls.call(RestoreServiceGrpc.getCompleteTopicRestoreMethod(), request)
                        .getRevision(),
                Math::max);
    }
}
