package io.flotilla.system.compatibility;

import java.util.HexFormat;
import java.util.List;

/** Records as text, so that those of different clients and class loaders can be compared. */
final class RecordText {
    private RecordText() {}

    /** @param headers from {@link #header} */
    static String of(long offset, long timestampMs, byte[] key, byte[] value, List<String> headers) {
        return offset + " time=" + timestampMs + " key=" + hex(key) + " value=" + hex(value) + " headers=" + headers;
    }

    static String header(String key, byte[] value) {
        return key + "=" + hex(value);
    }

    static long offset(String record) {
        return Long.parseLong(record.substring(0, record.indexOf(' ')));
    }

    /** Whether the last of the records is at or after the offset. */
    static boolean reaches(List<String> records, long offset) {
        return !records.isEmpty() && offset(records.get(records.size() - 1)) >= offset;
    }

    static String hex(byte[] bytes) {
        return bytes == null ? "null" : HexFormat.of().formatHex(bytes);
    }
}
