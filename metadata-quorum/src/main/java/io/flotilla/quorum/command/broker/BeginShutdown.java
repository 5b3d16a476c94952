package io.flotilla.quorum.command.broker;

import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.proto.internal.v1.BeginShutdownCommand;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.Optional;

/**
 * Starts a controlled shutdown. The broker's leaderships move to other ISR members, and it leaves every ISR that still
 * meets min ISR without it, so that no write waits for it. It stays in the other ISRs, which accept writes until it
 * stops.
 *
 * <p>A partition with no successor becomes leaderless. Unless unclean election is enabled, a sole ISR member moves to
 * the ELR now, so that fencing it need not change the partition again. It is re-elected after its restart.
 */
public final class BeginShutdown {
    private BeginShutdown() {}

    public static Decision decide(MetadataImage image, BeginShutdownCommand command) {
        int id = command.getBrokerId();
        Optional<FlotillaError> stale = BrokerEpochs.validate(image.brokers(), id, command.getBrokerEpoch());
        if (stale.isPresent()) {
            return Decision.reject(stale.get());
        }
        BrokerRegistration broker = image.brokers().broker(id).orElseThrow();
        if (broker.shuttingDown()) {
            return Decision.nothing();
        }
        Draft draft = new Draft(image);
        draft.add(new BrokerSet(broker.withShuttingDown(true)));
        draft.changePartitions((settings, state) -> {
            if (!state.isr().contains(id)) {
                return Optional.empty();
            }
            PartitionChange change = draft.changeOf(settings, state);
            return Optional.of(
                    keepsMinIsr(settings, state) || isSoleCleanMember(settings, state)
                            ? change.removeFromIsr(id)
                            : change);
        });
        return draft.accept();
    }

    private static boolean keepsMinIsr(TopicSettings settings, PartitionState state) {
        return state.isr().size() - 1 >= settings.minInsyncReplicas(state.replicationFactor());
    }

    /** With unclean election enabled, an empty ISR would elect an incomplete replica before this broker returns. */
    private static boolean isSoleCleanMember(TopicSettings settings, PartitionState state) {
        return state.isr().size() == 1 && !settings.uncleanLeaderElection();
    }
}
