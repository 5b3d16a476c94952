package io.flotilla.kafka.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/** Stops decoding a request that has too many fields: two bytes on the wire can take a hundred on the heap. */
final class BoundedReader extends ByteBufferAccessor {
    /** Enough for a fetch of 60,000 partitions. */
    private static final int FIELDS_LIMIT_MIN = 500_000;

    /** Requests are decoded on the event loop. */
    private static final int FIELDS_LIMIT_MAX = 2_000_000;

    /** Kafka's keyed collections take quadratic time to add entries with equal keys. */
    static final int ARRAY_LENGTH_MAX = 10_000;

    private final long fieldsMax;
    private int fields;

    BoundedReader(ByteBuffer frame, long affordableFields) {
        super(frame);
        this.fieldsMax = Math.max(FIELDS_LIMIT_MIN, Math.min(FIELDS_LIMIT_MAX, affordableFields));
    }

    int fields() {
        return fields;
    }

    /** Capped to limit array lengths: Kafka's decoders check a declared length against it before allocating. */
    @Override
    public int remaining() {
        return Math.min(super.remaining(), ARRAY_LENGTH_MAX);
    }

    @Override
    public byte readByte() {
        count();
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public long readLong() {
        count();
        return super.readLong();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }

    private void count() {
        if (++fields > fieldsMax) {
            throw new InvalidFrameException("it has more than " + fieldsMax + " fields; split it");
        }
    }
}
