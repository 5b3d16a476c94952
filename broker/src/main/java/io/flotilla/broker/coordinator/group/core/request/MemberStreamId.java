package io.flotilla.broker.coordinator.group.core.request;

/**
 * Identifies the member stream that a request arrived on.
 *
 * @param connection the connection id given when the member joined
 */
public record MemberStreamId(String group, String memberId, long connection) {}
