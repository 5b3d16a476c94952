package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.rpc.HotMethods.ProduceFrame;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.InitProducerRequest;
import io.flotilla.proto.v1.InitProducerResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.SparseSequences;
import io.flotilla.proto.v1.TopicRef;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** Produces over gRPC. Called by the producer's loop. */
public final class GrpcProduceTransport implements ProduceTransport {
    private final BrokerChannels channels;
    private final Executor loop;
    private final Executor writer;

    public GrpcProduceTransport(BrokerChannels channels, Executor loop) {
        this(channels, loop, Runnable::run);
    }

    /** @param writer runs the writes; pass the channels' event loop to make each flush a single socket write */
    public GrpcProduceTransport(BrokerChannels channels, Executor loop, Executor writer) {
        this.writer = writer;
        this.channels = channels;
        this.loop = loop;
    }

    @Override
    public ProduceStream open(Endpoint broker, StreamListener listener) {
        BidiCall<ProduceFrame, ProduceResponse, ProduceResult> call = BidiCall.open(
                new BidiCall.Target(channels, broker, loop, writer),
                HotMethods.PRODUCE,
                GrpcProduceTransport::response,
                new BidiCall.Receiver<>() {
                    @Override
                    public void received(ProduceResult response) {
                        listener.onResponse(response);
                    }

                    @Override
                    public void broken(FlotillaError error) {
                        listener.broken(error);
                    }
                });
        return new ProduceStream() {
            private List<ProduceFrame> unflushed = new ArrayList<>();

            @Override
            public void send(ProduceCommand command) {
                unflushed.add(frame(command));
            }

            @Override
            public void flush() {
                if (!unflushed.isEmpty()) {
                    call.sendAll(unflushed);
                    unflushed = new ArrayList<>();
                }
            }

            @Override
            public void close() {
                call.close();
            }
        };
    }

    @Override
    public void initProducer(Endpoint broker, long timeoutMs, IdentityListener listener) {
        UnaryCall.start(
                new UnaryCall.Target(channels, broker, loop, timeoutMs),
                LogServiceGrpc.getInitProducerMethod(),
                InitProducerRequest.getDefaultInstance(),
                new UnaryCall.Receiver<InitProducerResponse>() {
                    @Override
                    public void received(InitProducerResponse response) {
                        listener.allocated(new Identity(response.getProducerId(), response.getProducerEpoch()));
                    }

                    @Override
                    public void failed(FlotillaError error) {
                        listener.failed(error);
                    }
                });
    }

    static ProduceFrame frame(ProduceCommand command) {
        return new ProduceFrame(command.entries(), fields(command));
    }

    /** The command's request, without its batches. */
    public static ProduceRequest fields(ProduceCommand command) {
        Destination destination = command.destination();
        ProduceRequest.Builder fields = ProduceRequest.newBuilder()
                .setCorrelationId(command.correlationId())
                .setTopic(TopicRef.newBuilder().setId(Ids.bytes(destination.topic())))
                .setPartition(destination.partition())
                .setAcks(acks(command.acks()))
                .setTimeoutMs(command.timeoutMs())
                .setTransactionalId(command.transactionalId())
                .setLeaderEpoch(destination.leaderEpoch());
        command.sparseAfter().ifPresent(previous -> {
            SparseSequences.Builder sparse = SparseSequences.newBuilder();
            fields.setSparse(previous == SparseSequence.NONE ? sparse : sparse.setPrevious(previous));
        });
        return fields.build();
    }

    private static io.flotilla.proto.v1.Acks acks(Acks acks) {
        return switch (acks) {
            case NONE -> io.flotilla.proto.v1.Acks.ACKS_NONE;
            case LEADER -> io.flotilla.proto.v1.Acks.ACKS_LEADER;
            case ALL -> io.flotilla.proto.v1.Acks.ACKS_ALL;
        };
    }

    static ProduceResult response(ProduceResponse message) {
        return new ProduceResult(
                message.getCorrelationId(),
                message.getBaseOffset(),
                message.getLeaderEpoch(),
                message.getAppendTimeMs(),
                message.getDurability() == io.flotilla.proto.v1.Durability.DURABILITY_REPLICATED
                        ? Durability.REPLICATED
                        : Durability.SYNCED,
                message.getDuplicate(),
                message.hasError() ? Errors.ofMessage(message.getError()) : null);
    }
}
