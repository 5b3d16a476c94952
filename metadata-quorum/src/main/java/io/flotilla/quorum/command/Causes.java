package io.flotilla.quorum.command;

import io.flotilla.proto.internal.v1.AdministrativeOperation.OperationCase;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import java.util.stream.Collectors;

/** Describes a command for operators, as the cause shown in the history of each partition that it changed. */
final class Causes {
    private static final String LEADER_BALANCING = "the active controller ran a preferred leader election";

    private Causes() {}

    static String of(Command command) {
        return switch (command.getCommandCase()) {
            case REGISTER_BROKER ->
                "broker " + command.getRegisterBroker().getBrokerId() + " started"
                        + (command.getRegisterBroker().getCleanStart() ? " after a clean shutdown" : "");
            case FENCE_BROKERS ->
                command.getFenceBrokers().getBrokersList().stream()
                        .map(Causes::fenced)
                        .collect(Collectors.joining(", "));
            case UNFENCE_BROKER -> "broker " + command.getUnfenceBroker().getBrokerId() + " was unfenced";
            case BEGIN_SHUTDOWN ->
                "broker " + command.getBeginShutdown().getBrokerId() + " began a controlled shutdown";
            case ALTER_PARTITION ->
                "its leader, broker " + command.getAlterPartition().getBrokerId() + ", proposed it";
            case CREATE_TOPICS -> principal(command) + " created the topic";
            case REPORT_LOST_REPLICAS ->
                "broker " + command.getReportLostReplicas().getBrokerId() + " reported its log corrupt or missing";
            case ALTER_TOPIC_CONFIGS -> principal(command) + " changed the topic's configs";
            case SET_STATIC_CONFIGS -> "the active controller applied the defaults of its server.properties";
            case REGISTER_CONTROLLER -> "the controllers agreed on a new value in their server.properties";
            case ADMINISTER ->
                command.getTerm() != 0 && command.getAdminister().hasElectLeaders()
                        ? LEADER_BALANCING
                        : principal(command) + " "
                                + describe(command.getAdminister().getOperationCase());
            case BALANCE_LEADERS -> LEADER_BALANCING;
            case MOVE_REPLICAS ->
                "the active controller moved it: " + command.getMoveReplicas().getReason();
            case REPLACE_LEADERS -> command.getReplaceLeaders().getReason();
            default -> "a command of type " + command.getCommandCase();
        };
    }

    private static String fenced(BrokerToFence broker) {
        return "broker " + broker.getBrokerId() + " was fenced"
                + (broker.getReason().isEmpty() ? "" : ": " + broker.getReason());
    }

    private static String principal(Command command) {
        String principal = command.getContext().getPrincipal();
        return principal.isEmpty() ? "a client" : "'" + principal + "'";
    }

    private static String describe(OperationCase operation) {
        return switch (operation) {
            case ELECT_LEADERS -> "requested a leader election";
            case ALTER_CONFIGS -> "changed configs";
            case CREATE_PARTITIONS -> "added partitions to the topic";
            case ALTER_PARTITION_REASSIGNMENTS -> "requested a reassignment";
            case UPDATE_FEATURES -> "changed the feature level";
            case ALTER_SECURITY -> "changed ACLs, users or quotas";
            case GROW_OFFSETS_TOPIC -> "raised an internal topic to the default replication factor";
            case REBALANCE -> "requested a rebalance";
            case UNREGISTER_BROKER -> "unregistered one of its brokers";
            case MIRROR -> "updated, promoted or deleted its mirror";
            case TOPIC_RESTORE -> "began or completed its restore";
            case REMOTE_STORAGE -> "changed the generations in remote storage";
            case OPERATION_NOT_SET -> "requested an unknown operation";
        };
    }
}
