package io.flotilla.broker.coordinator.group.core.classic;

/**
 * A JoinGroup request.
 *
 * @param member its id is empty on the first attempt
 * @param newMemberId unique; used if the member has no id
 * @param requiresMemberId whether a new dynamic member must repeat the request with its id (KIP-394)
 * @param canSkipAssignment whether a returning static leader can be told to keep the assignment (KIP-814)
 */
public record ClassicJoin(
        String protocolType,
        ClassicMember member,
        String newMemberId,
        boolean requiresMemberId,
        boolean canSkipAssignment) {}
