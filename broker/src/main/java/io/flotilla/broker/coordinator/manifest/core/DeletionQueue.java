package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Decides when the removed entries of a shard can be deleted. A checkpoint may name an object only if its number is
 * between those of the object's commit and removal, both included.
 */
final class DeletionQueue {
    /** Without those that a pin keeps whole, so that they delay no other. */
    private final NavigableSet<ManifestEntry> waiting =
            new TreeSet<>(Comparator.<ManifestEntry>comparingLong(entry -> entry.removedAt())
                    .thenComparing(ManifestEntry::id, Manifest.ID_ORDER)
                    .thenComparingLong(ManifestEntry::baseOffset)
                    .thenComparingLong(ManifestEntry::nonce)
                    .thenComparing(ManifestEntry::isReplacedPage));

    private RetainedCheckpoints retained =
            RetainedCheckpoints.newBuilder().setNewest(-1).build();

    RetainedCheckpoints retained() {
        return retained;
    }

    /** What is retained after a message that may be delayed. */
    RetainedCheckpoints mergedWith(RetainedCheckpoints message) {
        boolean current = message.getOldest() > retained.getOldest()
                || (message.getOldest() == retained.getOldest() && message.getNewest() >= retained.getNewest());
        return (current ? message : retained)
                .toBuilder()
                        .setNewest(Math.max(retained.getNewest(), message.getNewest()))
                        .build();
    }

    /** @param removed all of the shard's removed entries; read only if the pins change */
    void retain(RetainedCheckpoints next, Stream<ManifestEntry> removed) {
        boolean samePins = next.getPinnedList().equals(retained.getPinnedList());
        retained = next;
        if (!samePins) {
            waiting.clear();
            removed.forEach(this::add);
        }
    }

    void add(ManifestEntry entry) {
        if (!isPinnedWhole(entry)) {
            waiting.add(entry);
        }
    }

    void remove(ManifestEntry entry) {
        waiting.remove(entry);
    }

    List<Deletion> deletable(int max) {
        return waiting.stream()
                .takeWhile(each -> each.removedAt() < retained.getOldest())
                .limit(max)
                .map(each -> new Deletion(each, newestPin(each)))
                .toList();
    }

    /** Whether the same checkpoints keep two entries, now and later. */
    boolean expireTogether(ManifestEntry first, ManifestEntry second) {
        return first.removedAt() == second.removedAt()
                || (Math.max(first.removedAt(), second.removedAt()) < retained.getOldest()
                        && isPinnedWhole(first)
                        && isPinnedWhole(second)
                        && newestPin(first) == newestPin(second));
    }

    private boolean isPinnedWhole(ManifestEntry entry) {
        return newestPin(entry) >= entry.maxCommittedAt();
    }

    /** The newest pinned checkpoint that may name an object of the entry. */
    private long newestPin(ManifestEntry entry) {
        long newest = Deletion.NO_PIN;
        for (long pin : retained.getPinnedList()) {
            if (entry.minCommittedAt() <= pin && pin <= entry.removedAt()) {
                newest = Math.max(newest, pin);
            }
        }
        return newest;
    }
}
