package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.config.Voter;
import java.util.List;
import java.util.OptionalInt;

/**
 * The quorum as this node sees it now.
 *
 * @param leader the current leader's node id, where known
 * @param term the current term
 * @param commitIndex the highest index that this node knows to be committed
 * @param appliedIndex everything up to here is in this node's state; at most {@code commitIndex}
 * @param members voters and observers; only the leader knows their replication progress
 */
public record QuorumStatus(
        OptionalInt leader, long term, long commitIndex, long appliedIndex, List<MemberProgress> members) {

    public QuorumStatus {
        members = List.copyOf(members);
    }

    /** The voters, excluding any that a change in progress is about to add or has just removed. */
    public List<MemberProgress> voters() {
        return members.stream().filter(MemberProgress::votes).toList();
    }

    /** The largest lag of a voter behind this index. One that has not responded to this leader lacks the whole log. */
    public long maxVoterLag(long index) {
        return voters().stream().mapToLong(voter -> index - voter.matchIndex()).reduce(0, Math::max);
    }

    /** Non-voting nodes that replicate the log, such as a new voter that is catching up. Known only to the leader. */
    public List<MemberProgress> observers() {
        return members.stream().filter(member -> !member.votes()).toList();
    }

    /**
     * One member's replication progress.
     *
     * @param votes whether it counts for a majority
     * @param matchIndex the voter's log equals the leader's up to here; -1 where unknown (only the leader knows)
     * @param commitIndex the voter's own commit index as last heard; -1 where unknown
     * @param lastContactMs milliseconds since the leader last heard from the voter; -1 where unknown
     * @param live whether it has accepted this leader's log, and has responded recently
     */
    public record MemberProgress(
            Voter voter, boolean votes, long matchIndex, long commitIndex, long lastContactMs, boolean live) {}
}
