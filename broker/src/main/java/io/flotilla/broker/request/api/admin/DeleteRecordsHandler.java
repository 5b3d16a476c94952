package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.Steps;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.internal.v1.TrimReplicaRequest;
import io.flotilla.proto.v1.DeleteRecordsRequest;
import io.flotilla.proto.v1.DeleteRecordsResponse;
import io.flotilla.proto.v1.DeleteRecordsResult;
import io.flotilla.proto.v1.RecordsToDelete;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Handles DeleteRecords by forwarding each partition to its leader. Thread-safe. */
record DeleteRecordsHandler(GrpcPeerClient peers, InFlightCalls calls, ControlLoop loop) {
    /** Partitions forwarded at once. Thousands of calls would delay heartbeats and the requests of other clients. */
    static final int GROUP_PARTITIONS = 32;

    private static final long GROUP_WAIT_MS_MAX = 250;
    private static final int PARTITIONS_MAX = 10_000;
    private static final long TIMEOUT_MS_MAX = 30_000;
    /** Round-trip allowance, so that the leader reports a timeout before the call expires. */
    private static final long ROUND_TRIP_MS = 1_000;

    private static final long MS = 1_000_000L;

    /** Errors are reported per partition. */
    CompletionStage<DeleteRecordsResponse> delete(DeleteRecordsRequest request, CallContext caller) {
        int count = request.getPartitionsCount();
        if (count < 1 || count > PARTITIONS_MAX) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST, count + " partitions in one call; send 1 to " + PARTITIONS_MAX)
                    .exception());
        }
        long timeoutMs = timeoutMs(request, caller);
        long startNanos = peers.clock().nanos();
        // Partitions that wait for a replica delay the later groups by at most half of the timeout in total.
        long waitNanos = Math.min(GROUP_WAIT_MS_MAX * MS, timeoutMs * MS / 2 * GROUP_PARTITIONS / count);
        return new Steps(loop, GROUP_PARTITIONS, waitNanos)
                .run(request.getPartitionsList(), entries -> {
                    long leftMs = Math.max(1, timeoutMs - (peers.clock().nanos() - startNanos) / MS);
                    return CompletableFutures.allAsList(entries.stream()
                            .map(entry -> delete(entry, peers.image().get(), leftMs))
                            .toList());
                })
                .thenApply(all ->
                        DeleteRecordsResponse.newBuilder().addAllResults(all).build());
    }

    private long timeoutMs(DeleteRecordsRequest request, CallContext caller) {
        long requested = request.getTimeoutMs() > 0 ? request.getTimeoutMs() : TIMEOUT_MS_MAX;
        long left = caller.deadlineNanos() == Long.MAX_VALUE
                ? TIMEOUT_MS_MAX
                : (caller.deadlineNanos() - peers.clock().nanos()) / MS - 2 * ROUND_TRIP_MS;
        return Math.max(1, Math.min(Math.min(requested, left), TIMEOUT_MS_MAX));
    }

    private CompletableFuture<DeleteRecordsResult> delete(RecordsToDelete entry, MetadataImage now, long timeoutMs) {
        TopicImage topic = now.topics().named(entry.getTopic()).orElse(null);
        if (topic == null) {
            return refused(entry, unknown("topic " + entry.getTopic() + " does not exist"));
        }
        if (now.isInternalTopic(topic.name())) {
            return refused(
                    entry,
                    FlotillaError.notApplied(
                            ErrorCode.POLICY_VIOLATION,
                            "topic " + topic.name() + " is internal; its records cannot be deleted manually"));
        }
        if (topic.isReadOnly()) {
            return refused(entry, topic.readOnlyError().orElseThrow());
        }
        PartitionState state = topic.partition(entry.getPartition()).orElse(null);
        if (state == null) {
            return refused(
                    entry,
                    unknown("topic " + topic.name() + " has partitions 0 to "
                            + (topic.partitions().size() - 1) + ", not " + entry.getPartition()));
        }
        if (!state.hasLeader()) {
            return refused(
                    entry,
                    FlotillaError.notApplied(
                            ErrorCode.LEADER_NOT_AVAILABLE,
                            "partition " + entry.getPartition() + " of topic " + topic.name()
                                    + " has no leader at the moment"));
        }
        PartitionId id = new PartitionId(topic.id(), entry.getPartition());
        TrimReplicaRequest trim = trim(entry, id, timeoutMs);
        var call = peers.method(ReplicationServiceGrpc.getTrimReplicaMethod())
                .call(state.leader(), trim, timeoutMs + ROUND_TRIP_MS);
        return calls.failOnMove(new InFlightCalls.Target(state.leader(), List.of(id)), call)
                .handle((response, failure) -> failure == null
                        ? result(entry)
                                .setLowWatermark(response.getLowWatermark())
                                .build()
                        : failed(entry, StatusErrors.ofFailure(failure)));
    }

    private static TrimReplicaRequest trim(RecordsToDelete entry, PartitionId id, long timeoutMs) {
        return TrimReplicaRequest.newBuilder()
                .setTopicId(Ids.bytes(id.topic()))
                .setPartition(id.partition())
                .setOffset(entry.getOffset())
                .setTimeoutMs((int) timeoutMs)
                .build();
    }

    private static FlotillaError unknown(String message) {
        return FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message);
    }

    private static CompletableFuture<DeleteRecordsResult> refused(RecordsToDelete entry, FlotillaError error) {
        return CompletableFuture.completedFuture(failed(entry, error));
    }

    private static DeleteRecordsResult failed(RecordsToDelete entry, FlotillaError error) {
        return result(entry)
                .setLowWatermark(-1)
                .setError(Errors.toMessage(error))
                .build();
    }

    private static DeleteRecordsResult.Builder result(RecordsToDelete entry) {
        return DeleteRecordsResult.newBuilder().setTopic(entry.getTopic()).setPartition(entry.getPartition());
    }
}
