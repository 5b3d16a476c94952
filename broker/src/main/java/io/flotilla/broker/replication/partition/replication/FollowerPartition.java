package io.flotilla.broker.replication.partition.replication;

/** The replica fetcher's view of a follower partition. Thread-safe. */
public interface FollowerPartition {
    /** The stream to the leader was opened or reopened: the partition fetches again and ignores older responses. */
    void onStreamOpened(int leaderId);

    /**
     * Handles a response from the leader.
     *
     * @param consumed called on the loop once the response's buffer and flow-control credit may be released
     */
    void onResponse(int leaderId, ReceivedResponse response, Runnable consumed);
}
