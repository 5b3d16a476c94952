package io.flotilla.bench.drive;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Numbers the transactions of several producers, and checks that a reader gets every committed one exactly once and in
 * order from every partition. Each producer's methods are called by one thread at a time; reading starts after all
 * writing.
 */
final class TransactionLedger {
    static final int VALUE_BYTES = 100;
    private static final long ABORTED = -1;

    private final int partitions;
    private final long[] committed;
    /** The number of transactions read, by producer and partition. */
    private final long[][] read;

    TransactionLedger(int producers, int partitions) {
        this.partitions = partitions;
        this.committed = new long[producers];
        this.read = new long[producers][partitions];
    }

    /** The values of the producer's next transaction, by partition. */
    List<byte[]> next(int producer, boolean commit) {
        long number = commit ? committed[producer]++ : ABORTED;
        List<byte[]> values = new ArrayList<>(partitions);
        for (int partition = 0; partition < partitions; partition++) {
            values.add(ByteBuffer.allocate(VALUE_BYTES)
                    .putInt(producer)
                    .putInt(partition)
                    .putLong(number)
                    .array());
        }
        return values;
    }

    long committed() {
        return Arrays.stream(committed).sum();
    }

    /** @throws IllegalStateException if the value was aborted, is a duplicate or follows a gap */
    void onRead(byte[] value) {
        if (value.length != VALUE_BYTES) {
            return; // the record written by first-ack
        }
        ByteBuffer fields = ByteBuffer.wrap(value);
        int producer = fields.getInt();
        int partition = fields.getInt();
        long number = fields.getLong();
        long expected = read[producer][partition]++;
        if (number != expected) {
            throw new IllegalStateException("partition %d returned %s of producer %d instead of transaction %d"
                    .formatted(
                            partition,
                            number == ABORTED ? "an aborted record" : "transaction " + number,
                            producer,
                            expected));
        }
    }

    boolean isFullyRead() {
        return Arrays.stream(read).flatMapToLong(Arrays::stream).sum() == committed() * partitions;
    }
}
