package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadQueueConsumer;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Numbers the records of a queue, and checks that each is accepted exactly once. Thread-safe. */
final class QueueLedger implements LoadQueueConsumer.Listener {
    private final BitSet accepted = new BitSet();
    private int produced;
    private int confirmed;
    private @Nullable Throwable failure;

    /** Returns a copy of the value, of at least 4 bytes, that starts with the next record's number. */
    synchronized byte[] next(byte[] value) {
        return ByteBuffer.wrap(value.clone()).putInt(produced++).array();
    }

    @Override
    public synchronized void onConfirmed(List<byte[]> values) {
        for (byte[] value : values) {
            if (value.length >= Integer.BYTES) { // otherwise the record written by first-ack
                accept(ByteBuffer.wrap(value).getInt());
            }
        }
    }

    private void accept(int number) {
        if (number < 0 || number >= produced) {
            onFailure(new IllegalStateException("record " + number + " was never produced"));
        } else if (accepted.get(number)) {
            onFailure(new IllegalStateException("record " + number + " was accepted twice"));
        } else {
            accepted.set(number);
            confirmed++;
        }
    }

    @Override
    public synchronized void onFailure(Throwable cause) {
        failure = failure == null ? cause : failure;
    }

    /**
     * The produced records that have no confirmed acknowledgement.
     *
     * @throws IllegalStateException if an acknowledgement has failed, or a record was accepted twice
     */
    synchronized int backlog() {
        if (failure != null) {
            throw new IllegalStateException("the round is invalid: " + failure, failure);
        }
        return produced - confirmed;
    }
}
