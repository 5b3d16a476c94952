package io.flotilla.broker.replication.isr;

import io.flotilla.model.error.Invariant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A leader's single in-flight ISR change (R4). Its members count towards the high watermark until the applied metadata
 * shows a later partition epoch, or its only attempt is rejected. After an unknown outcome the leader settles it by
 * proposing the committed ISR at the same partition epoch: the first of the two to commit fences the other.
 */
final class IsrChange {
    private enum Phase {
        NONE,
        SENT,
        AWAITING_METADATA,
        TO_SETTLE
    }

    private Phase phase = Phase.NONE;
    /** The latest attempt. Outcomes of earlier attempts are ignored. */
    private @Nullable IsrProposal lastAttempt;
    /** The originally proposed ISR; settling does not change it. */
    private List<Integer> members = List.of();
    /** The partition epoch of all attempts of this change. */
    private int basePartitionEpoch;

    private int attempts;
    private long settleAtNanos;

    boolean isInFlight() {
        return phase != Phase.NONE;
    }

    /** Members that count for the high watermark besides the committed ones. */
    List<Integer> members() {
        return members;
    }

    boolean settleDue(long nowNanos) {
        return phase == Phase.TO_SETTLE && nowNanos - settleAtNanos >= 0;
    }

    IsrProposal begin(IsrProposal proposal) {
        Invariant.check(phase == Phase.NONE, "ISR change %s proposed while another is in flight", proposal);
        members = proposal.brokerIds();
        basePartitionEpoch = proposal.partitionEpoch();
        attempts = 0;
        return send(proposal);
    }

    IsrProposal settle(IsrProposal committed) {
        Invariant.check(
                committed.partitionEpoch() == basePartitionEpoch,
                "an ISR change based on partition epoch %d cannot be resolved by %s",
                basePartitionEpoch,
                committed);
        return send(committed);
    }

    /**
     * Handles the outcome of an attempt.
     *
     * @return true if the change ended without being applied
     */
    boolean onOutcome(IsrProposal proposal, ProposalOutcome outcome, long retryAtNanos) {
        if (phase != Phase.SENT || proposal != lastAttempt) {
            return false;
        }
        switch (outcome) {
            case ACCEPTED -> phase = Phase.AWAITING_METADATA;
            case UNKNOWN -> settleAt(retryAtNanos);
            case REFUSED, INELIGIBLE, NOT_SENT -> {
                if (attempts == 1) {
                    end();
                    return true;
                }
                settleAt(retryAtNanos);
            }
        }
        return false;
    }

    /** Ends the change once the applied metadata has a later partition epoch. */
    void onPartitionEpoch(int partitionEpoch) {
        if (isInFlight() && partitionEpoch > basePartitionEpoch) {
            end();
        }
    }

    private IsrProposal send(IsrProposal proposal) {
        attempts++;
        lastAttempt = proposal;
        phase = Phase.SENT;
        return proposal;
    }

    private void settleAt(long atNanos) {
        phase = Phase.TO_SETTLE;
        settleAtNanos = atNanos;
    }

    private void end() {
        phase = Phase.NONE;
        lastAttempt = null;
        members = List.of();
    }
}
