package io.flotilla.cli.group;

import com.google.common.collect.Maps;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.ConsumerGroupDescription;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Computes the new offsets of an empty group, clamped to each partition's range. Not thread-safe. */
final class OffsetReset {
    private static final Clock CLOCK = new SystemClock();

    /** A lenient offset is Z, +05, +05:30 or +0530, which is how {@code date +%z} prints it. */
    private static final DateTimeFormatter DATE_TIME = new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
            .optionalStart()
            .parseLenient()
            .appendOffset("+HH", "Z")
            .optionalEnd()
            .parseDefaulting(ChronoField.OFFSET_SECONDS, 0)
            .toFormatter(Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);

    private final Admin admin;
    private final ResetOptions options;
    private final Consumer<String> warning;
    /** Read once for all groups, since it may be a pipe. */
    private @Nullable OffsetsCsv file;

    /** @param warning receives a message for each offset that was clamped */
    OffsetReset(Admin admin, ResetOptions options, Consumer<String> warning) {
        this.admin = admin;
        this.options = options;
        this.warning = warning;
    }

    /** The new offsets of a consumer group, which need not exist yet. */
    Map<TopicPartition, Long> of(String group) throws CommandFailure {
        return of(group, Maps.transformValues(committed(group), CommittedOffset::offset));
    }

    /** @param committed the group's current offsets */
    Map<TopicPartition, Long> of(String group, Map<TopicPartition, Long> committed) throws CommandFailure {
        ResetOptions.Scenario scenario = options.scenario();
        Map<TopicPartition, Long> wanted = scenario.fromFile != null
                ? fromFile(scenario.fromFile, group)
                : wanted(scenario, options.partitions(admin, committed.keySet()), committed);
        return withinRange(group, wanted);
    }

    private Map<TopicPartition, Long> fromFile(Path path, String group) throws CommandFailure {
        try {
            if (file == null) {
                file = OffsetsCsv.read(path);
            }
            return file.offsets(group);
        } catch (IOException e) {
            throw new CommandFailure(ErrorMessages.describe(e));
        }
    }

    private Map<TopicPartition, CommittedOffset> committed(String group) throws CommandFailure {
        ConsumerGroupDescription described =
                admin.groups().describeConsumerGroups(List.of(group)).get(0);
        if (described.error().isPresent() && described.error().get().code() == ErrorCode.GROUP_ID_NOT_FOUND) {
            return Map.of();
        }
        if (!described.orThrow().members().isEmpty()) {
            throw new CommandFailure("offsets can only be reset while group '" + group + "' is inactive, but it is "
                    + described.state() + " with " + described.members().size() + " members");
        }
        return described.offsets();
    }

    private Map<TopicPartition, Long> wanted(
            ResetOptions.Scenario scenario, Collection<TopicPartition> partitions, Map<TopicPartition, Long> committed)
            throws CommandFailure {
        if (scenario.toEarliest) {
            return all(partitions, OffsetSpec.earliest());
        } else if (scenario.toLatest) {
            return all(partitions, OffsetSpec.latest());
        } else if (scenario.toCurrent) {
            return current(partitions, committed);
        } else if (scenario.shiftBy != null) {
            return shifted(partitions, committed, scenario.shiftBy);
        } else if (scenario.toOffset != null) {
            Map<TopicPartition, Long> offsets = new TreeMap<>();
            long offset = scenario.toOffset;
            partitions.forEach(partition -> offsets.put(partition, offset));
            return offsets;
        }
        return since(partitions, moment(scenario));
    }

    /** The committed offset, or the latest offset for a partition without one. */
    private Map<TopicPartition, Long> current(
            Collection<TopicPartition> partitions, Map<TopicPartition, Long> committed) throws CommandFailure {
        Collection<TopicPartition> others = new TreeSet<>(partitions);
        others.removeAll(committed.keySet());
        Map<TopicPartition, Long> offsets = new TreeMap<>(all(others, OffsetSpec.latest()));
        partitions.forEach(partition -> {
            Long offset = committed.get(partition);
            if (offset != null) {
                offsets.put(partition, offset);
            }
        });
        return offsets;
    }

    private static Map<TopicPartition, Long> shifted(
            Collection<TopicPartition> partitions, Map<TopicPartition, Long> committed, long by) throws CommandFailure {
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        for (TopicPartition partition : partitions) {
            Long offset = committed.get(partition);
            if (offset == null) {
                throw new CommandFailure("--shift-by: the group has no committed offset for " + partition);
            }
            long shifted = offset + by;
            // An overflow saturates, and is then clamped to the log end.
            offsets.put(partition, by > 0 && shifted < 0 ? Long.MAX_VALUE : shifted);
        }
        return offsets;
    }

    /** The first record at or after the timestamp, or the latest offset if there is none. */
    private Map<TopicPartition, Long> since(Collection<TopicPartition> partitions, long timestampMs)
            throws CommandFailure {
        Map<TopicPartition, Long> offsets = new TreeMap<>(all(partitions, OffsetSpec.latest()));
        offsets.putAll(ReadablePartitions.offsets(admin, partitions, OffsetSpec.forTimestamp(timestampMs)));
        return offsets;
    }

    private static long moment(ResetOptions.Scenario scenario) throws CommandFailure {
        long momentMs = scenario.byDuration != null
                ? CLOCK.wallMs() - TimeUnit.MILLISECONDS.convert(scenario.byDuration)
                : instant(scenario.toDatetime).toEpochMilli();
        if (momentMs < 0) {
            throw new CommandFailure("the reset time must not be before 1970: " + Instant.ofEpochMilli(momentMs));
        }
        return momentMs;
    }

    static Instant instant(@Nullable String text) throws CommandFailure {
        String given = text == null ? "" : text;
        try {
            return OffsetDateTime.parse(given, DATE_TIME).toInstant();
        } catch (DateTimeParseException e) {
            throw new CommandFailure(
                    "--to-datetime: '" + given + "' is not a valid timestamp, such as 2026-11-30T21:00:00.000");
        }
    }

    private Map<TopicPartition, Long> withinRange(String group, Map<TopicPartition, Long> wanted)
            throws CommandFailure {
        Map<TopicPartition, Long> earliest = all(wanted.keySet(), OffsetSpec.earliest());
        Map<TopicPartition, Long> latest = all(wanted.keySet(), OffsetSpec.latest());
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        wanted.forEach((partition, offset) -> {
            long first = earliest.getOrDefault(partition, offset);
            long end = latest.getOrDefault(partition, offset);
            long possible = Math.max(first, Math.min(end, offset));
            if (possible != offset) {
                warning.accept("group '" + group + "': " + partition + " has offsets " + first + " to " + end + "; "
                        + offset + " is out of range, using " + possible + " instead");
            }
            offsets.put(partition, possible);
        });
        return offsets;
    }

    /** Looks up offsets, and fails if a partition does not exist or has no leader. */
    private Map<TopicPartition, Long> all(Collection<TopicPartition> partitions, OffsetSpec spec)
            throws CommandFailure {
        Map<TopicPartition, Long> offsets = ReadablePartitions.offsets(admin, partitions, spec);
        for (TopicPartition partition : partitions) {
            if (!offsets.containsKey(partition)) {
                throw new CommandFailure(partition + " does not exist, or has no leader at the moment");
            }
        }
        return offsets;
    }
}
