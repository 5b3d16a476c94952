package io.flotilla.broker.group.classic;

import java.util.Optional;

/** Identifies the member in a request. A static member also sends its {@code group.instance.id}. */
public record MemberIdentity(String memberId, Optional<String> instanceId) {}
