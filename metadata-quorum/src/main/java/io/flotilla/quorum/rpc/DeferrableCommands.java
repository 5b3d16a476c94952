package io.flotilla.quorum.rpc;

import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.v1.ConfigChange;

/** Classifies commands by whether they can be rejected while the metadata disk is low on space. */
final class DeferrableCommands {
    private DeferrableCommands() {}

    /**
     * Whether the command only grows the metadata. Registration, fencing, elections, ISR changes and producer ids are
     * needed for availability, so they cannot wait. There is no default case, so a new command must be classified.
     */
    static boolean canWait(Command command) {
        return switch (command.getCommandCase()) {
            case ADMINISTER -> canWait(command.getAdminister());
            case CREATE_TOPICS, ALTER_TOPIC_CONFIGS, MOVE_REPLICAS -> true;
            case BOOTSTRAP,
                    REGISTER_BROKER,
                    FENCE_BROKERS,
                    UNFENCE_BROKER,
                    BEGIN_SHUTDOWN,
                    ALTER_PARTITION,
                    DELETE_TOPICS,
                    ALLOCATE_PRODUCER_IDS,
                    REPORT_LOST_REPLICAS,
                    NOOP,
                    COMPARE_IMAGES,
                    SET_STATIC_CONFIGS,
                    BALANCE_LEADERS,
                    REPLACE_LEADERS,
                    COMMAND_NOT_SET -> false;
        };
    }

    /**
     * A new reassignment or config can wait. Cancelling a reassignment or deleting a config, such as a throttle,
     * cannot: operators need those when disks fill up.
     */
    private static boolean canWait(AdministrativeOperation operation) {
        return switch (operation.getOperationCase()) {
            case CREATE_PARTITIONS, GROW_OFFSETS_TOPIC, REBALANCE -> true;
            case ALTER_PARTITION_REASSIGNMENTS ->
                operation.getAlterPartitionReassignments().getReassignmentsList().stream()
                        .anyMatch(move -> move.getTargetCount() > 0);
            case ALTER_CONFIGS ->
                operation.getAlterConfigs().getAlterationsList().stream()
                        .flatMap(alteration -> alteration.getChangesList().stream())
                        .anyMatch(ConfigChange::hasValue);
            // Even additions may revoke access, as a DENY ACL or a new password does, so security changes cannot wait.
            case ALTER_SECURITY, ELECT_LEADERS, UPDATE_FEATURES, UNREGISTER_BROKER, OPERATION_NOT_SET -> false;
        };
    }
}
