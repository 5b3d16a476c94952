package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Optional;

/**
 * A removed entry with objects that no checkpoint names any longer.
 *
 * @param pin the newest pinned checkpoint that names the entry's other objects, or {@link #NO_PIN}
 */
public record Deletion(ManifestEntry entry, long pin) {
    static final long NO_PIN = -1;

    /** @param rest the part of the entry that its pin keeps */
    public record Done(ManifestEntry entry, Optional<ManifestEntry> rest) {}

    public boolean isPartial() {
        return pin != NO_PIN;
    }

    /** The objects to delete, given all of the entry's. */
    public List<RemoteObject> unpinned(List<RemoteObject> objects) {
        return objects.subList(pinnedCount(objects), objects.size());
    }

    /** The outcome once the {@link #unpinned} objects are deleted. */
    public Done done(List<RemoteObject> objects) {
        List<RemoteObject> pinned = objects.subList(0, pinnedCount(objects));
        if (pinned.isEmpty()) {
            return skipped();
        }
        ManifestEntry rest =
                ManifestEntry.of(entry.id(), entry.range().getPage(), pinned).removedAt(entry.removedAt());
        return keeping(rest);
    }

    /** The outcome if nothing was deleted. The objects become orphans, unless a pin may name any of them. */
    public Done skipped() {
        return isPartial() ? keeping(entry) : new Done(entry, Optional.empty());
    }

    private Done keeping(ManifestEntry rest) {
        return new Done(entry, Optional.of(rest.with(rest.range().toBuilder().setMaxCommittedAt(pin))));
    }

    private int pinnedCount(List<RemoteObject> objects) {
        int count = objects.size();
        while (count > 0 && objects.get(count - 1).getCommittedAtCheckpoint() > pin) {
            count--;
        }
        return count;
    }
}
