package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.broker.replication.isr.ProposalOutcome;
import io.flotilla.model.id.PartitionId;
import java.util.function.Consumer;

/** Sends a leader's ISR changes to the controller. Called on the loop; must not block. */
public interface IsrProposer {
    /** Sends the proposal without retrying. The outcome is delivered exactly once, on any thread. */
    void propose(PartitionId partition, IsrProposal proposal, Consumer<ProposalOutcome> outcome);
}
