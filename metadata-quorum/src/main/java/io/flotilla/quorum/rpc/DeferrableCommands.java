package io.flotilla.quorum.rpc;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import java.util.Set;

/** Classifies commands by whether they can be rejected while the metadata disk is low on space. */
final class DeferrableCommands {
    /** The configs with which an operator frees space, or moves replicas to a broker that has some. */
    private static final Set<String> REMEDIES = Set.of(
            TopicConfigKey.RETENTION_MS.key(),
            TopicConfigKey.RETENTION_BYTES.key(),
            TopicConfigKey.LOCAL_RETENTION_MS.key(),
            TopicConfigKey.LOCAL_RETENTION_BYTES.key(),
            TopicConfigKey.REMOTE_STORAGE_ENABLE.key(),
            TopicConfigKey.REMOTE_LOG_COPY_DISABLE.key(),
            TopicConfigKey.CLEANUP_POLICY.key(),
            TopicConfigKey.SEGMENT_MS.key(),
            TopicConfigKey.SEGMENT_BYTES.key(),
            TopicConfigKey.FILE_DELETE_DELAY_MS.key(),
            BrokerConfigKey.LOG_SEGMENT_BYTES.key(),
            BrokerConfigKey.LOG_ROLL_MS.key(),
            BrokerConfigKey.LOG_RETENTION_MS.key(),
            BrokerConfigKey.LOG_RETENTION_BYTES.key(),
            BrokerConfigKey.LOG_LOCAL_RETENTION_MS.key(),
            BrokerConfigKey.LOG_LOCAL_RETENTION_BYTES.key(),
            BrokerConfigKey.LOG_SEGMENT_DELETE_DELAY_MS.key(),
            BrokerConfigKey.LOG_TRASH_RETENTION_MS.key(),
            TopicConfigKey.TRASH_RETENTION_MS.key(),
            BrokerConfigKey.LOG_CLEANUP_POLICY.key(),
            BrokerConfigKey.SAVED_THROTTLED_RATE.key(),
            BrokerConfigKey.CORDONED_LOG_DIRS.key(),
            BrokerConfigKey.FOLLOWER_REPLICATION_THROTTLED_RATE.key(),
            BrokerConfigKey.LEADER_REPLICATION_THROTTLED_RATE.key(),
            BrokerConfigKey.REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND.key());

    private DeferrableCommands() {}

    /**
     * Whether the command only grows the metadata. Registration, fencing, elections, ISR changes and producer ids are
     * needed for availability, so they cannot wait. There is no default case, so a new command must be classified.
     */
    static boolean canWait(Command command) {
        return switch (command.getCommandCase()) {
            case ADMINISTER -> canWait(command.getAdminister());
            case CREATE_TOPICS ->
                !command.getCreateTopics().getTopicsList().stream()
                        .allMatch(topic -> InternalTopic.named(topic.getName()).isPresent());
            case ALTER_TOPIC_CONFIGS, MOVE_REPLICAS -> true;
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
                    REGISTER_CONTROLLER,
                    UNREGISTER_CONTROLLERS,
                    BALANCE_LEADERS,
                    REPLACE_LEADERS,
                    COMMAND_NOT_SET -> false;
        };
    }

    /** Operators need reassignments, the {@link #REMEDIES} and the deletion of configs when disks fill up. */
    private static boolean canWait(AdministrativeOperation operation) {
        return switch (operation.getOperationCase()) {
            case CREATE_PARTITIONS, GROW_OFFSETS_TOPIC, REBALANCE, REMOTE_STORAGE -> true;
            case ALTER_PARTITION_REASSIGNMENTS -> false;
            case TOPIC_RESTORE -> operation.getTopicRestore().hasCreate();
            case MIRROR ->
                operation.getMirror().hasCreate() || operation.getMirror().hasSync();
            case ALTER_CONFIGS ->
                operation.getAlterConfigs().getAlterationsList().stream()
                        .flatMap(alteration -> alteration.getChangesList().stream())
                        .anyMatch(change -> change.hasValue() && !REMEDIES.contains(change.getKey()));
            // Even additions may revoke access, as a DENY ACL or a new password does, so security changes cannot wait.
            case ALTER_SECURITY, ELECT_LEADERS, UPDATE_FEATURES, UNREGISTER_BROKER, OPERATION_NOT_SET -> false;
        };
    }
}
