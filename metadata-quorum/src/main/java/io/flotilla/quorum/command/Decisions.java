package io.flotilla.quorum.command;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.Command.CommandCase;
import io.flotilla.quorum.command.admin.Administration;
import io.flotilla.quorum.command.admin.AlterTopicConfigs;
import io.flotilla.quorum.command.admin.BalanceLeaders;
import io.flotilla.quorum.command.admin.BrokerConfigs;
import io.flotilla.quorum.command.admin.CreateTopics;
import io.flotilla.quorum.command.admin.DeleteTopics;
import io.flotilla.quorum.command.admin.MoveReplicas;
import io.flotilla.quorum.command.admin.StoreSettings;
import io.flotilla.quorum.command.broker.AllocateProducerIds;
import io.flotilla.quorum.command.broker.AlterPartition;
import io.flotilla.quorum.command.broker.BeginShutdown;
import io.flotilla.quorum.command.broker.FenceBrokers;
import io.flotilla.quorum.command.broker.RegisterBroker;
import io.flotilla.quorum.command.broker.ReplaceLeaders;
import io.flotilla.quorum.command.broker.ReportLostReplicas;
import io.flotilla.quorum.command.broker.UnfenceBroker;
import io.flotilla.quorum.command.decision.Decision;

/** Dispatches each command to the class that decides it. */
public final class Decisions {
    private Decisions() {}

    /**
     * Decides a command against an image. The same image, command and term give the same decision on every node and on
     * every replay.
     *
     * @param term the term of the log entry that carries the command
     */
    public static Decision decide(MetadataImage image, Command command, long term) {
        if (command.getTerm() != 0 && command.getTerm() != term) {
            return Decision.reject(
                    ErrorCode.NOT_CONTROLLER,
                    "the controller of term " + command.getTerm() + " issued this command, but the current term is "
                            + term);
        }
        CommandCase kind = command.getCommandCase();
        if (!image.bootstrapped() && kind != CommandCase.BOOTSTRAP && kind != CommandCase.NOOP) {
            return Decision.reject(
                    ErrorCode.NOT_CONTROLLER, "the first active controller has not bootstrapped the cluster yet");
        }
        try {
            return decide(image, command);
        } catch (IllegalArgumentException e) {
            return Decision.reject(ErrorCode.INVALID_REQUEST, "the command is malformed: " + e.getMessage());
        }
    }

    private static Decision decide(MetadataImage image, Command command) {
        return switch (command.getCommandCase()) {
            case BOOTSTRAP -> Bootstrap.decide(image, command.getBootstrap());
            case REGISTER_BROKER -> RegisterBroker.decide(image, command.getRegisterBroker());
            case FENCE_BROKERS -> FenceBrokers.decide(image, command.getFenceBrokers());
            case UNFENCE_BROKER -> UnfenceBroker.decide(image, command.getUnfenceBroker());
            case BEGIN_SHUTDOWN -> BeginShutdown.decide(image, command.getBeginShutdown());
            case ALTER_PARTITION -> AlterPartition.decide(image, command.getAlterPartition());
            case CREATE_TOPICS -> CreateTopics.decide(image, command.getCreateTopics(), command.getSeed());
            case DELETE_TOPICS -> DeleteTopics.decide(image, command.getDeleteTopics());
            case ALLOCATE_PRODUCER_IDS -> AllocateProducerIds.decide(image, command.getAllocateProducerIds());
            case REPORT_LOST_REPLICAS -> ReportLostReplicas.decide(image, command.getReportLostReplicas());
            case ALTER_TOPIC_CONFIGS -> AlterTopicConfigs.decide(image, command.getAlterTopicConfigs());
            case SET_STATIC_CONFIGS -> BrokerConfigs.setStatic(image, command.getSetStaticConfigs());
            case REGISTER_CONTROLLER -> StoreSettings.registerController(image, command.getRegisterController());
            case UNREGISTER_CONTROLLERS ->
                StoreSettings.unregisterControllers(image, command.getUnregisterControllers());
            case ADMINISTER -> Administration.decide(image, command);
            case BALANCE_LEADERS -> BalanceLeaders.decide(image, command.getBalanceLeaders());
            case MOVE_REPLICAS -> MoveReplicas.decide(image, command.getMoveReplicas());
            case REPLACE_LEADERS -> ReplaceLeaders.decide(image, command.getReplaceLeaders());
            case NOOP, COMPARE_IMAGES -> Decision.nothing();
            case COMMAND_NOT_SET ->
                Decision.reject(ErrorCode.INVALID_REQUEST, "this version does not support the command type");
        };
    }
}
