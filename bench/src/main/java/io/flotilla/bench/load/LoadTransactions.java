package io.flotilla.bench.load;

import java.util.List;

/** A transactional producer for one topic. Used by one thread at a time. */
public interface LoadTransactions extends AutoCloseable {
    /** Commits or aborts a transaction that writes value i to partition i. An aborted one is written first. */
    void transact(List<byte[]> values, boolean commit);

    @Override
    void close();
}
