package io.flotilla.broker.coordinator.group.core.classic;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.FlotillaError;

/** The response to JoinGroup or SyncGroup. */
public sealed interface ClassicResponse {
    /** The client must join again with this id. */
    record MemberIdRequired(String memberId) implements ClassicResponse {}

    /** @param generation lists the members only for the leader */
    record Joined(String memberId, Generation generation, boolean skipAssignment) implements ClassicResponse {}

    /** The member's assignment. */
    record Synced(String protocolType, String protocol, ByteString assignment) implements ClassicResponse {}

    /** The request failed. */
    record Failed(FlotillaError error) implements ClassicResponse {}
}
