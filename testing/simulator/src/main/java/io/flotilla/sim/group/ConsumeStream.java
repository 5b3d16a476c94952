package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.Map;
import java.util.TreeMap;

/** The progress of one Consume call, as its client sees it. Each offset is that of the last record plus one. */
final class ConsumeStream {
    final String group;

    /** Unique in the run; identifies the call's member in the group's log. */
    final String clientId;

    final long openedNanos;
    final Map<PartitionId, Long> delivered = new TreeMap<>();
    final Map<PartitionId, Long> acknowledged = new TreeMap<>();
    final Map<PartitionId, Long> confirmed = new TreeMap<>();

    ConsumeStream(String group, String clientId, long openedNanos) {
        this.group = group;
        this.clientId = clientId;
        this.openedNanos = openedNanos;
    }
}
