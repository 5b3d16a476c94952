package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.network.RaftTraffic;
import java.util.OptionalInt;

/**
 * What this node's member of the quorum is doing, for monitoring.
 *
 * @param state in KRaft's terms: leader, candidate, follower, unattached or observer
 * @param votedFor in the current term
 * @param logEnd the index of the next entry
 * @param commits the entries that this process has submitted and applied
 * @param commitNanos the total time from their submission to their application
 */
public record RaftStats(
        String state, OptionalInt votedFor, long logEnd, long commits, long commitNanos, RaftTraffic.Totals traffic) {}
