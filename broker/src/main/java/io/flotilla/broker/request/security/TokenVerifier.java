package io.flotilla.broker.request.security;

import java.util.Map;

/** Checks bearer tokens. Thread-safe; may block. */
public interface TokenVerifier {
    /**
     * A valid token's user and expiry time.
     *
     * @param names the claims that could name a user
     */
    record Claims(String subject, long expiresAtMs, Map<String, String> names) {}

    /** Throws a FlotillaException whose message does not quote the token. */
    Claims verify(String token, String userClaim);
}
