package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the tiered objects that a {@link FindObjects} query asks for. A manifest's entries are in offset order, and
 * each is either one object or a page, which stands for a range of older objects whose list is in the object store.
 */
public final class ObjectSearch {
    private static final int FOUND_MAX = 1_000;

    private ObjectSearch() {}

    /** The most objects that the query returns. */
    public static int limit(FindObjects query) {
        return query.getMaxTimestamp() ? 1 : Math.max(1, Math.min(query.getMaxObjects(), FOUND_MAX));
    }

    /** Returns the matches among the objects of a page that the caller has read from the object store. */
    public static List<RemoteObject> inPage(ManifestId id, List<RemoteObject> objects, FindObjects query) {
        List<ManifestEntry> entries =
                objects.stream().map(object -> ManifestEntry.of(id, object)).toList();
        return find(entries, query).stream().map(ManifestEntry::object).toList();
    }

    /**
     * Returns the entries that end after the query's offset and reach its timestamp, up to {@link #limit}. A query for
     * the maximum timestamp gets the one entry that has it.
     *
     * <p>Pages precede all objects in a manifest. If a page matches, the result is that page alone, and the caller must
     * search it with {@link #inPage}.
     */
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
