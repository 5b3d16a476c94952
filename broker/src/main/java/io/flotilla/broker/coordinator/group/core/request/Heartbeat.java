package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Optional;

/**
 * A heartbeat on a member's stream.
 *
 * @param owned the partitions that the member owns; absent if unchanged
 * @param subscription absent if unchanged
 * @param lease present if the member asks for one
 */
public record Heartbeat(
        MemberStreamId stream,
        Optional<List<NamedPartitions>> owned,
        Optional<Subscription> subscription,
        Optional<MemberLease> lease) {
    public Heartbeat(
            MemberStreamId stream, Optional<List<NamedPartitions>> owned, Optional<Subscription> subscription) {
        this(stream, owned, subscription, Optional.empty());
    }
}
