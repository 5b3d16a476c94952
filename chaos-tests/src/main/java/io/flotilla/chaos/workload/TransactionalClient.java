package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.client.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The producers of one transactional id and the group member that feeds them, in either Java client. Methods throw the
 * client's own unchecked exceptions. Used and closed by one thread.
 */
interface TransactionalClient extends AutoCloseable {
    /** A producer, with the methods of Kafka's. */
    interface Session extends AutoCloseable {
        void initTransactions();

        void beginTransaction();

        /** Returns the record's offset. */
        CompletableFuture<Long> send(TopicPartition partition, long value);

        /** Commits as the member that made the last poll. */
        void sendOffsetsToTransaction(Map<TopicPartition, Long> offsets);

        void commitTransaction();

        void abortTransaction();

        /** Leaves an open transaction open, as a crash would. */
        @Override
        void close();
    }

    /** Creates a producer, which is not initialized. */
    Session newSession();

    /** Reads committed records as a member of the group. The first call subscribes to the load's topic. */
    List<Mop.Read> poll();

    /**
     * Seeks to the committed offset in each assigned partition. It must not ask for the other partitions: their owner
     * has pending offsets nearly all the time.
     */
    void rewind();

    /** The group's committed offsets, 0 where there is none. Waits while offsets are pending. */
    Map<TopicPartition, Long> committed();

    @Override
    void close();
}
