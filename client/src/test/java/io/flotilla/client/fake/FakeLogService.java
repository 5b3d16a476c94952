package io.flotilla.client.fake;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.Durability;
import io.flotilla.proto.v1.EpochQuery;
import io.flotilla.proto.v1.EpochResult;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.InitProducerRequest;
import io.flotilla.proto.v1.InitProducerResponse;
import io.flotilla.proto.v1.ListOffsetsQuery;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListOffsetsResult;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.OffsetsForLeaderEpochRequest;
import io.flotilla.proto.v1.OffsetsForLeaderEpochResponse;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.TopicRef;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** Produce and Fetch on the generated base class, so that the client is tested against standard protobuf messages. */
final class FakeLogService extends LogServiceGrpc.LogServiceImplBase {
    private final FakeCluster cluster;
    private final int broker;

    FakeLogService(FakeCluster cluster, int broker) {
        this.cluster = cluster;
        this.broker = broker;
    }

    @Override
    public void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> responses) {
        responses.onNext(InitProducerResponse.newBuilder()
                .setProducerId(cluster.allocateProducerId())
                .build());
        responses.onCompleted();
    }

    @Override
    public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
        ignoreCancellation(responses);
        return new ProduceStream(responses);
    }

    /** With a cancel handler, gRPC drops a response to a disconnected client instead of throwing. */
    private static void ignoreCancellation(StreamObserver<?> responses) {
        ((ServerCallStreamObserver<?>) responses).setOnCancelHandler(() -> {});
    }

    /** One client's stream. Once broken, it ignores further requests, like a closed socket. */
    private final class ProduceStream implements StreamObserver<ProduceRequest> {
        private final StreamObserver<ProduceResponse> responses;
        private boolean broken;

        ProduceStream(StreamObserver<ProduceResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onNext(ProduceRequest request) {
            synchronized (cluster) {
                if (!broken) {
                    serve(request);
                }
            }
        }

        private void serve(ProduceRequest request) {
            FakePartition partition = partition(request.getTopic(), request.getPartition());
            Fault fault = partition == null ? null : partition.faults.poll();
            if (fault instanceof Fault.MoveLeader) {
                cluster.moveLeaderSilently(
                        request.getTopic().getName().isEmpty()
                                ? name(request.getTopic())
                                : request.getTopic().getName(),
                        request.getPartition(),
                        cluster.otherThan(broker));
            } else if (fault instanceof Fault.DropBefore) {
                drop();
                return;
            } else if (fault instanceof Fault.Swallow) {
                return;
            } else if (fault instanceof Fault.Reject refusal) {
                respond(request, FlotillaError.notApplied(refusal.code(), "injected rejection"));
                return;
            }
            int epoch = request.hasLeaderEpoch() ? request.getLeaderEpoch() : -1;
            FlotillaError refusal = cluster.refusal(partition, broker, epoch);
            if (partition == null || refusal != null) {
                respond(request, refusal);
                return;
            }
            append(request, partition, fault);
        }

        private void append(ProduceRequest request, FakePartition partition, @Nullable Fault fault) {
            FakePartition.Appended appended = null;
            for (RecordBatch batch : request.getBatchesList()) {
                appended = partition.append(batch);
            }
            cluster.somethingChanged();
            if (fault instanceof Fault.DropAfter) {
                drop();
            } else if (fault instanceof Fault.AppendThenFail failure) {
                respond(request, FlotillaError.unknown(failure.code(), "injected failure after the append"));
            } else if (appended != null && appended.error() != null) {
                respond(request, appended.error());
            } else if (appended != null && request.getAcks() != Acks.ACKS_NONE) {
                responses.onNext(ProduceResponse.newBuilder()
                        .setCorrelationId(request.getCorrelationId())
                        .setBaseOffset(appended.baseOffset())
                        .setLastOffset(appended.lastOffset())
                        .setLeaderEpoch(partition.leaderEpoch())
                        .setAppendTimeMs(77)
                        .setDurability(Durability.DURABILITY_SYNCED)
                        .setDuplicate(appended.duplicate())
                        .build());
            }
        }

        private void respond(ProduceRequest request, @Nullable FlotillaError error) {
            if (error != null && request.getAcks() != Acks.ACKS_NONE) {
                responses.onNext(ProduceResponse.newBuilder()
                        .setCorrelationId(request.getCorrelationId())
                        .setError(Errors.toMessage(error))
                        .build());
            }
        }

        private void drop() {
            broken = true;
            responses.onError(
                    Status.UNAVAILABLE.withDescription("injected disconnect").asRuntimeException());
        }

        @Override
        public void onError(Throwable failure) {
            broken = true;
        }

        @Override
        public void onCompleted() {
            if (!broken) {
                responses.onCompleted();
            }
        }
    }

    private String name(TopicRef ref) {
        FakeCluster.FakeTopic topic = cluster.find(ref);
        return topic == null ? "" : topic.name();
    }

    private @Nullable FakePartition partition(TopicRef ref, int number) {
        FakeCluster.FakeTopic topic = cluster.find(ref);
        return topic == null || number >= topic.partitions().size()
                ? null
                : topic.partitions().get(number);
    }

    @Override
    public StreamObserver<FetchRequest> fetch(StreamObserver<FetchResponse> responses) {
        ignoreCancellation(responses);
        return new StreamObserver<>() {
            @Override
            public void onNext(FetchRequest request) {
                synchronized (cluster) {
                    cluster.whenReadable(over -> read(request, responses, over), request.getMaxWaitMs());
                }
            }

            @Override
            public void onError(Throwable failure) {
                // Responses to parked fetches are dropped.
            }

            @Override
            public void onCompleted() {
                responses.onCompleted();
            }
        };
    }

    /** Responds to a fetch if there are records, an error or a timeout. Returns false if it must keep waiting. */
    private boolean read(FetchRequest request, StreamObserver<FetchResponse> responses, boolean over) {
        FetchResponse.Builder response = FetchResponse.newBuilder().setCorrelationId(request.getCorrelationId());
        FakePartition partition = partition(request.getTopic(), request.getPartition());
        int epoch = request.hasLeaderEpoch() ? request.getLeaderEpoch() : -1;
        FlotillaError refusal = cluster.refusal(partition, broker, epoch);
        if (partition != null && refusal == null && outOfRange(partition, request.getOffset())) {
            refusal = FlotillaError.notApplied(
                    ErrorCode.OFFSET_OUT_OF_RANGE,
                    "offset " + request.getOffset() + " is not in " + partition.logStart() + ".." + partition.logEnd());
        }
        if (partition == null || refusal != null) {
            response.setError(Errors.toMessage(refusal == null ? unknown() : refusal));
            return send(responses, response);
        }
        if (request.getOffset() >= partition.logEnd() && !over) {
            return false;
        }
        long bytes = 0;
        int bytesMax = request.getMaxBytes() == 0 ? 1 << 20 : request.getMaxBytes();
        for (RecordBatch batch : partition.log()) {
            boolean wanted = batch.getBaseOffset() + batch.getLastOffsetDelta() >= request.getOffset();
            if (wanted && (bytes == 0 || bytes + batch.getSerializedSize() <= bytesMax)) {
                bytes += batch.getSerializedSize();
                response.addBatches(batch);
            } else if (wanted) {
                break;
            }
        }
        response.setHighWatermark(partition.logEnd())
                .setLastStableOffset(partition.logEnd())
                .setLogStartOffset(partition.logStart())
                .setLeaderEpoch(partition.leaderEpoch());
        return send(responses, response);
    }

    private static boolean send(StreamObserver<FetchResponse> responses, FetchResponse.Builder response) {
        responses.onNext(response.build());
        return true;
    }

    private static boolean outOfRange(FakePartition partition, long offset) {
        return offset < partition.logStart() || offset > partition.logEnd();
    }

    private static FlotillaError unknown() {
        return FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "no such topic or partition");
    }

    @Override
    public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> responses) {
        synchronized (cluster) {
            ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
            request.getQueriesList().forEach(query -> response.addResults(find(query)));
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    private ListOffsetsResult find(ListOffsetsQuery query) {
        FakePartition partition = partition(query.getTopic(), query.getPartition());
        int epoch = query.hasLeaderEpoch() ? query.getLeaderEpoch() : -1;
        FlotillaError refusal = cluster.refusal(partition, broker, epoch);
        if (partition == null || refusal != null) {
            return ListOffsetsResult.newBuilder()
                    .setError(Errors.toMessage(refusal == null ? unknown() : refusal))
                    .build();
        }
        ListOffsetsResult.Builder found = ListOffsetsResult.newBuilder()
                .setLeaderEpoch(partition.leaderEpoch())
                .setTimestampMs(-1);
        switch (query.getSpec()) {
            case OFFSET_SPEC_EARLIEST -> found.setOffset(partition.logStart());
            case OFFSET_SPEC_LATEST -> found.setOffset(partition.logEnd());
            default -> {
                found.setOffset(-1);
                partition.log().stream()
                        .filter(batch -> batch.getMaxTimestampMs() >= query.getTimestampMs())
                        .findFirst()
                        .ifPresent(batch ->
                                found.setOffset(batch.getBaseOffset()).setTimestampMs(batch.getMaxTimestampMs()));
            }
        }
        return found.build();
    }

    @Override
    public void offsetsForLeaderEpoch(
            OffsetsForLeaderEpochRequest request, StreamObserver<OffsetsForLeaderEpochResponse> responses) {
        synchronized (cluster) {
            OffsetsForLeaderEpochResponse.Builder response = OffsetsForLeaderEpochResponse.newBuilder();
            request.getQueriesList().forEach(query -> response.addResults(end(query)));
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    private EpochResult end(EpochQuery query) {
        FakePartition partition = partition(query.getTopic(), query.getPartition());
        int epoch = query.hasLeaderEpoch() ? query.getLeaderEpoch() : -1;
        FlotillaError refusal = cluster.refusal(partition, broker, epoch);
        if (partition == null || refusal != null) {
            return EpochResult.newBuilder()
                    .setError(Errors.toMessage(refusal == null ? unknown() : refusal))
                    .build();
        }
        long[] end = partition.endOfEpoch(query.getAskedEpoch());
        return EpochResult.newBuilder()
                .setEpoch((int) end[0])
                .setEndOffset(end[1])
                .build();
    }
}
