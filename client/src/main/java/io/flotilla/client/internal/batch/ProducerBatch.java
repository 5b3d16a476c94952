package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.retry.AttemptErrors;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A batch of one partition's records: filled, encoded, then sent until it completes. Owned by the loop. */
final class ProducerBatch {
    /** Its index among the batches of its partition. It rises when an earlier batch is split. */
    long ordinal;

    /** The size of its partition's records up to its own first one. */
    final long position;

    /** When its first record was enqueued. */
    final long createdNanos;

    /** The initial buffer, from {@link BatchBuffers}. */
    final byte[] array;

    private final Codec codec;
    private final RecordBatchBuilder builder;
    private final List<PendingRecord> records = new ArrayList<>();
    private int reservedBytes;
    private boolean full;
    private boolean oversized;
    private boolean kafkaEncodingAllowed;
    private @Nullable ByteBuffer entry;
    private @Nullable Identity identity;

    private int attempts;
    private int splits;
    private long sentNanos;
    private boolean inFlight;

    private final AttemptErrors errors = new AttemptErrors();
    /** Whether an attempt under its current producer id had an unknown outcome. */
    private boolean inDoubt;

    ProducerBatch(long ordinal, long position, PendingRecord first, Codec codec, byte[] array) {
        this.ordinal = ordinal;
        this.position = position;
        this.createdNanos = first.enqueuedNanos();
        this.array = array;
        this.codec = codec;
        this.builder = new RecordBatchBuilder(codec, array);
        add(first);
    }

    /** Adds a record unless the batch would outgrow {@code bytesMax} or is closed. */
    boolean tryAdd(PendingRecord record, int bytesMax) {
        if (full || entry != null || bytesWith(record) > bytesMax) {
            full = true;
            return false;
        }
        add(record);
        return true;
    }

    /** An upper bound on what max.message.bytes counts with this record added. Compression never increases it. */
    private int bytesWith(PendingRecord record) {
        return BatchLayout.MAX_PREFIX_BYTES + builder.uncompressedBytes() + record.sizeBytes();
    }

    private void add(PendingRecord record) {
        record.writeTo(builder);
        records.add(record);
        reservedBytes += record.sizeBytes();
    }

    /**
     * Returns its parts if the leader has rejected it, or if it was never sent and exceeds the limit; otherwise itself.
     * Each record keeps its sequence number, so a log never holds both this batch and one of its parts.
     */
    List<ProducerBatch> splitIfOversized(int bytesMax) {
        int bytes = BatchLayout.MAX_PREFIX_BYTES + builder.uncompressedBytes();
        if (oversized) {
            splits++;
            return split(Math.min(bytesMax, bytes / 2));
        }
        return attempts == 0 && bytes > bytesMax && records.size() > 1 ? split(bytesMax) : List.of(this);
    }

    private List<ProducerBatch> split(int bytesMax) {
        BatchView whole = BatchView.at(close(), 0);
        RecordReader reader = RecordReader.of(whole);
        List<ProducerBatch> parts = new ArrayList<>();
        long partPosition = position - records.get(0).sizeBytes();
        for (int i = 0; reader.next(); i++) {
            PendingRecord record = records.get(i);
            record.restore(reader);
            partPosition += record.sizeBytes();
            if (parts.isEmpty() || !parts.get(parts.size() - 1).tryAdd(record, bytesMax)) {
                var initial = new byte[BatchLayout.MAX_PREFIX_BYTES + record.sizeBytes()];
                parts.add(new ProducerBatch(ordinal, partPosition, record, codec, initial));
            }
        }
        int sequence = whole.baseSequence();
        for (ProducerBatch part : parts) {
            part.full = true;
            part.kafkaEncodingAllowed = kafkaEncodingAllowed;
            part.attempts = attempts;
            part.splits = splits;
            part.inDoubt = inDoubt;
            if (identity != null) {
                part.close(identity, sequence);
                sequence = sequenceAfter(sequence, part.sequences());
            }
        }
        return parts;
    }

    /** Records that the leader has rejected it for its size, or for one of its records. */
    void markOversized() {
        oversized = true;
    }

    /** The attempts that ended in a split. As in Kafka, they do not count as retries. */
    int splits() {
        return splits;
    }

    List<PendingRecord> records() {
        return records;
    }

    /** The buffer.memory that its records hold. */
    int reservedBytes() {
        return reservedBytes;
    }

    boolean isFull() {
        return full;
    }

    boolean isClosed() {
        return entry != null;
    }

    /** Whether a flush is waiting for its first record. */
    boolean isAwaited() {
        FlushPhases.Phase phase = records.get(0).phase();
        return phase != null && phase.isClosed();
    }

    /** Encodes the batch for a non-idempotent producer. */
    ByteBuffer close() {
        ByteBuffer built = entry;
        if (built == null) {
            built = build();
            entry = built;
        }
        return built;
    }

    /** Encodes the batch with a producer id, epoch and base sequence. */
    ByteBuffer close(Identity producer, int sequence) {
        ByteBuffer built = entry;
        if (built == null) {
            builder.producer(producer.producerId(), producer.producerEpoch(), sequence);
            built = build();
            entry = built;
        } else {
            built = copyOf(built); // the transport may still be reading the previous attempt
            entry = built;
            BatchPatch.producer(
                    BatchView.at(built, built.position()), producer.producerId(), producer.producerEpoch(), sequence);
        }
        identity = producer;
        return built;
    }

    /** Has no effect on a batch that is already encoded. */
    void allowKafkaEncoding(boolean allowed) {
        kafkaEncodingAllowed = allowed;
    }

    private ByteBuffer build() {
        return kafkaEncodingAllowed ? builder.buildForKafka() : builder.build();
    }

    private static ByteBuffer copyOf(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
    }

    /** The producer id and epoch in its header; null before it is first sent and after a sequence reset. */
    @Nullable
    Identity identity() {
        return identity;
    }

    /** Allows the batch to be sent under another producer id. It must be certain that it is in no log. */
    void loseIdentity() {
        identity = null;
        inDoubt = false;
    }

    /** The encoded batch. Requires that it is closed. */
    ByteBuffer entry() {
        ByteBuffer built = entry;
        if (built == null) {
            throw new IllegalStateException("batch " + ordinal + " is still open");
        }
        return built;
    }

    /** The number of sequence numbers that the batch consumes: one per record. */
    int sequences() {
        return builder.recordCount();
    }

    void sent(long nowNanos) {
        attempts++;
        inFlight = true;
        sentNanos = nowNanos;
    }

    /** Whether an attempt is in flight or had an unknown outcome. */
    boolean mayBeAppended() {
        return inFlight || inDoubt;
    }

    int attempts() {
        return attempts;
    }

    long sentNanos() {
        return sentNanos;
    }

    void attemptFailed(FlotillaError error) {
        errors.add(error);
        inFlight = false;
        inDoubt |= error.outcome() == Outcome.UNKNOWN;
    }

    @Nullable
    FlotillaError lastError() {
        return errors.last();
    }

    static int sequenceAfter(int sequence, int count) {
        return (sequence + count) & Integer.MAX_VALUE;
    }

    @Override
    public String toString() {
        return "batch " + ordinal + " of " + records.size() + " records"
                + (identity == null ? "" : ", producer " + identity.producerId())
                + (entry == null ? ", open" : ", sequence " + sequence());
    }

    private int sequence() {
        ByteBuffer built = entry;
        return built == null
                ? BatchLayout.NO_SEQUENCE
                : BatchView.at(built, built.position()).baseSequence();
    }
}
