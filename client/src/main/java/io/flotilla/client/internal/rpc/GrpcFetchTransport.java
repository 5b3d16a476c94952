package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.EpochQuery;
import io.flotilla.proto.v1.EpochResult;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.ListOffsetsQuery;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListOffsetsResult;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.OffsetsForLeaderEpochRequest;
import io.flotilla.proto.v1.OffsetsForLeaderEpochResponse;
import io.flotilla.proto.v1.TopicRef;
import java.util.List;
import java.util.concurrent.Executor;

/** Fetches over gRPC. Called by the client's loop. */
public final class GrpcFetchTransport implements FetchTransport {
    private final BrokerChannels channels;
    private final Executor loop;
    private final boolean checkCrcs;
    private final IsolationLevel isolation;

    /** Reads only committed records, and checks their CRCs. */
    public GrpcFetchTransport(BrokerChannels channels, Executor loop) {
        this(channels, loop, true, true);
    }

    /**
     * @param checkCrcs false leaves the check of every batch to the broker
     * @param readCommitted the isolation level of fetches and offset lookups
     */
    public GrpcFetchTransport(BrokerChannels channels, Executor loop, boolean checkCrcs, boolean readCommitted) {
        this.isolation = readCommitted
                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                : IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
        this.checkCrcs = checkCrcs;
        this.channels = channels;
        this.loop = loop;
    }

    @Override
    public FetchStream open(Endpoint broker, StreamListener listener) {
        return new GrpcFetchStream(new BidiCall.Target(channels, broker, loop), listener, checkCrcs, isolation);
    }

    public static FetchRequest request(FetchCommand command, boolean clientChecksCrcs, IsolationLevel isolation) {
        return FetchRequest.newBuilder()
                .setCorrelationId(command.correlationId())
                .setTopic(topic(command.where()))
                .setPartition(command.where().partition())
                .setOffset(command.offset())
                .setLeaderEpoch(command.where().leaderEpoch())
                .setMaxBytes(command.bytesMax())
                .setMinBytes(command.maxWait().bytesMin())
                .setMaxWaitMs(command.maxWait().waitMsMax())
                .setMaxMessageBytes(command.messageBytesMax())
                .setAcceptKafkaEncoding(true)
                .setClientChecksCrcs(clientChecksCrcs)
                .setRack(command.rack())
                .setAnnounceNextOffset(command.announceNextOffset())
                .setIsolationLevel(isolation)
                .build();
    }

    private static TopicRef topic(Location where) {
        return TopicRef.newBuilder().setId(Ids.bytes(where.topic())).build();
    }

    @Override
    public void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        queries.forEach(call -> request.addQueries(query(call)));
        UnaryCall.start(
                new UnaryCall.Target(channels, leader, loop, timeoutMs),
                LogServiceGrpc.getListOffsetsMethod(),
                request.build(),
                new UnaryCall.Receiver<ListOffsetsResponse>() {
                    @Override
                    public void received(ListOffsetsResponse response) {
                        for (int i = 0; i < queries.size(); i++) {
                            OffsetListener listener = queries.get(i).listener();
                            if (i < response.getResultsCount()) {
                                report(listener, response.getResults(i));
                            } else {
                                listener.failed(missing());
                            }
                        }
                    }

                    @Override
                    public void failed(FlotillaError error) {
                        queries.forEach(call -> call.listener().failed(error));
                    }
                });
    }

    private ListOffsetsQuery query(OffsetCall call) {
        return ListOffsetsQuery.newBuilder()
                .setTopic(topic(call.where()))
                .setPartition(call.where().partition())
                .setSpec(spec(call.query().spec()))
                .setTimestampMs(call.query().timestampMs())
                .setLeaderEpoch(call.where().leaderEpoch())
                .setIsolationLevel(isolation)
                .build();
    }

    private static void report(OffsetListener listener, ListOffsetsResult result) {
        if (result.hasError()) {
            listener.failed(Errors.ofMessage(result.getError()));
        } else {
            listener.found(new FoundOffset(result.getOffset(), result.getTimestampMs(), result.getLeaderEpoch()));
        }
    }

    @Override
    public void endOfEpoch(Location where, int epoch, long timeoutMs, EpochListener listener) {
        OffsetsForLeaderEpochRequest request = OffsetsForLeaderEpochRequest.newBuilder()
                .addQueries(EpochQuery.newBuilder()
                        .setTopic(topic(where))
                        .setPartition(where.partition())
                        .setAskedEpoch(epoch)
                        .setLeaderEpoch(where.leaderEpoch()))
                .build();
        UnaryCall.start(
                target(where, timeoutMs),
                LogServiceGrpc.getOffsetsForLeaderEpochMethod(),
                request,
                new UnaryCall.Receiver<OffsetsForLeaderEpochResponse>() {
                    @Override
                    public void received(OffsetsForLeaderEpochResponse response) {
                        if (response.getResultsCount() == 0) {
                            listener.failed(missing());
                            return;
                        }
                        EpochResult result = response.getResults(0);
                        if (result.hasError()) {
                            listener.failed(Errors.ofMessage(result.getError()));
                        } else {
                            listener.ended(result.getEndOffset());
                        }
                    }

                    @Override
                    public void failed(FlotillaError error) {
                        listener.failed(error);
                    }
                });
    }

    private UnaryCall.Target target(Location where, long timeoutMs) {
        return new UnaryCall.Target(channels, where.leader().endpoint(), loop, timeoutMs);
    }

    private static FlotillaError missing() {
        return FlotillaError.notApplied(ErrorCode.UNKNOWN_SERVER_ERROR, "the broker's response has no result");
    }

    private static io.flotilla.proto.v1.OffsetSpec spec(OffsetSpec spec) {
        return switch (spec) {
            case EARLIEST -> io.flotilla.proto.v1.OffsetSpec.OFFSET_SPEC_EARLIEST;
            case LATEST -> io.flotilla.proto.v1.OffsetSpec.OFFSET_SPEC_LATEST;
            case TIMESTAMP -> io.flotilla.proto.v1.OffsetSpec.OFFSET_SPEC_TIMESTAMP;
            case MAX_TIMESTAMP -> io.flotilla.proto.v1.OffsetSpec.OFFSET_SPEC_MAX_TIMESTAMP;
        };
    }
}
