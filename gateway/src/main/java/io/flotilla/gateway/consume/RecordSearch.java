package io.flotilla.gateway.consume;

import com.google.common.base.Ascii;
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
 * records whose key, value or a header contains it, ignoring the case of ASCII letters. Matching takes linear time
 * (Knuth-Morris-Pratt), because it runs on a loop that other streams share. Not thread-safe.
 */
public final class RecordSearch {
    private static final int TEXT_BYTES_MAX = 1_024;
    private static final int SCANNED_RECORDS_MAX = 100_000;
    private static final long SCANNED_BYTES_MAX = 32 << 20;

    /** The response that reaches this can add more. */
    private static final int UNREADABLE_MAX = 100;

    private final byte[] text;

    /** For each length of a partial match, the length of its longest proper prefix that is also its suffix. */
    private final int[] fallback;

    private final LongConsumer onScannedBytes;
    private final List<UnreadableRecord> unreadable = new ArrayList<>();
    private long scannedRecords;
    private long scannedBytes;
    private long skippedRecords;

    /** @param wanted null keeps every record */
    public RecordSearch(@Nullable String wanted, LongConsumer onScannedBytes) {
        this.text = ByteString.copyFromUtf8(wanted == null ? "" : Ascii.toLowerCase(wanted))
                .toByteArray();
        if ((wanted != null && text.length == 0) || text.length > TEXT_BYTES_MAX) {
            throw Limits.invalid("query parameter contains has " + text.length + " bytes; use 1 to " + TEXT_BYTES_MAX);
        }
        this.onScannedBytes = onScannedBytes;
        this.fallback = new int[text.length + 1];
        for (int length = 2; length <= text.length; length++) {
            fallback[length] = extend(fallback[length - 1], text[length - 1]);
        }
    }

    /** The response with only its matches. It ends after {@code matchesMax} of them, and so do its next offsets. */
    public ReadResponse filter(ReadResponse response, long matchesMax) {
        if (text.length == 0) { // the page counts these bytes against the quota as it sends them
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
        if (bytes == null) {
            return false;
        }
        int matched = 0;
        for (var all = bytes.iterator(); all.hasNext() && matched < text.length; ) {
            byte next = all.nextByte();
            matched = extend(matched, next >= 'A' && next <= 'Z' ? (byte) (next + 'a' - 'A') : next);
        }
        return matched == text.length;
    }

    /** The length of the partial match after one more byte. */
    private int extend(int matched, byte next) {
        int length = matched;
        while (length > 0 && text[length] != next) {
            length = fallback[length];
        }
        return text[length] == next ? length + 1 : 0;
    }
}
