package io.flotilla.broker.membership.registration;

import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.model.id.PartitionId;

/** A leader's proposal for one partition. */
public record Proposal(PartitionId partition, IsrProposal isr) {}
