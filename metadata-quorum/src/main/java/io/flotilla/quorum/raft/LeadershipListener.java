package io.flotilla.quorum.raft;

/** Starts and stops leader-only soft state. Called serially and in order, on the runtime's pool. */
public interface LeadershipListener {

    /** This node is the leader and has applied all entries of earlier terms. */
    void leaderReady(long term);

    /** This node is no longer the leader. Called only after {@code leaderReady}. */
    void notLeader();
}
