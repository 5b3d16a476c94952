package io.flotilla.sim.rpc;

import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.ProduceApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.kafka.record.FetchConverter;
import io.flotilla.kafka.record.ProduceConverter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatches;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.nio.ByteBuffer;

/**
 * Stands in for the Kafka listener's produce path, which needs Netty. It takes the Java producer's requests, encodes
 * each batch in Kafka's format, and then validates and appends it as the listener does.
 */
public final class KafkaProduceService {
    private static final String SERVICE = "flotilla.sim.KafkaProduce";
    public static final MethodDescriptor<ProduceRequest, ProduceResponse> METHOD =
            redirect(LogServiceGrpc.getProduceMethod());

    /** For clients before KIP-890, which add each partition to their transaction themselves. */
    public static final MethodDescriptor<ProduceRequest, ProduceResponse> VERIFY_ONLY =
            METHOD.toBuilder().setFullMethodName(SERVICE + "/ProduceVerifyOnly").build();

    /** Sends a client's produce streams to this service. */
    public static final ClientInterceptor REDIRECT = new ClientInterceptor() {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            boolean produce = method.getFullMethodName()
                    .equals(LogServiceGrpc.getProduceMethod().getFullMethodName());
            return next.newCall(produce ? redirect(method) : method, options);
        }
    };

    private KafkaProduceService() {}

    private static <Q, R> MethodDescriptor<Q, R> redirect(MethodDescriptor<Q, R> produce) {
        return produce.toBuilder().setFullMethodName(SERVICE + "/Produce").build();
    }

    public static ServerServiceDefinition definition(DataPath path) {
        return new ServiceBuilder(new ServiceDescriptor(SERVICE, METHOD, VERIFY_ONLY), path.listener(), path.clock())
                .stream(METHOD, (call, caller) -> open(call, caller, path, false)).stream(
                                VERIFY_ONLY, (call, caller) -> open(call, caller, path, true))
                        .build();
    }

    private static ServerCall.Listener<ProduceRequest> open(
            ServerCall<ProduceRequest, ProduceResponse> call, CallContext caller, DataPath path, boolean verifyOnly) {
        var api = new ProduceApi(path);
        call.sendHeaders(new Metadata());
        call.request(Integer.MAX_VALUE);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(ProduceRequest request) {
                ByteBuffer batch = encode(request);
                var converter = new ProduceConverter(true);
                KafkaBatchValidator.Valid valid =
                        converter.validate(batch, path.partitions().image().featureLevel());
                api.produce(
                        request,
                        valid == null ? converter.convert(batch) : KafkaBatch.wrap(batch, valid.uncompressedSize()),
                        new AppendRequest.KafkaOrigin(batch.remaining(), valid, () -> false, false),
                        verifyOnly,
                        caller,
                        path.clock().nanos(),
                        new Responder(call, request.getCorrelationId()));
            }
        };
    }

    /** The Java producer sends one batch per request. */
    private static ByteBuffer encode(ProduceRequest request) {
        byte[] entry = RecordBatches.newBuilder()
                .addBatches(request.getBatches(0))
                .build()
                .toByteArray();
        BatchView batch = BatchView.at(ByteBuffer.wrap(entry), 0);
        if (batch.isKafkaEncoded()) {
            return batch.payload();
        }
        var converter = new FetchConverter(true, true, entry.length);
        converter.add(batch);
        return converter.buffer();
    }

    private record Responder(ServerCall<ProduceRequest, ProduceResponse> call, long correlationId)
            implements AppendCallback {
        @Override
        public void onConsumed() {}

        @Override
        public void onAcknowledged(AppendResult result) {
            send(ProduceResponse.newBuilder()
                    .setBaseOffset(result.baseOffset())
                    .setLeaderEpoch(result.leaderEpoch())
                    .setDuplicate(result.duplicate())
                    .setDurability(
                            result.durability() == Durability.SYNCED
                                    ? io.flotilla.proto.v1.Durability.DURABILITY_SYNCED
                                    : io.flotilla.proto.v1.Durability.DURABILITY_REPLICATED));
        }

        @Override
        public void onFailed(FlotillaError error) {
            send(ProduceResponse.newBuilder().setError(Errors.toMessage(error)));
        }

        private void send(ProduceResponse.Builder response) {
            if (!call.isCancelled()) {
                call.sendMessage(response.setCorrelationId(correlationId).build());
            }
        }
    }
}
