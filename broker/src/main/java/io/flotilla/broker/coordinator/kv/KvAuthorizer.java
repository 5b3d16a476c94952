package io.flotilla.broker.coordinator.kv;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.Optional;

/** The ACL decisions that the key-value store makes itself, because they depend on the stored keys. Thread-safe. */
public interface KvAuthorizer {
    /** Whether no ACL applies to the principal. */
    boolean isUnrestricted(String principal);

    /** Throws a retriable error while this principal's requests cannot be decided. */
    void requireReady(String principal);

    /** For filtering a listing; audits nothing. */
    boolean allows(CallContext caller, AclOperation operation, Resource resource);

    /** Whether the operation is allowed on some resource of the type; audits nothing. */
    boolean allowsAny(CallContext caller, AclOperation operation, Resource.Type type);

    /** Returns the error if the operation is not allowed, and audits the denial. */
    Optional<FlotillaError> check(CallContext caller, AclOperation operation, Resource resource);
}
