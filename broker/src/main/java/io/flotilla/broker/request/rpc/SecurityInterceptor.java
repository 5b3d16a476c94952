package io.flotilla.broker.request.rpc;

import io.flotilla.broker.request.network.CallControl;
import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.ConnectionQuotas;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.netty.channel.Channel;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates each call on a client listener before its service sees it, and applies quotas. Runs on the event loop.
 */
public record SecurityInterceptor(ClientSecurity security) implements ServerInterceptor {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private static final long EXCESS_RETRY_AFTER_MS = 1_000;

    /** Health and reflection, which reveal nothing of the cluster's contents. */
    private static final Set<String> PUBLIC_SERVICES = Set.of(
            "grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection");

    private static final Set<String> LIMIT_CHANGES = Set.of(
            AdminServiceGrpc.getAlterConfigsMethod().getFullMethodName(),
            SecurityServiceGrpc.getAlterClientQuotasMethod().getFullMethodName());

    @Override
    @SuppressWarnings("unchecked") // ClientTransport makes Q and R InputStream
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        CallControl control = Objects.requireNonNull(call.getAttributes().get(CallControl.ATTRIBUTE));
        ConnectionQuotas.Excess excess = ConnectionQuotas.excess(control.channel());
        if (excess != null && !mayRaiseLimit(call, control.channel())) {
            close(
                    call,
                    FlotillaError.notApplied(excess.code(), excess.reason())
                            .withRetryAfterMs(EXCESS_RETRY_AFTER_MS)
                            .exception());
            var unused = control.channel().close(); // gRPC sends the status first
            return new ServerCall.Listener<>() {};
        }
        if (PUBLIC_SERVICES.contains(String.valueOf(call.getMethodDescriptor().getServiceName()))) {
            return next.startCall(call, headers);
        }
        var pending = new PendingCall(
                (ServerCall<InputStream, InputStream>) call,
                headers,
                (ServerCallHandler<InputStream, InputStream>) next,
                security);
        pending.authenticate();
        return (ServerCall.Listener<Q>) pending;
    }

    /** A stored connection limit outlasts a restart, so it never stops its own change from the broker's host. */
    private static boolean mayRaiseLimit(ServerCall<?, ?> call, Channel channel) {
        return LIMIT_CHANGES.contains(call.getMethodDescriptor().getFullMethodName())
                && channel.remoteAddress() instanceof InetSocketAddress remote
                && channel.localAddress() instanceof InetSocketAddress local
                && (remote.getAddress().isLoopbackAddress()
                        || remote.getAddress().equals(local.getAddress()));
    }

    private static void close(ServerCall<?, ?> call, Throwable failure) {
        StatusRuntimeException error = StatusErrors.toStatus(failure);
        call.close(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
    }

    /** Starts the service after authentication. Buffers no messages: none arrives until the service requests it. */
    private static final class PendingCall extends ForwardingServerCallListener<InputStream> {
        private final ServerCall<InputStream, InputStream> call;
        private final Metadata headers;
        private final ServerCallHandler<InputStream, InputStream> next;
        private final ClientSecurity security;
        private final CallControl control;
        private ServerCall.Listener<InputStream> service = new ServerCall.Listener<>() {};
        private @Nullable Future<?> expiryCheck;
        private boolean halfClosed;
        private boolean ended;

        PendingCall(
                ServerCall<InputStream, InputStream> call,
                Metadata headers,
                ServerCallHandler<InputStream, InputStream> next,
                ClientSecurity security) {
            this.call = call;
            this.headers = headers;
            this.next = next;
            this.security = security;
            this.control = Objects.requireNonNull(call.getAttributes().get(CallControl.ATTRIBUTE));
        }

        void authenticate() {
            CompletableFuture<Identity> identity = security.authenticate(control.channel(), headers.get(AUTHORIZATION));
            if (identity.isDone()) {
                start(identity);
                return;
            }
            Runnable resume = Context.current().wrap(() -> {
                if (!ended) {
                    start(identity);
                    service.onReady();
                    if (halfClosed) {
                        service.onHalfClose();
                    }
                }
            });
            var unused = identity.whenComplete(
                    (done, failure) -> control.channel().eventLoop().execute(resume));
        }

        private void start(CompletableFuture<Identity> authenticated) {
            Identity identity;
            CallContext caller;
            try {
                identity = authenticated.join();
                if (security.authorizer().isEnabled() && CallContexts.isForwarded(headers)) {
                    FlotillaException forged = Authenticator.failed("only nodes may forward a principal");
                    security.authorizer()
                            .audit()
                            .authenticationFailed(
                                    ClientSecurity.host(control.channel()),
                                    forged.error().message());
                    throw forged;
                }
                caller = CallContexts.of(identity.principal(), call, headers, security.listener())
                        .withSource(identity.source());
                security.admit(control.channel(), caller);
            } catch (CompletionException | FlotillaException e) {
                close(call, e);
                return;
            }
            service = new ThrottledCall(
                            call, caller, security.quotas(), control.channel().eventLoop())
                    .start(next, headers);
            if (!call.getMethodDescriptor().getType().serverSendsOneMessage()) {
                Runnable check = () -> security.revocation(identity)
                        .ifPresent(reason -> control.refuse(ErrorCode.NETWORK_EXCEPTION, reason));
                expiryCheck = control.channel()
                        .eventLoop()
                        .scheduleWithFixedDelay(
                                check, Identity.CHECK_INTERVAL_MS, Identity.CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
            }
        }

        @Override
        protected ServerCall.Listener<InputStream> delegate() {
            return service;
        }

        @Override
        public void onHalfClose() {
            halfClosed = true;
            super.onHalfClose();
        }

        @Override
        public void onCancel() {
            end();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            end();
            super.onComplete();
        }

        private void end() {
            ended = true;
            if (expiryCheck != null) {
                expiryCheck.cancel(false);
            }
        }
    }
}
