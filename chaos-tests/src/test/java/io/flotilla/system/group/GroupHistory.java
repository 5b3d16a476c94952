package io.flotilla.system.group;

import io.flotilla.chaos.checker.GroupPartitionRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Judges what the members of one group did to one topic. Record {@code n} has key {@code n % keys}, and a producer sent
 * the numbers in their order. Beyond {@link GroupPartitionRules}:
 *
 * <ul>
 *   <li>nothing is read again, unless whoever read it was killed and it was not committed;
 *   <li>the records of a key are first read in the order in which they were sent;
 *   <li>no member that lives is removed.
 * </ul>
 *
 * <p>Times of different members are compared only where one event is the cause of another. For one thread.
 */
final class GroupHistory {
    private final int keys;
    private final Map<String, Long> killedAtNanos;
    private final Map<Integer, Partition> partitions = new TreeMap<>();
    private final Map<Integer, Integer> lastOfKey = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private long fresh;
    private long repeated;

    /** What is known of a partition. */
    private static final class Partition {
        private final List<String> broken = new ArrayList<>();
        private final GroupPartitionRules rules = new GroupPartitionRules((kind, violation) -> broken.add(violation));
        /** By offset: who read the record last. */
        private final List<String> readers = new ArrayList<>();

        /** By offset. */
        private final List<Integer> numbers = new ArrayList<>();
    }

    /**
     * What became of it all.
     *
     * @param fresh records that were read
     * @param repeated records that were read again
     */
    record Verdict(long fresh, long repeated, List<String> violations) {}

    private GroupHistory(int keys, Map<String, Long> killedAtNanos) {
        this.keys = keys;
        this.killedAtNanos = killedAtNanos;
    }

    /**
     * Judges a history.
     *
     * @param killedAtNanos members that were killed, and when
     * @param acknowledged by partition, the numbers at its offsets; what was not acknowledged is -1
     */
    static Verdict judge(
            List<GroupEvent> events,
            int keys,
            Map<String, Long> killedAtNanos,
            Map<Integer, List<Integer>> acknowledged) {
        GroupHistory history = new GroupHistory(keys, killedAtNanos);
        events.stream().sorted(Comparator.comparingLong(GroupEvent::atNanos)).forEach(history::happened);
        acknowledged.forEach(history::wasAcknowledged);
        return new Verdict(history.fresh, history.repeated, List.copyOf(history.violations));
    }

    private void happened(GroupEvent event) {
        if (event.kind() == GroupEvent.Kind.CLOSED) {
            partitions.forEach((number, partition) -> check(
                    partition.rules.owner().filter(event.life()::equals).isEmpty(),
                    event,
                    "left while it held partition " + number));
            return;
        }
        Partition partition = partitions.computeIfAbsent(event.partition(), unseen -> new Partition());
        GroupPartitionRules rules = partition.rules;
        switch (event.kind()) {
            case ASSIGNED -> {
                rules.owner().filter(owner -> isDead(owner, event)).ifPresent(rules::revoke);
                rules.assign(event.life());
            }
            case READ -> read(event, partition);
            case COMMITTED -> rules.commit(event.life(), event.offset());
            case LOST, REVOKED -> {
                check(event.kind() == GroupEvent.Kind.REVOKED, event, "was removed alive");
                rules.revoke(event.life());
            }
            default -> throw new IllegalArgumentException(event.line());
        }
        partition.broken.forEach(violation -> check(false, event, violation));
        partition.broken.clear();
    }

    private void read(GroupEvent event, Partition partition) {
        long begins = event.offset();
        partition.rules.read(event.life(), begins, event.numbers().length);
        for (int i = 0; i < event.numbers().length; i++) {
            int offset = Math.toIntExact(begins) + i;
            int number = event.numbers()[i];
            if (offset < partition.readers.size()) {
                readAgain(event, partition, offset, number);
            } else {
                readFirst(event, partition, number);
            }
        }
    }

    private void readAgain(GroupEvent event, Partition partition, int offset, int number) {
        String reader = partition.readers.set(offset, event.life());
        check(isDead(reader, event), event, reader + ", which lived, had read offset " + offset);
        check(partition.numbers.get(offset) == number, event, "another record than before at offset " + offset);
        repeated++;
    }

    private void readFirst(GroupEvent event, Partition partition, int number) {
        partition.readers.add(event.life());
        partition.numbers.add(number);
        Integer before = lastOfKey.put(number % keys, number);
        int wanted = before == null ? number % keys : before + keys;
        check(number == wanted, event, number + " came where " + wanted + " was to come");
        fresh++;
    }

    private boolean isDead(String life, GroupEvent event) {
        Long atNanos = killedAtNanos.get(life);
        return atNanos != null && atNanos <= event.atNanos();
    }

    private void wasAcknowledged(int number, List<Integer> sent) {
        List<Integer> seen = partitions.containsKey(number) ? partitions.get(number).numbers : List.of();
        for (int offset = 0; offset < sent.size(); offset++) {
            int expected = sent.get(offset);
            int found = offset < seen.size() ? seen.get(offset) : -1;
            if (expected >= 0 && expected != found) {
                violations.add("partition " + number + ": " + expected + " was acknowledged at offset " + offset
                        + ", and " + (found < 0 ? "nothing" : found) + " was read there");
            }
        }
    }

    private void check(boolean holds, GroupEvent event, String complaint) {
        if (!holds) {
            violations.add("%s at %d: %s of partition %d from offset %d (%d records): %s"
                    .formatted(
                            event.life(),
                            event.atNanos(),
                            event.kind(),
                            event.partition(),
                            event.offset(),
                            event.numbers().length,
                            complaint));
        }
    }
}
