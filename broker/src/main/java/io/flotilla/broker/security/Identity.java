package io.flotilla.broker.security;

import io.flotilla.model.call.CallContext;
import java.util.function.BooleanSupplier;

/**
 * An authenticated client.
 *
 * @param principal as in {@link CallContext}
 * @param valid false once its certificate or token has expired, or its password has changed
 */
public record Identity(String principal, BooleanSupplier valid) {
    public static final Identity ANONYMOUS = new Identity(CallContext.ANONYMOUS, () -> true);

    /** Sent with a retriable code, since the client may have newer credentials. */
    public static final String EXPIRED =
            "the credentials of this session have expired or were revoked; authenticate again";

    /** How often an open stream checks {@link #isValid}. */
    public static final long CHECK_INTERVAL_MS = 1_000;

    public boolean isValid() {
        return valid.getAsBoolean();
    }
}
