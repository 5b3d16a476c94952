package io.flotilla.broker.request.api.group;

/**
 * A group's consumer lag in one partition.
 *
 * @param records the readable log end offset minus the committed offset; 0 if the group has caught up
 * @param ageMs the time since the oldest unconsumed record was appended; 0 if the group has caught up
 */
public record GroupLag(String group, String topic, int partition, long records, long ageMs) {}
