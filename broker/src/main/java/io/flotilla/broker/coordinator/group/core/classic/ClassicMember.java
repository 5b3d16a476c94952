package io.flotilla.broker.coordinator.group.core.classic;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;

/**
 * A member's JoinGroup parameters, and the assignment from the group's leader.
 *
 * @param protocols in order of preference
 * @param assignment empty until the leader's SyncGroup
 */
public record ClassicMember(
        String id,
        Optional<String> instanceId,
        Client client,
        int sessionTimeoutMs,
        int rebalanceTimeoutMs,
        List<Protocol> protocols,
        ByteString assignment) {
    /** Estimated heap use of a member's objects and map entries, excluding the data that the client sent. */
    static final int OVERHEAD_BYTES = 768;

    private static final int PROTOCOL_OVERHEAD_BYTES = 128;

    public ClassicMember {
        protocols = List.copyOf(protocols);
    }

    /** The client's id and IP address. */
    public record Client(String id, String host) {}

    /** For a consumer, an assignor and the subscription. */
    public record Protocol(String name, ByteString metadata) {}

    /** Empty if the member does not support the protocol. */
    public ByteString metadata(String protocol) {
        return protocols.stream()
                .filter(each -> each.name().equals(protocol))
                .map(Protocol::metadata)
                .findFirst()
                .orElse(ByteString.EMPTY);
    }

    ClassicMember with(String newId, ByteString newAssignment) {
        return new ClassicMember(
                newId, instanceId, client, sessionTimeoutMs, rebalanceTimeoutMs, protocols, newAssignment);
    }

    /** An estimate of the member's heap use, and an upper bound on its serialized size. */
    long sizeBytes() {
        long bytes = OVERHEAD_BYTES + sizeOf(id) + sizeOf(instanceId.orElse("")) + sizeOf(client.id());
        for (Protocol protocol : protocols) {
            bytes += PROTOCOL_OVERHEAD_BYTES
                    + sizeOf(protocol.name())
                    + protocol.metadata().size();
        }
        return bytes + assignment.size();
    }

    /** A char takes at most three bytes of UTF-8. */
    static long sizeOf(String text) {
        return 3L * text.length();
    }
}
