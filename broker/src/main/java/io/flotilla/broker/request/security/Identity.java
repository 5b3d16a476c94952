package io.flotilla.broker.request.security;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.call.PrincipalSource;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * An authenticated client.
 *
 * @param principal as in {@link CallContext}
 * @param valid false once its certificate or token has expired, or its password or its principal has changed
 * @param expiresAtMs the wall-clock time at which its token expires; {@link #NEVER} for other credentials
 * @param source as in {@link CallContext}
 */
public record Identity(String principal, BooleanSupplier valid, long expiresAtMs, Optional<PrincipalSource> source) {
    public static final long NEVER = Long.MAX_VALUE;

    public static final Identity ANONYMOUS = new Identity(CallContext.ANONYMOUS, () -> true);

    /** Sent with a retriable code, since the client may have newer credentials. */
    public static final String EXPIRED =
            "the credentials of this session have expired or were revoked; authenticate again";

    /** How often an open stream checks {@link #isValid}. */
    public static final long CHECK_INTERVAL_MS = 1_000;

    public Identity(String principal, BooleanSupplier valid) {
        this(principal, valid, NEVER, Optional.empty());
    }

    public boolean isValid() {
        return valid.getAsBoolean();
    }
}
