package io.flotilla.broker.coordinator.group.core.classic;

import java.util.List;

/**
 * One generation of a classic group. The last one with an assignment or without members is stored, and survives a
 * failover.
 *
 * @param protocolType "consumer", "connect" and so on
 * @param protocol the one that the members chose; empty without members
 * @param leader a member's id; empty without members
 * @param emptySinceMs when the last member left, in milliseconds since the Unix epoch
 */
public record Generation(
        String protocolType, int id, String protocol, String leader, List<ClassicMember> members, long emptySinceMs) {
    public Generation {
        members = List.copyOf(members);
    }

    Generation with(String newLeader, List<ClassicMember> newMembers) {
        return new Generation(protocolType, id, protocol, newLeader, newMembers, emptySinceMs);
    }
}
