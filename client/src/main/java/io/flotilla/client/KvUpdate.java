package io.flotilla.client;

import java.util.List;

/**
 * What a {@link KvWatch} has seen since its previous update.
 *
 * @param events in order of revision; the changes of one transaction are in one update
 * @param revision the watch has seen everything up to this revision
 * @param snapshot whether the events are all existing keys instead of changes
 */
public record KvUpdate(List<Event> events, long revision, boolean snapshot) {
    /** @param entry the key after the change; for a deletion, only its name and the deletion's revision */
    public record Event(KvEntry entry, boolean deleted) {}
}
