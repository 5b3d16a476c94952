package io.flotilla.quorum.command.broker;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.LostReplica;
import io.flotilla.proto.internal.v1.ReportLostReplicasCommand;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.Optional;

/**
 * Removes replicas with corrupt or missing logs from the ISR and ELR, so that an empty disk is never elected (R6, R19).
 * A reported replica outside both is still marked as lost, so that an in-flight ISR expansion cannot add it.
 */
public final class ReportLostReplicas {
    private ReportLostReplicas() {}

    public static Decision decide(MetadataImage image, ReportLostReplicasCommand command) {
        int broker = command.getBrokerId();
        Optional<FlotillaError> stale = BrokerEpochs.validate(image.brokers(), broker, command.getBrokerEpoch());
        if (stale.isPresent()) {
            return Decision.reject(stale.get());
        }
        Draft draft = new Draft(image);
        for (LostReplica lost : command.getReplicasList()) {
            TopicId id = Ids.topic(lost.getTopicId());
            draft.image()
                    .topics()
                    .withId(id)
                    .ifPresent(topic -> topic.partition(lost.getPartition())
                            .filter(state -> state.isCurrentLog(broker, lost.getLogRevision()))
                            .ifPresent(state -> lose(draft, topic, lost, state, broker)));
        }
        return draft.accept();
    }

    private static void lose(Draft draft, TopicImage topic, LostReplica lost, PartitionState state, int broker) {
        // If the log is still empty, date the loss to the registration, so that UnfenceBroker treats it as a new disk.
        long registered = draft.image().brokers().broker(broker).orElseThrow().epoch();
        long revision = lost.getStillEmpty() && lost.getLogRevision() < registered ? registered : draft.nextRevision();
        PartitionChange change = draft.changeOf(topic.settings(), state)
                .removeLostReplica(broker)
                .markLogLost(broker, revision);
        draft.apply(topic, lost.getPartition(), state.leader() == broker ? change.forceElection() : change);
    }
}
