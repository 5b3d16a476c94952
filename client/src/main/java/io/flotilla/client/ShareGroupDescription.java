package io.flotilla.client;

import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * A share group's members and stored state.
 *
 * @param partitions those that the group has read or was reset on, and the others of its topics unless they would start
 *     at their end
 * @param warnings what an operator has to fix, such as a missing dead-letter topic
 * @param filter its {@code share.filter}; empty if it has none, or if the caller may not describe the group's configs
 */
public record ShareGroupDescription(
        String group,
        ConsumerGroupDescription.Coordinator coordinator,
        List<Member> members,
        SortedMap<TopicPartition, Partition> partitions,
        List<String> warnings,
        String filter) {

    /** A Kafka share consumer. Other consumers do not join the group. */
    public record Member(String memberId, String clientId, String host, List<String> topics) {}

    /**
     * The counts are of records. The last seven start at the last reset.
     *
     * @param startOffset every record below it is finished
     * @param depth the unfinished records, including those not yet delivered; empty if the leader did not respond
     * @param oldestAgeMs since the oldest of them was appended or became due; empty if the leader did not respond
     * @param waiting delayed, or backing off before a retry
     * @param deadLettering failed, and not yet written to the dead-letter topic
     * @param dropped rejected, expired, or failed in a group of Kafka's consumers, without a dead-letter topic
     * @param lost deleted from the log before they were finished
     * @param skipped not selected by the group's filter
     * @param unreadable failed because the group's filter could not read them
     */
    public record Partition(
            long startOffset,
            OptionalLong depth,
            OptionalLong oldestAgeMs,
            int locked,
            int waiting,
            int deadLettering,
            long redelivered,
            long deadLettered,
            long dropped,
            long lost,
            long purged,
            long skipped,
            long unreadable) {}
}
