package io.flotilla.system.inventory;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What clients were told and commands printed, which must explain every change of the inventory. Thread-safe. */
final class Journal {
    private static final String DEFAULT = " from DEFAULT_CONFIG";

    private static final Pattern STORED_TWICE = Pattern.compile("\\S+ \\w+=(\\d+) \\[] and (.*)");

    private record Write(String valuePattern, Instant at) {}

    private final InstantSource clock;
    private final Map<String, Write> writes = new HashMap<>();
    private final Map<String, String> printed = new HashMap<>();
    private final Set<String> changedDefaults = new HashSet<>();
    private final List<Pattern> notCopied = new ArrayList<>();

    /** These are keyed by a record's fact. Each record has one reader. */
    private final Set<String> awaited = new TreeSet<>();

    private final Set<String> delivered = new HashSet<>();

    /** These are keyed by fact and offset, because a record that is stored twice is delivered twice. */
    private final Map<String, Instant> lastDelivered = new HashMap<>();

    private final Map<String, List<Instant>> finished = new TreeMap<>();

    private Instant lostFrom = Instant.MAX;
    private Instant lostUntil = Instant.MAX;
    private Instant cutOff = Instant.MAX;

    Journal(InstantSource clock) {
        this.clock = clock;
    }

    /** A client was told that the fact now matches the pattern. Each fact is written once. */
    synchronized void acknowledged(String fact, String valuePattern) {
        writes.put(fact, new Write(valuePattern, clock.instant()));
    }

    /** As {@link #acknowledged}, for a record that a running reader must get. */
    synchronized void published(String record, int partition, long offset) {
        acknowledged(record, Inventory.storedAt(partition, offset));
        awaited.add(record);
    }

    synchronized void delivered(String record) {
        delivered.add(record);
    }

    /** For a reader that also reports what it has {@link #finished}. */
    synchronized void delivered(String record, long offset) {
        delivered(record);
        lastDelivered.put(record + " at " + offset, clock.instant());
    }

    /** The reader was told that the record's offset is committed, or its job accepted. */
    synchronized void finished(String record, long offset) {
        finished.computeIfAbsent(record + " at " + offset, unused -> new ArrayList<>())
                .add(clock.instant());
    }

    synchronized void printed(String fact, String valuePattern) {
        printed.put(fact, valuePattern);
    }

    synchronized void notCopied(String factPattern) {
        notCopied.add(Pattern.compile(factPattern));
    }

    /** A record that was sent before this time, and acknowledged after it, may be stored twice. */
    synchronized void repeatedAt(Instant time) {
        cutOff = time;
    }

    synchronized boolean wasCutOff() {
        return !cutOff.equals(Instant.MAX);
    }

    synchronized void defaultMayChange(String configKey) {
        changedDefaults.add(configKey);
    }

    /** What was acknowledged between then and now may be undone. */
    synchronized void lostSince(Instant backup) {
        lostFrom = backup;
        lostUntil = clock.instant();
    }

    /** Returns the differences that nothing explains, and the promises that were not kept. */
    synchronized List<String> unexplained(Inventory before, Inventory after) {
        Set<String> facts = new TreeSet<>();
        Stream.of(before.facts(), after.facts(), writes, printed).forEach(named -> facts.addAll(named.keySet()));
        List<String> findings = new ArrayList<>();
        for (String fact : facts) {
            objection(fact, before.get(fact), after.get(fact))
                    .ifPresent(reason -> findings.add(fact + ": is " + after.get(fact) + ", but " + reason));
        }
        for (String record : awaited) {
            if (after.facts().containsKey(record) && !delivered.contains(record)) {
                findings.add(record + ": was never delivered");
            }
        }
        finished.forEach((record, times) -> {
            if (times.stream().anyMatch(at -> !isLost(at) && at.isBefore(lastDelivered.get(record)))) {
                findings.add(record + ": was delivered after it was finished");
            }
        });
        return findings;
    }

    private Optional<String> objection(String fact, String was, String is) {
        if (printed.containsKey(fact)) {
            return unless(is.matches(printed.get(fact)), "the command printed " + printed.get(fact));
        }
        Write write = writes.get(fact);
        boolean copied =
                notCopied.stream().noneMatch(pattern -> pattern.matcher(fact).matches());
        if (write != null) {
            boolean leftBehind = isLost(write.at()) || (!copied && write.at().isBefore(cutOff));
            return unless(
                    is.matches(write.valuePattern()) || (leftBehind && is.equals(was)) || isRepeat(write, is),
                    "a client was told " + write.valuePattern() + " at " + write.at());
        }
        return unless(is.equals(was) || !copied || isNewDefault(fact, was, is), "was " + was);
    }

    /** A new version may add config keys, and change the defaults that its notes name. */
    private boolean isNewDefault(String fact, String was, String is) {
        String key = fact.substring(fact.lastIndexOf(' ') + 1);
        return is.endsWith(DEFAULT)
                && (was.equals(Inventory.ABSENT) || (was.endsWith(DEFAULT) && changedDefaults.contains(key)));
    }

    private boolean isRepeat(Write write, String is) {
        Matcher twice = STORED_TWICE.matcher(is);
        return twice.matches()
                && write.at().isAfter(cutOff)
                && Long.parseLong(twice.group(1)) <= cutOff.toEpochMilli()
                && twice.group(2).matches(write.valuePattern());
    }

    private boolean isLost(Instant at) {
        return at.isAfter(lostFrom) && at.isBefore(lostUntil);
    }

    private static Optional<String> unless(boolean explained, String objection) {
        return explained ? Optional.empty() : Optional.of(objection);
    }
}
