package io.flotilla.gateway.kv;

import io.flotilla.broker.coordinator.kv.core.KvLimits;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.TxnRequest;

/** Checks the ACLs of key-value requests. Each check throws a FlotillaException. Thread-safe. */
record KvAccess(Authorizer authorizer) {
    void require(CallContext caller, AclOperation operation, String key) {
        authorizer.require(caller, operation, Resource.key(key));
    }

    /** Requires the operation on some key. The error names the given one. */
    void requireAny(CallContext caller, AclOperation operation, String shownKey) {
        if (!authorizer.allows(caller, operation, Resource.key(shownKey))
                && !authorizer.allowsAny(caller, operation, Resource.Type.KEY)) {
            require(caller, operation, shownKey.isEmpty() ? ResourcePattern.WILDCARD : shownKey);
        }
    }

    void requireReadOrWrite(CallContext caller) {
        if (!authorizer.allowsAny(caller, AclOperation.WRITE, Resource.Type.KEY)) {
            requireAny(caller, AclOperation.READ, "");
        }
    }

    void require(CallContext caller, TxnRequest request) {
        for (KeyCondition condition : request.getConditionsList()) {
            if (condition.hasHolds()) {
                require(caller, AclOperation.WRITE, condition.getHolds().getName());
            } else {
                require(caller, AclOperation.READ, condition.getKey());
            }
        }
        for (KeyOperation operation : request.getOperationsList()) {
            require(caller, AclOperation.WRITE, KvLimits.keyOf(operation));
            if (operation.hasAdd()) {
                require(caller, AclOperation.READ, KvLimits.keyOf(operation));
            }
        }
    }
}
