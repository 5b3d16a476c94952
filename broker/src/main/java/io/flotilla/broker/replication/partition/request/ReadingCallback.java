package io.flotilla.broker.replication.partition.request;

/** The callback of a fetch whose caller reads the disk itself, so that it can limit the bytes of many partitions. */
public interface ReadingCallback extends ResultCallback<FetchResult> {
    /**
     * Replaces the result: records are available. {@link CommittedLog#isRemote} and {@link CommittedLog#isCached} say
     * how to read them.
     */
    void onReadable(CommittedLog log, FetchParams params);
}
