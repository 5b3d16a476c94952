package io.flotilla.broker.request.rpc;

import com.google.common.base.CharMatcher;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.wire.ClientIdHeader;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the caller's identity and deadline from a gRPC call, and passes the identity on to other brokers. */
public final class CallContexts {
    private static final Metadata.Key<String> TRACE = asciiKey("traceparent");
    private static final Metadata.Key<String> FORWARDED_HOST = asciiKey("flotilla-forwarded-host");
    private static final Metadata.Key<byte[]> FORWARDED_PRINCIPAL =
            Metadata.Key.of("flotilla-forwarded-principal-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** Longer values are truncated: oversized headers would break a connection that all callers share. */
    private static final int FORWARDED_CHARS_MAX = 256;

    /** The authenticated caller; set on the calls of a client listener. */
    static final Attributes.Key<CallContext> CALLER = Attributes.Key.create("flotilla-caller");

    private CallContexts() {}

    static boolean isForwarded(Metadata headers) {
        return headers.containsKey(FORWARDED_PRINCIPAL);
    }

    /** The caller of a client listener's call, without its deadline and trace. */
    static CallContext of(String principal, ServerCall<?, ?> call, Metadata headers, ClientListener listener) {
        return CallContext.ofClient(principal, ClientIdHeader.read(headers), remoteHost(call), listener);
    }

    /** Must run in the gRPC context of the call. Only the internal listener accepts a forwarded identity. */
    static CallContext of(ServerCall<?, ?> call, Metadata headers, String listener, long nowNanos) {
        CallContext client = call.getAttributes().get(CALLER);
        if (client != null) {
            return new CallContext(
                    client.principal(),
                    client.clientId(),
                    client.host(),
                    client.listener(),
                    deadlineNanos(nowNanos),
                    orEmpty(headers.get(TRACE)),
                    client.clientListener(),
                    client.source());
        }
        byte[] forwarded =
                listener.equals(BrokerRegistration.INTERNAL_LISTENER) ? headers.get(FORWARDED_PRINCIPAL) : null;
        return new CallContext(
                forwarded == null ? CallContext.ANONYMOUS : new String(forwarded, StandardCharsets.UTF_8),
                ClientIdHeader.read(headers),
                forwarded == null ? remoteHost(call) : orEmpty(headers.get(FORWARDED_HOST)),
                listener,
                deadlineNanos(nowNanos),
                orEmpty(headers.get(TRACE)));
    }

    /** The headers of a call to an internal listener on behalf of this caller. */
    public static Metadata forwardingHeaders(CallContext caller) {
        Metadata headers = new Metadata();
        headers.put(FORWARDED_PRINCIPAL, caller.principal().getBytes(StandardCharsets.UTF_8));
        headers.put(FORWARDED_HOST, headerValue(caller.host()));
        ClientIdHeader.write(headers, caller.clientId());
        headers.put(TRACE, headerValue(caller.traceId()));
        return headers;
    }

    private static String headerValue(String text) {
        return CharMatcher.inRange(' ', '~')
                .negate()
                .replaceFrom(text.substring(0, Math.min(text.length(), FORWARDED_CHARS_MAX)), '?')
                .strip();
    }

    private static String remoteHost(ServerCall<?, ?> call) {
        SocketAddress address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if (address instanceof InetSocketAddress internet && internet.getAddress() != null) {
            return internet.getAddress().getHostAddress();
        }
        return address == null ? "" : address.toString();
    }

    /** The current call's deadline on the clock that gave {@code nowNanos}; Long.MAX_VALUE if it has none. */
    private static long deadlineNanos(long nowNanos) {
        Deadline deadline = Context.current().getDeadline();
        return deadline == null ? Long.MAX_VALUE : nowNanos + deadline.timeRemaining(TimeUnit.NANOSECONDS);
    }

    private static Metadata.Key<String> asciiKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private static String orEmpty(@Nullable String value) {
        return value == null ? "" : value;
    }
}
