package io.flotilla.chaos.checker;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;

/** Compares one partition of a promoted standby with that of its source. */
public final class StandbyChecker {
    private StandbyChecker() {}

    /**
     * What a read_committed client finds in a partition.
     *
     * @param records a digest of each record's timestamp, key, value and headers, by offset
     * @param groups the committed offset of each group
     */
    public record Contents(NavigableMap<Long, Long> records, long endOffset, Map<String, Long> groups) {}

    /**
     * Returns the violations: the standby must be a prefix of the source, and no group may be ahead of either.
     *
     * @param earlierEndOffset the highest end offset that the standby had before its promotion
     */
    public static List<String> check(Contents source, Contents standby, long earlierEndOffset) {
        List<String> violations = new ArrayList<>();
        long end = standby.endOffset();
        if (standby.records().isEmpty() || source.groups().isEmpty()) {
            violations.add("vacuous: the standby has no records, or the source has no groups");
        }
        if (source.records().size() == source.endOffset()) {
            violations.add("vacuous: the source has no transaction markers or aborted records");
        }
        if (end > source.endOffset()) {
            violations.add("the standby ends at " + end + ", after the source's end " + source.endOffset());
        }
        if (end < earlierEndOffset) {
            violations.add("the standby's end moved back from " + earlierEndOffset + " to " + end);
        }
        var difference = Maps.difference(source.records().headMap(end), standby.records());
        describe(difference.entriesOnlyOnLeft(), "missing").ifPresent(violations::add);
        describe(difference.entriesOnlyOnRight(), "not committed in the source").ifPresent(violations::add);
        describe(difference.entriesDiffering(), "different").ifPresent(violations::add);
        source.groups().forEach((group, original) -> {
            Long copied = standby.groups().get(group);
            if (copied == null) {
                violations.add("group " + group + " has no offset");
            } else if (copied > end) {
                violations.add("group " + group + " is at " + copied + ", after the standby's end " + end);
            } else if (copied > original) {
                violations.add("group " + group + " is at " + copied + ", but at " + original + " in the source");
            }
        });
        return violations;
    }

    private static Optional<String> describe(SortedMap<Long, ?> records, String problem) {
        return records.isEmpty()
                ? Optional.empty()
                : Optional.of("records " + problem + ": " + records.size() + ", first at offset " + records.firstKey());
    }
}
