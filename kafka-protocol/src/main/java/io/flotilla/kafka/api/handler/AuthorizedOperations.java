package io.flotilla.kafka.api.handler;

import static io.flotilla.model.security.AclOperation.ALTER;
import static io.flotilla.model.security.AclOperation.ALTER_CONFIGS;
import static io.flotilla.model.security.AclOperation.CREATE;
import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.DESCRIBE_CONFIGS;
import static io.flotilla.model.security.AclOperation.READ;
import static io.flotilla.model.security.AclOperation.WRITE;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.stream.Stream;

/** The bit fields of KIP-430: what the caller may do with a resource. */
public final class AuthorizedOperations {
    /** The field's value if the client did not ask. */
    public static final int OMITTED = Integer.MIN_VALUE;

    private AuthorizedOperations() {}

    public static int of(Resource resource, KafkaContext context, CallContext caller) {
        Stream<AclOperation> specific = switch (resource.type()) {
            case TOPIC -> Stream.of(CREATE, ALTER, READ, WRITE, DELETE);
            case CLUSTER -> Stream.of(CREATE, ALTER, AclOperation.CLUSTER_ACTION, AclOperation.IDEMPOTENT_WRITE);
            case GROUP -> Stream.of(READ, DELETE);
            case TRANSACTIONAL_ID -> Stream.of(WRITE);
            case DELEGATION_TOKEN, USER, KEY -> Stream.empty();
        };
        return Stream.concat(Stream.of(DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS), specific)
                .filter(operation -> context.authorizer().allows(caller, operation, resource))
                .mapToInt(operation -> 1
                        << org.apache.kafka.common.acl.AclOperation.valueOf(operation.name())
                                .code())
                .sum();
    }
}
