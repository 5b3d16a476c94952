package io.flotilla.client;

import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * A queue's settings and counts. A count is empty if a leader did not respond.
 *
 * @param configs those that are set on its topic and its group, and that the caller may describe
 * @param depth the unfinished jobs, including the locked, waiting and dead-lettering ones
 * @param oldestAgeMs since the oldest of them was appended or became due
 * @param waiting delayed, or backing off before a retry
 * @param deadLettering failed, and not yet written to the dead-letter topic
 * @param deadLetters neither redriven nor purged; also empty if the caller may not describe them
 * @param warnings what an operator has to fix
 * @param source the topic that it is bound to; empty if there is none, or if the caller may not describe it
 * @param filter empty if there is none, or if the caller may not describe the group's configs
 */
public record QueueDescription(
        String name,
        int partitions,
        int replicationFactor,
        SortedMap<String, String> configs,
        OptionalLong depth,
        OptionalLong oldestAgeMs,
        long locked,
        long waiting,
        long deadLettering,
        OptionalLong deadLetters,
        List<String> warnings,
        String source,
        String filter,
        boolean paused) {}
