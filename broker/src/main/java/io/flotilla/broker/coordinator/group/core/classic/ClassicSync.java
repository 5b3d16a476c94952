package io.flotilla.broker.coordinator.group.core.classic;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.Optional;

/**
 * A SyncGroup request.
 *
 * @param protocolType absent in old versions, as is the protocol
 * @param assignments by member id; ignored unless the leader sends them
 */
public record ClassicSync(
        MemberIdentity member,
        int generation,
        Optional<String> protocolType,
        Optional<String> protocol,
        Map<String, ByteString> assignments) {}
