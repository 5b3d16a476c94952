package io.flotilla.broker.replication.isr;

import java.util.List;

/**
 * A leader's request to change the ISR.
 *
 * @param partitionEpoch the controller rejects the proposal unless this is still current
 * @param isr the proposed members, ascending by broker id
 * @param resign whether the leader hands its leadership to another member
 */
public record IsrProposal(int leaderEpoch, int partitionEpoch, List<IsrMember> isr, boolean resign) {
    public IsrProposal {
        isr = List.copyOf(isr);
    }

    public List<Integer> brokerIds() {
        return isr.stream().map(IsrMember::brokerId).toList();
    }
}
