package io.flotilla.broker.request.security;

/** Checks bearer tokens. Thread-safe; may block. */
public interface TokenVerifier {
    /** A valid token's user and expiry time. */
    record Claims(String subject, long expiresAtMs) {}

    /** Throws a FlotillaException whose message does not quote the token. */
    Claims verify(String token);
}
