package io.flotilla.gateway.consume;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.UnreadableRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Bounds and meters what one page scans, including the records that its read's filter skips. Given a text, it keeps the
 * records whose key, value or a header contains it, as {@link TextMatcher} decides. Not thread-safe.
 */
public final class RecordSearch {
    private static final int TEXT_BYTES_MAX = 1_024;
    private static final int SCANNED_RECORDS_MAX = 100_000;
    private static final long SCANNED_BYTES_MAX = 32 << 20;

    /** The response that reaches this can add more. */
    private static final int UNREADABLE_MAX = 100;

    private final @Nullable TextMatcher text;
    private final boolean includeBinary;
    private final LongConsumer onScannedBytes;
    private final List<UnreadableRecord> unreadable = new ArrayList<>();
    private long scannedRecords;
    private long scannedBytes;
    private long skippedRecords;

    /**
     * @param wanted null keeps every record
     * @param includeBinary also keeps a record with a part that is not text, for a caller that can decode it
     */
    public RecordSearch(@Nullable String wanted, boolean includeBinary, LongConsumer onScannedBytes) {
        int bytes = wanted == null ? 1 : ByteString.copyFromUtf8(wanted).size();
        if (bytes == 0 || bytes > TEXT_BYTES_MAX) {
            throw Limits.invalid("query parameter contains has " + bytes + " bytes; use 1 to " + TEXT_BYTES_MAX);
        }
        this.text = wanted == null ? null : new TextMatcher(wanted);
        this.includeBinary = includeBinary;
        this.onScannedBytes = onScannedBytes;
    }

    /** The response with only its matches. It ends after {@code matchesMax} of them, and so do its next offsets. */
    public ReadResponse filter(ReadResponse response, long matchesMax) {
        if (text == null) { // the page counts these bytes against the quota as it sends them
            scannedBytes += response.getSerializedSize();
        } else {
            onScanned(response.getSerializedSize());
        }
        ReadResponse.Builder matches = ReadResponse.newBuilder().putAllEpochs(response.getEpochsMap());
        for (ConsumedRecord record : response.getRecordsList()) {
            if (matches.getRecordsCount() == matchesMax) {
                return withUnreadable(matches, response);
            }
            scannedRecords++;
            matches.putNextOffsets(record.getPartition(), record.getOffset() + 1);
            if (matches(record)) {
                matches.addRecords(record);
            }
        }
        EncodedRecord.in(response).ifPresent(record -> {
            scannedRecords++;
            if (matches(record.fields())
                    || Iterators.any(record.headers(), header -> contains(header.key()) || contains(header.value()))) {
                matches.setUnknownFields(response.getUnknownFields());
            }
        });
        skippedRecords += response.getSkippedRecords();
        scannedRecords += response.getSkippedRecords();
        return withUnreadable(matches.putAllNextOffsets(response.getNextOffsetsMap()), response);
    }

    /** Keeps the unreadable records that the page has passed. */
    private ReadResponse withUnreadable(ReadResponse.Builder matches, ReadResponse response) {
        for (UnreadableRecord record : response.getUnreadableRecordsList()) {
            if (record.getOffset() < matches.getNextOffsetsOrDefault(record.getPartition(), 0)) {
                unreadable.add(record);
                scannedRecords++;
            }
        }
        return matches.build();
    }

    public void onScanned(long bytes) {
        scannedBytes += bytes;
        onScannedBytes.accept(bytes);
    }

    /** Those of the scanned records that the read's filter has left out. */
    public long skippedRecords() {
        return skippedRecords;
    }

    /** Those of the scanned records that the read's filter could not read. */
    public List<UnreadableRecord> unreadableRecords() {
        return unreadable;
    }

    public long scannedRecords() {
        return scannedRecords;
    }

    /** Whether the page must end, so that one request does a bounded amount of work. */
    public boolean isAtLimit() {
        return scannedRecords >= SCANNED_RECORDS_MAX
                || scannedBytes >= SCANNED_BYTES_MAX
                || unreadable.size() >= UNREADABLE_MAX;
    }

    private boolean matches(ConsumedRecord record) {
        return contains(record.getKey())
                || contains(record.getValue())
                || contains(record.getKeyJsonBytes())
                || contains(record.getValueJsonBytes())
                || record.getHeadersList().stream()
                        .anyMatch(header -> contains(header.getKeyBytes()) || contains(header.getValue()));
    }

    private boolean contains(@Nullable ByteString bytes) {
        return text == null
                || (bytes != null && !bytes.isEmpty() && (text.isIn(bytes) || (includeBinary && isBinary(bytes))));
    }

    /** A line feed is also the first byte of most Protobuf messages. */
    private static boolean isBinary(ByteString bytes) {
        for (var all = bytes.iterator(); all.hasNext(); ) {
            byte next = all.nextByte();
            if (next >= 0 && next < ' ' && !TextMatcher.isSpace(next)) {
                return true;
            }
        }
        return bytes.byteAt(0) == '\n' || !bytes.isValidUtf8();
    }
}
