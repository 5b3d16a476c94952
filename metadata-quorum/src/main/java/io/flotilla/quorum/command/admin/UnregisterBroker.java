package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.proto.v1.UnregisterBrokerResponse;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Removes a broker's registration and configs. As in Kafka, the replicas that it still has stay assigned to it. Their
 * logs count as lost, because the controller no longer knows which disks held them.
 */
final class UnregisterBroker {
    private UnregisterBroker() {}

    static Optional<FlotillaError> validate(MetadataImage image, UnregisterBrokerRequest request) {
        int id = request.getBrokerId();
        if (!request.hasBrokerId()) {
            return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "broker_id is missing"));
        } else if (image.brokers().broker(id).isEmpty()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.BROKER_ID_NOT_REGISTERED, "broker " + id + " is not registered"));
        }
        for (TopicImage topic : image.topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                if (isLastReplica(topic.partitions().get(number), id)) {
                    return Optional.of(FlotillaError.notApplied(
                            ErrorCode.POLICY_VIOLATION,
                            "broker " + id + " has the last complete replica of " + topic.name() + "-" + number
                                    + "; start the broker and drain it. If its data is lost, run an unclean election"
                                    + " or delete the topic"));
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isLastReplica(PartitionState state, int id) {
        if (state.isr().contains(id)) {
            return state.isr().size() == 1; // a member of the ELR is down, and may not return with its log
        }
        boolean needed = state.elr().contains(id)
                || state.lastKnownLeader() == id
                || state.replicaIds().equals(List.of(id));
        return needed
                && Stream.concat(state.isr().stream(), state.elr().stream()).allMatch(other -> other == id);
    }

    static Administration.Result decide(Draft draft, UnregisterBrokerRequest request) {
        int id = request.getBrokerId();
        long epoch = draft.brokers().broker(id).orElseThrow().epoch();
        draft.add(new MetadataRecord.BrokerRemoved(id));
        draft.changePartitions((settings, state) -> state.replica(id)
                .map(replica ->
                        draft.changeOf(settings, state).removeLostReplica(id).markLogLost(id, draft.nextRevision())));
        draft.image()
                .brokerConfigs()
                .of(id)
                .keySet()
                .forEach(key -> draft.add(new MetadataRecord.BrokerConfigSet(id, key, Optional.empty())));
        StoreSettings.unregister(draft, id);
        BrokerMark.JOINED.clear(draft, id);
        BrokerMark.HEAP.clear(draft, id);
        BrokerMark.DRAINING.clear(draft, id);
        BrokerMark.UNREGISTERED.set(draft, id, epoch);
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setUnregisterBroker(
                                UnregisterBrokerResponse.newBuilder().setRevision(draft.revision())),
                1);
    }
}
