package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.proto.internal.v1.ClassicGroupValue;
import io.flotilla.proto.internal.v1.ClassicMemberValue;
import java.util.Optional;

/** Converts a classic group's generation to and from its record value. */
final class GenerationSerde {
    private GenerationSerde() {}

    static ClassicGroupValue encode(Generation generation) {
        ClassicGroupValue.Builder value = ClassicGroupValue.newBuilder()
                .setProtocolType(generation.protocolType())
                .setGeneration(generation.id())
                .setProtocol(generation.protocol())
                .setLeader(generation.leader())
                .setEmptySinceMs(generation.emptySinceMs());
        for (ClassicMember member : generation.members()) {
            ClassicMemberValue.Builder stored = value.addMembersBuilder()
                    .setMemberId(member.id())
                    .setClientId(member.client().id())
                    .setClientHost(member.client().host())
                    .setSessionTimeoutMs(member.sessionTimeoutMs())
                    .setRebalanceTimeoutMs(member.rebalanceTimeoutMs())
                    .setAssignment(member.assignment());
            member.instanceId().ifPresent(stored::setInstanceId);
            member.protocols()
                    .forEach(protocol -> stored.addProtocolsBuilder()
                            .setName(protocol.name())
                            .setMetadata(protocol.metadata()));
        }
        return value.build();
    }

    static Generation decode(ClassicGroupValue value) {
        return new Generation(
                value.getProtocolType(),
                value.getGeneration(),
                value.getProtocol(),
                value.getLeader(),
                value.getMembersList().stream().map(GenerationSerde::decode).toList(),
                value.getEmptySinceMs());
    }

    private static ClassicMember decode(ClassicMemberValue stored) {
        return new ClassicMember(
                stored.getMemberId(),
                stored.hasInstanceId() ? Optional.of(stored.getInstanceId()) : Optional.empty(),
                new ClassicMember.Client(stored.getClientId(), stored.getClientHost()),
                stored.getSessionTimeoutMs(),
                stored.getRebalanceTimeoutMs(),
                stored.getProtocolsList().stream()
                        .map(protocol -> new ClassicMember.Protocol(protocol.getName(), protocol.getMetadata()))
                        .toList(),
                stored.getAssignment());
    }
}
