package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.List;

/** Evaluates a {@link FindObjects}, on a manifest's entries or on the objects of a page. */
public final class ObjectSearch {
    private static final int FOUND_MAX = 1_000;

    private ObjectSearch() {}

    /** The most objects that the query returns. */
    public static int limit(FindObjects query) {
        return query.getMaxTimestamp() ? 1 : Math.max(1, Math.min(query.getMaxObjects(), FOUND_MAX));
    }

    public static List<RemoteObject> inPage(ManifestId id, List<RemoteObject> objects, FindObjects query) {
        List<ManifestEntry> entries =
                objects.stream().map(object -> ManifestEntry.of(id, object)).toList();
        return find(entries, query).stream().map(ManifestEntry::object).toList();
    }

    /** Returns objects, or only the first range that may have a match. Ranges precede the objects. */
    static List<ManifestEntry> find(Iterable<ManifestEntry> entries, FindObjects query) {
        List<ManifestEntry> found = new ArrayList<>();
        for (ManifestEntry entry : entries) {
            if (entry.nextOffset() <= query.getOffset()
                    || (query.hasTimestampMs() && entry.maxTimestampMs() < query.getTimestampMs())) {
                continue;
            }
            if (found.isEmpty() || !query.getMaxTimestamp()) {
                found.add(entry);
            } else if (entry.maxTimestampMs() > found.get(0).maxTimestampMs()) {
                found.set(0, entry);
            }
            if (!query.getMaxTimestamp() && (entry.isPaged() || found.size() >= limit(query))) {
                break;
            }
        }
        return found;
    }
}
