package io.flotilla.server.backup.topic;

import io.flotilla.model.record.BatchView;

/** The batches of a partition that {@link RecordCopy} restores. One thread at a time; methods block. */
interface PartitionSource {
    /** Receives batches in the order of their offsets. */
    interface Visitor {
        /**
         * @param committed whether it has records, and those are visible with read_committed
         * @return false to stop
         */
        boolean visit(BatchView batch, boolean committed);

        /** Waits until the new topic has committed the visited batches. Returns false to stop. */
        default boolean commit() {
            throw new UnsupportedOperationException();
        }
    }

    int number();

    /** May lie inside the first batch. */
    long start();

    long end();

    long sizeBytes();

    /** Visits the batches that end after both the offset and the start. Returns false if the visitor has stopped it. */
    boolean forEach(long offset, Visitor visitor);

    /** Frees what only reading needs. Called once the new topic has committed the whole partition. */
    void release();
}
