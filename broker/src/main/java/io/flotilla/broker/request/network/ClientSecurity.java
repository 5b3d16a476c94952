package io.flotilla.broker.request.network;

import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.time.Clock;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Applies authentication and quotas to the connections of one listener, in every client protocol. Call it on the
 * connection's event loop.
 *
 * @param caughtUp whether this node's metadata has caught up since its start
 * @param closedBecause present while the listener is weaker than the cluster requires
 */
public record ClientSecurity(
        ClientListener listener,
        Authenticator authenticator,
        Authorizer authorizer,
        ClientQuotas quotas,
        BooleanSupplier caughtUp,
        Supplier<Optional<String>> closedBecause) {
    /** Older metadata would report existing topics, groups, configs and users as missing. */
    public static final FlotillaError NOT_CAUGHT_UP = FlotillaError.notApplied(
                    ErrorCode.LEADER_NOT_AVAILABLE,
                    "this broker has not caught up with the cluster's metadata, which needs an active controller;"
                            + " retry, or use another broker")
            .withRetryAfterMs(100);

    private static final long CLOSED_RETRY_AFTER_MS = 100;
    private static final AttributeKey<Login> LOGIN = AttributeKey.valueOf(ClientSecurity.class, "login");
    private static final AttributeKey<AtomicReference<Optional<QuotaKey>>> COUNTED =
            AttributeKey.valueOf(ClientSecurity.class, "counted");

    /** Cached per connection only: a shared cache would let password guesses bypass the limit on failed logins. */
    private record Login(String header, CompletableFuture<Identity> identity) {}

    /** Accepts everyone as anonymous, without quotas. */
    public static ClientSecurity none(Clock clock) {
        var settings = new Authenticator.Settings(false, List.of());
        return new ClientSecurity(
                ClientListener.DEFAULT,
                new Authenticator(
                        settings, Optional::empty, Authorizer.DISABLED, Optional.empty(), Runnable::run, clock),
                Authorizer.DISABLED,
                new ClientQuotas(Optional::empty, clock),
                () -> true,
                Optional::empty);
    }

    /** Why a stream of this identity must end now, if it must. */
    public Optional<String> revocation(Identity identity) {
        return identity.isValid() ? closedBecause.get() : Optional.of(Identity.EXPIRED);
    }

    /** Retriable, so that the client tries another broker. */
    private Optional<FlotillaException> closed() {
        return closedBecause
                .get()
                .map(reason -> FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, reason)
                        .withRetryAfterMs(CLOSED_RETRY_AFTER_MS)
                        .exception());
    }

    public static String host(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : "";
    }

    /** Null in plaintext. */
    public static @Nullable SSLSession session(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null ? null : tls.engine().getSession();
    }

    /**
     * The mechanisms with which this connection may log in; without TLS, none unless the listener is SASL_PLAINTEXT.
     */
    public List<String> mechanisms(Channel channel) {
        return authenticator.mechanisms(session(channel));
    }

    /**
     * Fails with a FlotillaException; may complete on another thread.
     *
     * @param header the request's {@code Authorization} header, which wins over a client certificate
     */
    public CompletableFuture<Identity> authenticate(Channel channel, @Nullable String header) {
        Optional<FlotillaException> closed = closed();
        if (closed.isPresent()) {
            return CompletableFuture.failedFuture(closed.get());
        }
        String credentials = header == null || mechanisms(channel).isEmpty() ? "" : header;
        Login last = channel.attr(LOGIN).get();
        if (last != null && last.header().equals(credentials) && isUsable(last.identity())) {
            return last.identity();
        }
        CompletableFuture<Identity> identity = credentials.isEmpty()
                ? CompletableFuture.supplyAsync(
                        () -> authenticator.ofConnection(session(channel), host(channel)), Runnable::run)
                : authenticator.ofHeader(credentials, host(channel));
        channel.attr(LOGIN).set(new Login(credentials, identity));
        return identity;
    }

    private static boolean isUsable(CompletableFuture<Identity> identity) {
        return !identity.isDone()
                || (!identity.isCompletedExceptionally() && identity.join().isValid());
    }

    /**
     * Counts the connection against the quota of its latest caller. Throws a FlotillaException at the limit, until the
     * metadata has caught up, and while the listener is closed.
     */
    public void admit(Channel channel, CallContext caller) {
        if (!caughtUp.getAsBoolean()) {
            throw NOT_CAUGHT_UP.exception();
        }
        Optional<FlotillaException> refusal = closed();
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        Optional<ClientQuotas.Quota> quota = quotas.find(caller, QuotaKey.Type.MAX_CONNECTIONS);
        AtomicReference<Optional<QuotaKey>> counted = channel.attr(COUNTED).get();
        Optional<QuotaKey> key = quota.map(ClientQuotas.Quota::key);
        if (key.equals(counted == null ? Optional.empty() : counted.get()) || !channel.isOpen()) {
            return;
        }
        quota.ifPresent(quotas::connect);
        if (counted != null) {
            counted.getAndSet(key).ifPresent(quotas::disconnect);
            return;
        }
        var first = new AtomicReference<>(key);
        channel.attr(COUNTED).set(first);
        channel.closeFuture()
                .addListener(closed -> first.getAndSet(Optional.empty()).ifPresent(quotas::disconnect));
    }
}
