package io.flotilla.kafka.api.fetch;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.data.OffsetsApi;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.ResponseEncoder;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.AclOperation;
import io.flotilla.proto.v1.EpochQuery;
import io.flotilla.proto.v1.EpochResult;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.ListOffsetsQuery;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListOffsetsResult;
import io.flotilla.proto.v1.OffsetSpec;
import io.flotilla.proto.v1.OffsetsForLeaderEpochRequest;
import io.flotilla.proto.v1.OffsetsForLeaderEpochResponse;
import io.flotilla.proto.v1.TopicRef;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Handles ListOffsets and OffsetForLeaderEpoch. Each partition fails independently. */
public record LogOffsetsHandler(KafkaContext context) {
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final long MAX_TIMESTAMP = -3;
    private static final long EARLIEST_LOCAL = -4;
    private static final long LATEST_TIERED = -5;
    private static final long EARLIEST_PENDING_UPLOAD = -6;

    /** The version that introduced each special timestamp. */
    private static final Map<Long, Integer> FIRST_VERSIONS = Map.of(
            LATEST, 1, EARLIEST, 1, MAX_TIMESTAMP, 7, EARLIEST_LOCAL, 8, LATEST_TIERED, 9, EARLIEST_PENDING_UPLOAD, 11);

    private static final int DEBUGGING_REPLICA = -2;
    private static final byte READ_COMMITTED = 1;
    private static final short LEADER_EPOCH_VERSION = 4;
    private static final short OFFSET_NOT_AVAILABLE_VERSION = 5;

    public CompletableFuture<ApiMessage> listOffsets(
            KafkaRequest request, CallContext caller, ResponseEncoder encoder) {
        int partitions = request.body(ListOffsetsRequestData.class).topics().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
        return submit(partitions, encoder, () -> findOffsets(request, caller));
    }

    public CompletableFuture<ApiMessage> epochEnds(KafkaRequest request, CallContext caller, ResponseEncoder encoder) {
        int partitions = request.body(OffsetForLeaderEpochRequestData.class).topics().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
        return submit(partitions, encoder, () -> findEpochEnds(request, caller));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // compose flattens the nested future
    private static <R extends ApiMessage> CompletableFuture<ApiMessage> submit(
            int partitions, ResponseEncoder encoder, Supplier<CompletableFuture<Supplier<R>>> lookup) {
        CompletableFuture<Supplier<R>> found =
                CompletableFutures.compose(encoder.large().submit(partitions, lookup), started -> started);
        return CompletableFutures.compose(found, builder -> encoder.submit(partitions, builder));
    }

    private CompletableFuture<Supplier<ListOffsetsResponseData>> findOffsets(KafkaRequest request, CallContext caller) {
        short version = request.version();
        var response = new ListOffsetsResponseData();
        List<ListOffsetsQuery> queries = new ArrayList<>();
        List<Consumer<ListOffsetsResult>> pending = new ArrayList<>();
        ListOffsetsRequestData body = request.body(ListOffsetsRequestData.class);
        IsolationLevel isolation = body.isolationLevel() == READ_COMMITTED
                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                : IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
        for (ListOffsetsTopic topic : body.topics()) {
            var results = new ListOffsetsTopicResponse().setName(topic.name());
            response.topics().add(results);
            for (ListOffsetsPartition partition : topic.partitions()) {
                var result = new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                long timestamp = partition.timestamp();
                if (topic.name().isEmpty()) {
                    result.setErrorCode(emptyTopicName(caller));
                } else if (timestamp < 0 && version < FIRST_VERSIONS.getOrDefault(timestamp, Integer.MAX_VALUE)) {
                    result.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
                } else {
                    ListOffsetsQuery query = query(topic.name(), partition, isolation);
                    if (timestamp == EARLIEST_PENDING_UPLOAD && isTiered(topic.name())) { // in case nothing is uploaded
                        queries.add(query.toBuilder()
                                .setSpec(OffsetSpec.OFFSET_SPEC_EARLIEST)
                                .build());
                        pending.add(found -> fill(result, found, EARLIEST, partition, version));
                    }
                    queries.add(query);
                    pending.add(found -> fill(result, found, timestamp, partition, version));
                }
            }
        }
        var api = new OffsetsApi(context.data());
        return Chunks.run(
                        queries,
                        OffsetsApi.QUERIES_MAX,
                        chunk -> api.listOffsets(
                                        ListOffsetsRequest.newBuilder()
                                                .addAllQueries(chunk)
                                                .build(),
                                        caller,
                                        body.replicaId() == DEBUGGING_REPLICA)
                                .thenApply(ListOffsetsResponse::getResultsList))
                .thenApply(found -> () -> {
                    for (int i = 0; i < found.size(); i++) {
                        pending.get(i).accept(found.get(i));
                    }
                    return response;
                });
    }

    private static ListOffsetsQuery query(String topic, ListOffsetsPartition partition, IsolationLevel isolation) {
        ListOffsetsQuery.Builder query = ListOffsetsQuery.newBuilder()
                .setIsolationLevel(isolation)
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setPartition(partition.partitionIndex());
        if (partition.currentLeaderEpoch() >= 0) {
            query.setLeaderEpoch(partition.currentLeaderEpoch());
        }
        long timestamp = partition.timestamp();
        if (timestamp == LATEST) {
            query.setSpec(OffsetSpec.OFFSET_SPEC_LATEST);
        } else if (timestamp == EARLIEST) {
            query.setSpec(OffsetSpec.OFFSET_SPEC_EARLIEST);
        } else if (timestamp == EARLIEST_LOCAL) {
            query.setSpec(OffsetSpec.OFFSET_SPEC_EARLIEST_LOCAL);
        } else if (timestamp == LATEST_TIERED || timestamp == EARLIEST_PENDING_UPLOAD) {
            query.setSpec(OffsetSpec.OFFSET_SPEC_LATEST_TIERED);
        } else if (timestamp == MAX_TIMESTAMP) {
            query.setSpec(OffsetSpec.OFFSET_SPEC_MAX_TIMESTAMP);
        } else {
            query.setSpec(OffsetSpec.OFFSET_SPEC_TIMESTAMP).setTimestampMs(timestamp);
        }
        return query.build();
    }

    private boolean isTiered(String topic) {
        return context.image()
                .topics()
                .named(topic)
                .filter(found -> found.tiering().isEnabled())
                .isPresent();
    }

    private void fill(
            ListOffsetsPartitionResponse result,
            ListOffsetsResult found,
            long timestamp,
            ListOffsetsPartition wanted,
            short version) {
        if (found.hasError()) {
            result.setErrorCode(
                    code(found.getError(), wanted.currentLeaderEpoch(), version >= OFFSET_NOT_AVAILABLE_VERSION));
        } else if (found.getOffset() >= 0 && timestamp == EARLIEST_PENDING_UPLOAD) {
            result.setOffset(found.getOffset() + 1).setLeaderEpoch(-1);
        } else if (found.getOffset() >= 0) {
            result.setOffset(found.getOffset())
                    .setTimestamp(found.getTimestampMs())
                    .setLeaderEpoch(version >= LEADER_EPOCH_VERSION ? found.getRecordLeaderEpoch() : -1);
        }
    }

    private CompletableFuture<Supplier<OffsetForLeaderEpochResponseData>> findEpochEnds(
            KafkaRequest request, CallContext caller) {
        var response = new OffsetForLeaderEpochResponseData();
        List<EpochQuery> queries = new ArrayList<>();
        List<EpochEndOffset> pending = new ArrayList<>();
        for (OffsetForLeaderTopic topic :
                request.body(OffsetForLeaderEpochRequestData.class).topics()) {
            var results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(results);
            for (OffsetForLeaderPartition partition : topic.partitions()) {
                var result = new EpochEndOffset().setPartition(partition.partition());
                results.partitions().add(result);
                if (topic.topic().isEmpty()) {
                    result.setErrorCode(emptyTopicName(caller));
                    continue;
                }
                pending.add(result);
                EpochQuery.Builder query = EpochQuery.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(topic.topic()))
                        .setPartition(partition.partition())
                        .setAskedEpoch(partition.leaderEpoch());
                if (partition.currentLeaderEpoch() >= 0) {
                    query.setLeaderEpoch(partition.currentLeaderEpoch());
                }
                queries.add(query.build());
            }
        }
        var api = new OffsetsApi(context.data());
        return Chunks.run(
                        queries,
                        OffsetsApi.QUERIES_MAX,
                        chunk -> api.offsetsForLeaderEpoch(
                                        OffsetsForLeaderEpochRequest.newBuilder()
                                                .addAllQueries(chunk)
                                                .build(),
                                        caller,
                                        true)
                                .thenApply(OffsetsForLeaderEpochResponse::getResultsList))
                .thenApply(found -> () -> {
                    for (int i = 0; i < found.size(); i++) {
                        fill(pending.get(i), found.get(i), queries.get(i));
                    }
                    return response;
                });
    }

    /**
     * For an epoch that retention has deleted, returns the log start offset under the requested epoch. Returning -1
     * would make the Java consumer reset its position.
     */
    private void fill(EpochEndOffset result, EpochResult end, EpochQuery query) {
        int requestedEpoch = query.getAskedEpoch();
        if (end.hasError()) {
            result.setErrorCode(code(end.getError(), query.hasLeaderEpoch() ? query.getLeaderEpoch() : -1, false));
        } else if (requestedEpoch >= 0) {
            result.setLeaderEpoch(end.getEpoch() < 0 ? requestedEpoch : end.getEpoch())
                    .setEndOffset(end.getEndOffset());
        }
    }

    private short emptyTopicName(CallContext caller) {
        return KafkaErrors.ofOffsetLookup(context.emptyTopicName(caller, AclOperation.DESCRIBE), false)
                .code();
    }

    private short code(io.flotilla.proto.v1.Error error, int leaderEpoch, boolean knowsOffsetNotAvailable) {
        return KafkaErrors.ofOffsetLookup(
                        context.withEpochMismatch(KafkaErrors.of(error), leaderEpoch), knowsOffsetNotAvailable)
                .code();
    }
}
