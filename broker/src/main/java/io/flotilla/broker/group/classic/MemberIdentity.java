package io.flotilla.broker.group.classic;

import java.util.Optional;

/** How a request names its member. A static member also sends its {@code group.instance.id}. */
public record MemberIdentity(String memberId, Optional<String> instanceId) {}
