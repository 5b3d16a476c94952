package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.RebalanceRequest;
import io.flotilla.proto.v1.RebalanceResponse;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Records a request for a rebalance, which the {@link AutoBalancer} of the active controller then runs. */
final class RequestRebalance {
    private RequestRebalance() {}

    static Optional<FlotillaError> validate(MetadataImage image, RebalanceRequest request) {
        RequestBounds.check(request.getDrainBrokerIdsCount());
        Set<Integer> drained = new TreeSet<>(request.getDrainBrokerIdsList());
        for (int id : drained) {
            if (image.brokers().broker(id).isEmpty()) {
                return refused(ErrorCode.BROKER_ID_NOT_REGISTERED, "broker " + id + " is not registered");
            }
        }
        Set<Integer> targets = new TreeSet<>();
        for (BrokerRegistration broker : image.uncordoned()) {
            if (!drained.contains(broker.brokerId()) && targets.add(broker.brokerId()) && !broker.eligible()) {
                return refused(
                        ErrorCode.POLICY_VIOLATION,
                        "broker " + broker.brokerId() + " is not in service; start, cordon or drain it");
            }
        }
        for (TopicImage topic : image.topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                List<Integer> replicas = topic.partitions().get(number).targetReplicas();
                long missing = replicas.stream()
                                .filter(id -> drained.contains(id) || targets.contains(id))
                                .count()
                        - targets.size();
                if (missing > 0) {
                    return refused(
                            ErrorCode.INVALID_REPLICATION_FACTOR,
                            "partition " + topic.name() + "-" + number + " has " + replicas.size()
                                    + " replicas, but only the brokers " + targets + " can get replicas; add or"
                                    + " uncordon " + missing + " more, or lower the replication factor");
                }
            }
        }
        return Optional.empty();
    }

    static Administration.Result decide(Draft draft, RebalanceRequest request) {
        for (int id : new TreeSet<>(request.getDrainBrokerIdsList())) {
            draft.add(new MetadataRecord.BrokerConfigSet(
                    id, BrokerConfigKey.CORDONED_LOG_DIRS.key(), Optional.of(BrokerConfigKey.ALL_DIRECTORIES)));
            BrokerMark.DRAINING.set(draft, id, draft.nextRevision());
        }
        BrokerMark.REQUESTED.set(draft, BrokerConfigsImage.ALL, draft.nextRevision());
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setRebalance(RebalanceResponse.newBuilder().setRevision(draft.revision())),
                1);
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
