package io.flotilla.quorum.command.broker;

import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.proto.internal.v1.UnfenceBrokerCommand;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.Optional;

/** Unfences a broker and runs elections for its leaderless partitions. */
public final class UnfenceBroker {
    private UnfenceBroker() {}

    public static Decision decide(MetadataImage image, UnfenceBrokerCommand command) {
        int id = command.getBrokerId();
        Optional<FlotillaError> stale = BrokerEpochs.validate(image.brokers(), id, command.getBrokerEpoch());
        if (stale.isPresent()) {
            return Decision.reject(stale.get());
        }
        BrokerRegistration broker = image.brokers().broker(id).orElseThrow();
        if (broker.shuttingDown()) {
            return Decision.reject(
                    ErrorCode.INVALID_REQUEST, "broker " + id + " is shutting down and must register again to serve");
        }
        if (!broker.features().contains(image.featureLevel())) { // the upgrade skipped it as retired
            return Decision.reject(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "broker " + id + " does not support feature level " + image.featureLevel()
                            + "; upgrade or decommission it");
        }
        if (!broker.fenced()) {
            return Decision.nothing();
        }
        Draft draft = new Draft(image);
        draft.add(new BrokerSet(broker.withFenced(false)));
        if (image.topics().loads().leaderless() == 0) {
            return draft.accept();
        }
        draft.changePartitions((settings, state) -> {
            if (state.hasLeader() || !state.replicaIds().contains(id)) {
                return Optional.empty();
            }
            PartitionChange change = draft.changeOf(settings, state);
            return Optional.of(
                    lastResort(image, state, broker).map(change::allowLostLog).orElse(change));
        });
        return draft.accept();
    }

    /**
     * Returns the replica that an unclean election may choose when every replica's log was lost.
     *
     * <p>It depends on when the unfenced broker's log was last marked lost. Before its registration: the restart found
     * the log intact, so choose this broker. At its registration: the log is empty, so choose a replica in service,
     * which may have fetched some records, and this broker only if it is the sole replica. After its registration:
     * choose none, since a restart may find the log intact.
     */
    private static Optional<Integer> lastResort(
            MetadataImage image, PartitionState state, BrokerRegistration unfenced) {
        int id = unfenced.brokerId();
        Replica own = state.replica(id).orElseThrow();
        boolean lostSinceRegistration = own.logRevision() > unfenced.epoch() && !unfenced.directoryMissing();
        if (!own.lost() || lostSinceRegistration || !state.replicas().stream().allMatch(Replica::lost)) {
            return Optional.empty();
        }
        if (own.logRevision() < unfenced.epoch()) {
            return Optional.of(id);
        }
        return state.replicas().size() == 1
                ? Optional.of(id)
                : state.replicaIds().stream().filter(image.brokers()::eligible).findFirst();
    }
}
