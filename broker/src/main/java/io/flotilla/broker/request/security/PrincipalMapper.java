package io.flotilla.broker.request.security;

import java.util.Optional;

/** Derives a user name from a certificate's subject or a Kerberos principal. Thread-safe; never blocks. */
public interface PrincipalMapper {
    /** Empty if no rule applies. */
    Optional<String> user(String name);
}
