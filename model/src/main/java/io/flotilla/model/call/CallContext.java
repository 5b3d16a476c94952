package io.flotilla.model.call;

import io.flotilla.model.id.ClientListener;
import java.util.Optional;

/**
 * The caller, listener and deadline of a request.
 *
 * @param principal the authenticated caller, "anonymous" without authentication
 * @param clientId chosen by the client; may be empty
 * @param host the caller's IP address; empty if unknown
 * @param listener name of the listener that received the request
 * @param deadlineNanos on the clock of {@link io.flotilla.model.time.Clock#nanos()}; Long.MAX_VALUE for none
 * @param traceId the caller's trace id; may be empty
 * @param clientListener selects the broker addresses in responses
 * @param source what the principal was derived from; empty for a password, and on the internal listener
 */
public record CallContext(
        String principal,
        String clientId,
        String host,
        String listener,
        long deadlineNanos,
        String traceId,
        ClientListener clientListener,
        Optional<PrincipalSource> source) {
    /** Principal of a caller that did not authenticate. */
    public static final String ANONYMOUS = "anonymous";

    /** Principal of the broker itself. No client can have it, since theirs start with "User:". */
    public static final String INTERNAL = "flotilla";

    /** The listener of the HTTP API. */
    public static final String HTTP_LISTENER = "HTTP";

    /** A caller whose principal depends on no setting. */
    public CallContext(
            String principal,
            String clientId,
            String host,
            String listener,
            long deadlineNanos,
            String traceId,
            ClientListener clientListener) {
        this(principal, clientId, host, listener, deadlineNanos, traceId, clientListener, Optional.empty());
    }

    /** A caller that gets the addresses of the brokers' default client listeners. */
    public CallContext(
            String principal, String clientId, String host, String listener, long deadlineNanos, String traceId) {
        this(principal, clientId, host, listener, deadlineNanos, traceId, ClientListener.DEFAULT);
    }

    /** A caller on a client listener, without a deadline or trace. */
    public static CallContext ofClient(String principal, String clientId, String host, ClientListener listener) {
        return new CallContext(principal, clientId, host, listener.name(), Long.MAX_VALUE, "", listener);
    }

    /** The context of work that the process starts by itself. */
    public static CallContext internal(String origin) {
        return new CallContext(INTERNAL, origin, "", "none", Long.MAX_VALUE, "");
    }

    /** Whether the caller has stopped waiting. */
    public boolean expired(long nowNanos) {
        return deadlineNanos != Long.MAX_VALUE && nowNanos - deadlineNanos >= 0;
    }

    /** This context with the earlier of its own deadline and the given one. */
    public CallContext until(long otherDeadlineNanos) {
        return deadlineNanos != Long.MAX_VALUE && deadlineNanos - otherDeadlineNanos < 0
                ? this
                : new CallContext(
                        principal, clientId, host, listener, otherDeadlineNanos, traceId, clientListener, source);
    }

    public CallContext withSource(Optional<PrincipalSource> other) {
        return new CallContext(principal, clientId, host, listener, deadlineNanos, traceId, clientListener, other);
    }
}
