package io.flotilla.broker.request.rpc;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Binds the methods of a gRPC service to handlers that take a {@link CallContext}. Handlers must not block. */
public final class ServiceBuilder {
    private final ServiceDescriptor generated;
    private final String listener;
    private final Clock clock;
    private final List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();

    /** @param listener name of the listener that serves the service */
    public ServiceBuilder(ServiceDescriptor generated, String listener, Clock clock) {
        this.generated = generated;
        this.listener = listener;
        this.clock = clock;
    }

    /** A unary method that runs to completion even if the client cancels. */
    public <Q, R> ServiceBuilder unary(
            MethodDescriptor<Q, R> method, BiFunction<Q, CallContext, CompletionStage<R>> handler) {
        return add(
                method,
                caller -> ServerCalls.asyncUnaryCall(
                        (request, observer) -> respond(observer, () -> handler.apply(request, caller))));
    }

    /** A unary method whose future is cancelled when the client cancels. */
    public <Q, R> ServiceBuilder cancellable(
            MethodDescriptor<Q, R> method, BiFunction<Q, CallContext, CompletableFuture<R>> handler) {
        return add(
                method,
                caller -> ServerCalls.asyncUnaryCall((request, observer) -> respond(observer, () -> {
                    CompletableFuture<R> response = handler.apply(request, caller);
                    // gRPC keeps the cancel handler until the call ends, so the handler must not retain the response.
                    AtomicReference<Runnable> cancel = new AtomicReference<>(() -> response.cancel(false));
                    ((ServerCallStreamObserver<R>) observer)
                            .setOnCancelHandler(
                                    () -> Objects.requireNonNull(cancel.get()).run());
                    var unused = response.whenComplete((result, failure) -> cancel.set(() -> {}));
                    return response;
                })));
    }

    /** A bidirectional method that does its own flow control. */
    public <Q, R> ServiceBuilder stream(
            MethodDescriptor<Q, R> method, BiFunction<ServerCall<Q, R>, CallContext, ServerCall.Listener<Q>> handler) {
        return add(method, caller -> (call, headers) -> handler.apply(call, caller));
    }

    public <Q, R> ServiceBuilder add(
            MethodDescriptor<Q, R> method, Function<CallContext, ServerCallHandler<Q, R>> handler) {
        methods.add(ServerMethodDefinition.create(
                method,
                (call, headers) -> handler.apply(CallContexts.of(call, headers, listener, clock.nanos()))
                        .startCall(call, headers)));
        return this;
    }

    /** Builds a new descriptor, because the methods that carry batches have their own marshallers. */
    public ServerServiceDefinition build() {
        Invariant.check(
                methods.size() == generated.getMethods().size(), "%s has an unbound method", generated.getName());
        var descriptor =
                ServiceDescriptor.newBuilder(generated.getName()).setSchemaDescriptor(generated.getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        var service = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(service::addMethod);
        return service.build();
    }

    /** Completes a unary call with the handler's result, or with the {@link FlotillaException} that it throws. */
    public static <R> void respond(StreamObserver<R> observer, Supplier<CompletionStage<R>> handler) {
        CompletionStage<R> result;
        try {
            result = handler.get();
        } catch (FlotillaException e) {
            result = CompletableFuture.failedFuture(e);
        }
        var unused = result.whenComplete((response, failure) -> {
            if (((ServerCallStreamObserver<R>) observer).isCancelled()) {
                return;
            }
            if (failure == null) {
                observer.onNext(response);
                observer.onCompleted();
            } else {
                observer.onError(StatusErrors.toStatus(failure));
            }
        });
    }
}
