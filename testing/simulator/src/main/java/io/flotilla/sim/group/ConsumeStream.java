package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.Map;
import java.util.TreeMap;

/** The client's history of one Consume call. Offsets are exclusive ends. */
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
