package io.flotilla.broker.coordinator.group.core.classic;

import java.util.Optional;

/** Identifies the member in a request. A static member also sends its {@code group.instance.id}. */
public record MemberIdentity(String memberId, Optional<String> instanceId) {}
