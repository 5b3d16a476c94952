package io.flotilla.kafka.api;

import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/** The bit fields of KIP-430. There are no ACLs, so every operation on a resource is allowed. */
final class AuthorizedOperations {
    static final int TOPIC =
            of(AclOperation.CREATE, AclOperation.ALTER, AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE);
    static final int CLUSTER =
            of(AclOperation.CREATE, AclOperation.ALTER, AclOperation.CLUSTER_ACTION, AclOperation.IDEMPOTENT_WRITE);
    static final int GROUP = of(AclOperation.READ, AclOperation.DELETE);

    /** The field's value if the client did not ask. */
    static final int OMITTED = Integer.MIN_VALUE;

    private AuthorizedOperations() {}

    private static int of(AclOperation... specific) {
        Stream<AclOperation> common =
                Stream.of(AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS);
        return Stream.concat(common, Stream.of(specific))
                .mapToInt(operation -> 1 << operation.code())
                .sum();
    }
}
