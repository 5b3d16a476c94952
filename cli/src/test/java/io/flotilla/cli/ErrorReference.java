package io.flotilla.cli;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Collectors;

/** Renders the error table of docs/reference/api.md. */
final class ErrorReference {
    private static final String HEADER = """

            ## Error codes

            "Retry" is the error's `retriable`. Back off exponentially, wait at least `retry_after`,
            and set an overall deadline. Unless the [outcome](#outcome) is `NOT_APPLIED`, a retried write needs
            a producer token, a producer id or a `request_id`, or it may be applied twice.
            `StreamService` finds leaders and coordinators itself.

            | Reason | Code | gRPC status | Retry | Cause and remedy |
            |---|---|---|---|---|
            """;

    private ErrorReference() {}

    static String render() {
        return Arrays.stream(ErrorCode.values())
                .sorted(Comparator.comparingInt(ErrorCode::number))
                .map(code -> "| `%s` | %s | `%s` | %s | %s |\n"
                        .formatted(
                                code,
                                code.number(),
                                StatusErrors.toStatus(FlotillaError.notApplied(code, code.name()))
                                        .getStatus()
                                        .getCode(),
                                Errors.isRetriable(code) ? "Yes" : "No",
                                remedy(code)))
                .collect(Collectors.joining("", HEADER, ""));
    }

    private static String remedy(ErrorCode code) {
        return switch (code) {
            case UNKNOWN_SERVER_ERROR -> "An unexpected failure. If it persists, see the broker's log";
            case OFFSET_OUT_OF_RANGE -> "The offset was deleted or is beyond the log end. Choose another";
            case CORRUPT_MESSAGE -> "A batch is malformed or fails its checksum. Writing: correct it. Reading: skip it";
            case INVALID_RECORD, INVALID_TIMESTAMP, UNSUPPORTED_COMPRESSION_TYPE ->
                "See [record validation](records.md#what-is-refused)";
            case UNKNOWN_TOPIC_OR_PARTITION -> "Create it. With `LogService`, retry briefly if it was just created";
            case UNKNOWN_TOPIC_ID -> "Refresh metadata. Stop if the topic was deleted or has a new id";
            case LEADER_NOT_AVAILABLE -> "Refresh metadata until the partition has a leader";
            case NOT_LEADER_OR_FOLLOWER -> "Resend to the broker in `leader`; without one, refresh metadata";
            case FENCED_LEADER_EPOCH -> "Refresh metadata and resend with the new `leader_epoch`";
            case UNKNOWN_LEADER_EPOCH -> "The broker's metadata is older than the client's";
            case OFFSET_NOT_AVAILABLE -> "The leader has not confirmed its high watermark yet";
            case REQUEST_TIMED_OUT -> "Check the outcome: a write may still complete";
            case MESSAGE_TOO_LARGE ->
                "Writing: send less or raise `max.message.bytes`. Reading: raise `max_message_bytes`";
            case NOT_ENOUGH_REPLICAS -> "Fewer than `min.insync.replicas` replicas are in sync";
            case KAFKA_STORAGE_ERROR -> "A disk is full or failed, or a log is corrupt. Refresh metadata";
            case OUT_OF_ORDER_SEQUENCE_NUMBER, UNKNOWN_PRODUCER_ID ->
                "See [tokens](../develop/grpc.md#retries-without-duplicates)"
                        + " or [idempotence](../develop/low-level-api.md#idempotence)";
            case INVALID_PRODUCER_EPOCH -> "The producer id was used with a higher epoch. Get a new id";
            case OPERATION_NOT_ATTEMPTED -> "An earlier publish failed. Resend from that request on a new stream";
            case OVERLOADED -> "A queue or table is [full](limits.md). Slow down";
            case POLICY_VIOLATION -> "A [limit](limits.md#stored-state) or a rule forbids it; the message names which";
            case NOT_CONTROLLER -> "No active controller was reached";
            case INVALID_REQUEST,
                    INVALID_TOPIC_EXCEPTION,
                    INVALID_REQUIRED_ACKS,
                    INVALID_GROUP_ID,
                    INVALID_SESSION_TIMEOUT,
                    INVALID_PARTITIONS,
                    INVALID_REPLICATION_FACTOR,
                    INVALID_REPLICA_ASSIGNMENT,
                    INVALID_CONFIG,
                    INVALID_REGULAR_EXPRESSION -> "Correct the value that the message names";
            case STALE_BROKER_EPOCH,
                    INVALID_UPDATE_VERSION,
                    DUPLICATE_BROKER_REGISTRATION,
                    INELIGIBLE_REPLICA,
                    FENCED_STATE_EPOCH -> "Between nodes only";
            default -> kvRemedy(code);
        };
    }

    private static String kvRemedy(ErrorCode code) {
        return switch (code) {
            case KEY_AUTHORIZATION_FAILED -> "No ACL allows it on the key, or the lease belongs to another principal";
            case LEASE_NOT_FOUND -> "The lease has ended, and its keys and locks with it. Grant a new one";
            case REVISION_COMPACTED -> "The store's history no longer reaches that revision. Read the current keys";
            case STORE_FULL -> "Delete keys, leases or schemas; the message names the [limit](limits.md)";
            default -> schemaRemedy(code);
        };
    }

    private static String schemaRemedy(ErrorCode code) {
        return switch (code) {
            case SUBJECT_NOT_FOUND, SCHEMA_VERSION_NOT_FOUND, SCHEMA_NOT_FOUND ->
                "It was never [registered](../develop/schemas.md), or was deleted";
            case INVALID_SCHEMA -> "The message names the mistake, or the [limit](limits.md#schemas)";
            case INCOMPATIBLE_SCHEMA -> "Change the field that the message names, or the subject's compatibility";
            case SCHEMA_CHANGE_NOT_PERMITTED ->
                "The subject is read-only, an imported id or version is taken, or a topic's keys would change";
            case SCHEMA_REFERENCED -> "First delete the schemas that reference this version";
            case SCHEMA_SOFT_DELETED -> "It is soft-deleted already. Set `permanent` to remove it";
            case SCHEMA_NOT_SOFT_DELETED -> "Delete it without `permanent` first";
            default -> transactionRemedy(code);
        };
    }

    private static String transactionRemedy(ErrorCode code) {
        return switch (code) {
            case NOT_ENOUGH_REPLICAS_AFTER_APPEND ->
                "The transaction coordinator did not confirm the batches. Send them again";
            case PRODUCER_FENCED -> "Another producer uses the transactional id, or the transaction timed out";
            case INVALID_TXN_STATE -> "The transaction wrote nothing, or has ended with the other outcome";
            case INVALID_PRODUCER_ID_MAPPING ->
                "The transactional id has expired or has another producer id. Initialize it again";
            case INVALID_TRANSACTION_TIMEOUT -> "Use a timeout from 1 ms to `transaction.max.timeout.ms`";
            case CONCURRENT_TRANSACTIONS -> "The markers of the previous transaction are not yet committed";
            case TRANSACTIONAL_ID_AUTHORIZATION_FAILED ->
                "The request has no transactional id, or no ACL allows its use";
            case UNSTABLE_OFFSET_COMMIT -> "An open transaction holds one of the offsets";
            case TRANSACTIONAL_ID_NOT_FOUND -> "The transactional id was never used, or has expired";
            case TRANSACTION_ABORTABLE -> "Abort the transaction, then begin another";
            case INVALID_RECORD_STATE -> "The receipt no longer counts. Another delivery may have the record";
            default -> groupOrAdminRemedy(code);
        };
    }

    private static String groupOrAdminRemedy(ErrorCode code) {
        return switch (code) {
            case COORDINATOR_LOAD_IN_PROGRESS -> "Resend to the same broker";
            case COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR -> "Call `FindCoordinators` and resend there";
            case UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH ->
                "Not a member, or no longer one. Drop all partitions, then `Join` with epoch 0 or `Consume` again";
            case STALE_MEMBER_EPOCH -> "Commit the partitions still owned with the latest member epoch";
            case UNRELEASED_INSTANCE_ID -> "A live member has this `instance_id`. Stop it or choose another id";
            case UNSUPPORTED_ASSIGNOR -> "Use `uniform` or `range`";
            case GROUP_MAX_SIZE_REACHED -> "The group is full. Run fewer members";
            case OFFSET_METADATA_TOO_LARGE -> "Shorten the metadata or raise `offset.metadata.max.bytes`";
            case NON_EMPTY_GROUP -> "Stop the group's members first";
            case GROUP_ID_NOT_FOUND -> "The group does not exist";
            case TOPIC_ALREADY_EXISTS -> "Use the topic or choose another name";
            case UNSUPPORTED_VERSION -> "Upgrade all nodes, then raise the feature level";
            case FEATURE_UPDATE_FAILED -> "The level is below the current one, or a node does not support it";
            case LOG_DIR_NOT_FOUND -> "Name one of the broker's `log.dirs`";
            case REASSIGNMENT_IN_PROGRESS -> "Wait for the reassignment or cancel it";
            case NO_REASSIGNMENT_IN_PROGRESS -> "There is nothing to cancel";
            case PREFERRED_LEADER_NOT_AVAILABLE -> "Wait until the first replica is in sync";
            case ELIGIBLE_LEADERS_NOT_AVAILABLE -> "Start a broker that has a replica";
            case ELECTION_NOT_NEEDED -> "The partition already has the desired leader";
            case BROKER_ID_NOT_REGISTERED -> "No broker has this id";
            case INCONSISTENT_CLUSTER_ID -> "The node belongs to another cluster";
            case DUPLICATE_VOTER -> "The node conflicts with an existing voter";
            case VOTER_NOT_FOUND -> "No voter has this id";
            case INCONSISTENT_GROUP_PROTOCOL ->
                "The group has members of another protocol. Stop them, or use another group";
            case TOPIC_DELETION_DISABLED -> "The cluster has `delete.topic.enable=false`";
            case ILLEGAL_GENERATION, REBALANCE_IN_PROGRESS, FENCED_INSTANCE_ID, GROUP_SUBSCRIBED_TO_TOPIC ->
                "Concerns only Kafka clients, and means what it does in Kafka";
            default -> securityRemedy(code);
        };
    }

    private static String securityRemedy(ErrorCode code) {
        return switch (code) {
            case TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED ->
                "Add the [ACL](../operate/security.md) that the message names";
            case SASL_AUTHENTICATION_FAILED -> "The password or token is missing, wrong or expired";
            case NETWORK_EXCEPTION -> "The login has ended, or the node cannot load the JWKS. Authenticate again";
            case THROTTLING_QUOTA_EXCEEDED -> "A [quota](../operate/security.md) is used up, or too many logins failed";
            case SSL_AUTHENTICATION_FAILED -> "A certificate was rejected, or the connection lacks TLS";
            case OFFSET_MISMATCH -> "An ack token was skipped or is already committed. Subscribe again";
            case SECURITY_DISABLED -> "The broker has no `authorizer.class.name`";
            case RESOURCE_NOT_FOUND -> "The user has no such credential";
            default -> throw new AssertionError("add the cause and remedy of " + code + " to ErrorReference");
        };
    }
}
