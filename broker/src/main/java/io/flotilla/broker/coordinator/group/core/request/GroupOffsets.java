package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;

/** A group's committed offsets, ordered by topic id and partition. */
public record GroupOffsets(String group, List<FetchedOffset> offsets) {
    public GroupOffsets {
        offsets = List.copyOf(offsets);
    }
}
