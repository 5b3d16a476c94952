package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.gateway.consume.OutboundStreams;
import io.flotilla.gateway.publish.PendingTransact;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.publish.TransactApi;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactResponse;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves {@link PublishApi}, {@link TransactApi}, {@link OutboundStreams} and {@link QueueApi} over gRPC. */
public final class StreamService {
    static final FlotillaError NO_REQUEST =
            FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the call has no request message; send exactly one");

    private StreamService() {}

    public static ServerServiceDefinition definition(
            PublishApi publish,
            TransactApi transact,
            OutboundStreams streams,
            QueueApi queues,
            String listener,
            Clock clock) {
        ServiceBuilder service = new ServiceBuilder(StreamServiceGrpc.getServiceDescriptor(), listener, clock);
        for (var method : List.of(StreamServiceGrpc.getPublishMethod(), StreamServiceGrpc.getPublishStreamMethod())) {
            service.stream(
                    method.toBuilder(PublishCall.MARSHALLER, method.getResponseMarshaller())
                            .build(),
                    (call, caller) -> PublishCall.start(call, caller, publish));
        }
        service.cancellable(StreamServiceGrpc.getCreateProducerTokenMethod(), publish::createToken);
        service.stream(
                StreamServiceGrpc.getTransactMethod(), (call, caller) -> new TransactCall(call, caller, transact));
        service.stream(
                RecordsMarshaller.on(StreamServiceGrpc.getReadMethod()),
                (call, caller) -> new ServerStreamCall<>(
                        call,
                        CallSink.withEventLoop(call, clock),
                        (request, sink) -> streams.read(request, caller, sink)));
        service.stream(
                RecordsMarshaller.on(StreamServiceGrpc.getConsumeMethod()),
                (call, caller) ->
                        new ConsumeCall<>(call, streams.consume(caller, CallSink.withEventLoop(call, clock))));
        service.stream(
                StreamServiceGrpc.getReceiveStreamMethod(),
                (call, caller) -> new ConsumeCall<>(call, streams.receive(queues, caller, new CallSink<>(call))));
        service.cancellable(StreamServiceGrpc.getReceiveMethod(), queues::receive);
        service.unary(StreamServiceGrpc.getAcknowledgeMethod(), queues::acknowledge);
        return service.build();
    }

    private static final class TransactCall extends ServerCall.Listener<TransactRequest> {
        private final CallSink<TransactResponse> sink;
        private final CallContext caller;
        private final TransactApi api;
        private @Nullable PendingTransact pending;

        TransactCall(ServerCall<TransactRequest, TransactResponse> call, CallContext caller, TransactApi api) {
            this.sink = new CallSink<>(call);
            this.caller = caller;
            this.api = api;
            sink.memory().reserveOverhead(TransactApi::overheadBytesMax);
            call.request(1);
        }

        @Override
        public void onMessage(TransactRequest request) {
            sink.memory().charge(sink.memory().shrinkOverhead(api.overheadBytes(request)));
            Runnable releaseRequest = sink.memory().retainRequest();
            pending = api.transact(request, caller);
            var unused = pending.response().whenComplete((response, failure) -> {
                releaseRequest.run();
                if (failure == null) {
                    sink.send(response);
                    sink.complete();
                } else {
                    sink.fail(StatusErrors.ofFailure(failure));
                }
            });
        }

        @Override
        public void onHalfClose() {
            if (pending == null) {
                sink.fail(NO_REQUEST);
            }
        }

        @Override
        public void onCancel() {
            if (pending != null) {
                pending.cancel();
            }
        }
    }

    private static final class ConsumeCall<Q> extends ServerCall.Listener<Q> {
        private final ServerCall<Q, ?> call;
        private final ConsumeSession<Q> session;

        ConsumeCall(ServerCall<Q, ?> call, ConsumeSession<Q> session) {
            this.call = call;
            this.session = session;
            call.request(1);
        }

        @Override
        public void onMessage(Q request) {
            session.onRequest(request, () -> call.request(1));
        }

        @Override
        public void onHalfClose() {
            session.onHalfClose();
        }

        @Override
        public void onReady() {
            session.onReady();
        }

        @Override
        public void onCancel() {
            session.cancel();
        }
    }
}
