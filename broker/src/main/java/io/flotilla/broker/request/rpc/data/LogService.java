package io.flotilla.broker.request.rpc.data;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.OffsetsApi;
import io.flotilla.broker.request.api.data.ProduceApi;
import io.flotilla.broker.request.api.data.ProducerIdSource;
import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.broker.request.rpc.BatchesResponseMarshaller;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.call.CallContext;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;

/** Serves produce, fetch, offset and producer id requests over gRPC. Thread-safe; never blocks. */
public final class LogService {
    private static final MethodDescriptor<FetchRequest, BatchesResponse> FETCH =
            LogServiceGrpc.getFetchMethod().toBuilder(
                            LogServiceGrpc.getFetchMethod().getRequestMarshaller(), new BatchesResponseMarshaller())
                    .build();

    private final DataPath path;
    private final ProducerIdSource producerIds;
    private final MessagePool pool;
    private final OffsetsApi offsets;

    /** @param pool holds produce requests until they are appended */
    public LogService(DataPath path, ProducerIdSource producerIds, MessagePool pool) {
        this.pool = pool;
        this.path = path;
        this.producerIds = producerIds;
        this.offsets = new OffsetsApi(path);
    }

    public ServerServiceDefinition definition() {
        return new ServiceBuilder(LogServiceGrpc.getServiceDescriptor(), path.listener(), path.clock())
                        .cancellable(
                                LogServiceGrpc.getInitProducerMethod(),
                                (request, caller) -> ProduceApi.initProducer(producerIds, path.authorizer(), caller))
                        .stream(produceMethod(pool), this::produce)
                        .stream(FETCH, this::fetch)
                        .unary(LogServiceGrpc.getListOffsetsMethod(), offsets::listOffsets)
                        .unary(LogServiceGrpc.getOffsetsForLeaderEpochMethod(), offsets::offsetsForLeaderEpoch)
                        .build();
    }

    static MethodDescriptor<RawProduceRequest, ProduceResponse> produceMethod(MessagePool pool) {
        var generated = LogServiceGrpc.getProduceMethod();
        return generated.toBuilder(new ProduceRequestMarshaller(pool), generated.getResponseMarshaller())
                .build();
    }

    private ServerCall.Listener<RawProduceRequest> produce(
            ServerCall<RawProduceRequest, ProduceResponse> call, CallContext context) {

        call.sendHeaders(new Metadata());
        call.request(1);
        return new ProduceStream(call, context, path);
    }

    private ServerCall.Listener<FetchRequest> fetch(
            ServerCall<FetchRequest, BatchesResponse> call, CallContext context) {
        call.setOnReadyThreshold(ListenerOptions.BATCHES_READY_BYTES);
        call.sendHeaders(new Metadata());
        call.request(path.settings().fetchesMax());
        return new FetchStream(call, context, path);
    }
}
