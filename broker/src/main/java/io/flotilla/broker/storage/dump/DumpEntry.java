package io.flotilla.broker.storage.dump;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One item of {@code dump-log} output.
 *
 * @param kind such as {@code batch} or {@code record}
 * @param fields numbers, strings, booleans and lists of strings, in display order
 */
public record DumpEntry(String kind, Map<String, Object> fields) {
    public DumpEntry {
        fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
    }

    public static DumpEntry of(String kind) {
        return new DumpEntry(kind, Map.of());
    }

    /** A copy with one more field. */
    public DumpEntry with(String name, Object value) {
        var more = new LinkedHashMap<>(fields);
        more.put(name, value);
        return new DumpEntry(kind, more);
    }
}
