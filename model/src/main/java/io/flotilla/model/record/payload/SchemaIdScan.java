package io.flotilla.model.record.payload;

import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the schema ids of records while they are scanned, and numbers the records from 0. A record with the same ids
 * as the one before it allocates nothing. One thread at a time.
 */
public final class SchemaIdScan {
    /** The most distinct ids of keys, and of values, in one produce request to a partition. */
    public static final int DISTINCT_MAX = 1_000;

    private static final HeaderName KEY_HEADER = HeaderName.of(SchemaKey.KEY_HEADER);
    private static final HeaderName VALUE_HEADER = HeaderName.of(SchemaKey.VALUE_HEADER);

    private final @Nullable Field keys;
    private final @Nullable Field values;
    private final Predicate<SchemaKey> filter;
    private final int distinctMax;
    private int records;

    /** For a produce request. Collects one id more than {@link #DISTINCT_MAX}, which shows the excess. */
    public SchemaIdScan(boolean ofKeys, boolean ofValues) {
        this(ofKeys, ofValues, any -> true, DISTINCT_MAX + 1);
    }

    /** For stored records, which may hold any bytes. The filter must bound the number of ids. */
    public SchemaIdScan(Predicate<SchemaKey> filter) {
        this(true, true, filter, Integer.MAX_VALUE);
    }

    private SchemaIdScan(boolean ofKeys, boolean ofValues, Predicate<SchemaKey> filter, int distinctMax) {
        this.keys = ofKeys ? new Field() : null;
        this.values = ofValues ? new Field() : null;
        this.filter = filter;
        this.distinctMax = distinctMax;
    }

    /** Null unless the ids of keys are collected. */
    public @Nullable Field keys() {
        return keys;
    }

    public @Nullable Field values() {
        return values;
    }

    /** Adds the records of a valid batch. Decompresses it, and so may block. */
    public void addAll(BatchView batch) {
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            ByteBuffer bytes = record.payload;
            for (record.rewindHeaders(); record.nextHeader(); ) {
                onHeader(
                        bytes,
                        record.headerKeyPosition,
                        record.headerKeyLength,
                        record.headerValuePosition,
                        lengthAt(record.headerValuePosition, record.headerValueLength));
            }
            onRecord(
                    bytes,
                    record.keyPosition,
                    lengthAt(record.keyPosition, record.keyLength),
                    record.valuePosition,
                    lengthAt(record.valuePosition, record.valueLength));
        }
    }

    private static int lengthAt(int position, int length) {
        return position == RecordReader.ABSENT ? -1 : length;
    }

    /** Takes a header of the next record. Here and below, a length of -1 stands for null. */
    void onHeader(ByteBuffer bytes, int name, int nameLength, int value, int valueLength) {
        Field field = VALUE_HEADER.isAt(bytes, name, nameLength)
                ? values
                : KEY_HEADER.isAt(bytes, name, nameLength) ? keys : null;
        if (field != null) {
            field.header = value;
            field.headerLength = valueLength;
        }
    }

    void onRecord(ByteBuffer bytes, int key, int keyLength, int value, int valueLength) {
        if (keys != null) {
            keys.add(bytes, key, keyLength);
        }
        if (values != null) {
            values.add(bytes, value, valueLength);
        }
        records++;
    }

    /** A name of 9 to 17 bytes, which three reads compare. */
    private record HeaderName(int length, long first, byte ninth, long last) {
        static HeaderName of(String name) {
            ByteBuffer bytes = ByteBuffer.wrap(name.getBytes(StandardCharsets.US_ASCII));
            return new HeaderName(
                    name.length(), bytes.getLong(0), bytes.get(Long.BYTES), bytes.getLong(name.length() - Long.BYTES));
        }

        boolean isAt(ByteBuffer bytes, int at, int actualLength) {
            return actualLength == length
                    && bytes.getLong(at) == first
                    && bytes.get(at + Long.BYTES) == ninth
                    && bytes.getLong(at + length - Long.BYTES) == last;
        }
    }

    /** The ids of either the keys or the values. */
    public final class Field {
        private final Map<SchemaKey, Integer> firstRecords = new LinkedHashMap<>(2);
        private int firstWithoutId = -1;
        private @Nullable SchemaKey last;

        /** The value of the next record's header, which replaces its prefix. */
        private int header;

        private int headerLength = -1;

        private Field() {}

        /** The first record that has each id, in the order of the records. Do not modify it. */
        public Map<SchemaKey, Integer> firstRecords() {
            return firstRecords;
        }

        /** The first record in which this field is not null and has no id, or -1. */
        public int firstWithoutId() {
            return firstWithoutId;
        }

        private void add(ByteBuffer bytes, int position, int length) {
            int start = headerLength < 0 ? position : header;
            int available = headerLength < 0 ? length : headerLength;
            headerLength = -1;
            if (length < 0 || isLast(bytes, start, available)) {
                return;
            }
            last = SchemaKey.read(bytes.slice(start, available));
            if (last == null) {
                firstWithoutId = firstWithoutId < 0 ? records : firstWithoutId;
            } else if (firstRecords.size() < distinctMax && filter.test(last)) {
                firstRecords.putIfAbsent(last, records);
            }
        }

        private boolean isLast(ByteBuffer bytes, int at, int length) {
            if (last == null) {
                return false;
            }
            UUID guid = last.guid();
            return guid == null
                    ? length >= SchemaKey.ID_BYTES && bytes.get(at) == 0 && bytes.getInt(at + 1) == last.id()
                    : length >= SchemaKey.GUID_BYTES
                            && bytes.get(at) == 1
                            && bytes.getLong(at + 1) == guid.getMostSignificantBits()
                            && bytes.getLong(at + 1 + Long.BYTES) == guid.getLeastSignificantBits();
        }
    }
}
