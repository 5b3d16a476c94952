package io.flotilla.system.group;

import io.flotilla.chaos.checker.GroupPartitionRules;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.AckedLoad;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Checks the history of one group on a topic that an {@link AckedLoad} wrote. Not thread-safe.
 *
 * <p>The chaos checker must allow any member to be evicted. This class knows which members were killed, so in addition
 * to {@link GroupPartitionRules} it requires that:
 *
 * <ul>
 *   <li>a record is redelivered only if the member that last received it was killed;
 *   <li>the records of a key are first delivered in the order in which they were sent;
 *   <li>no live member is evicted, and none leaves without revoking its partitions.
 * </ul>
 */
final class GroupHistory {
    private final int keys;
    private final Set<String> killed = new HashSet<>();
    private final Map<String, Partition> partitions = new TreeMap<>();
    private final Map<Long, Long> lastOfKey = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    /** Describes the operation being applied, for violation messages. */
    private Supplier<String> context = () -> "";

    private long delivered;
    private long redelivered;

    private final class Partition {
        final GroupPartitionRules rules = new GroupPartitionRules((kind, violation) -> report(violation));
        /** By offset, the member that last received the record. */
        final List<String> readers = new ArrayList<>();
        /** By offset, the record's number. */
        final List<Long> numbers = new ArrayList<>();
    }

    /** The number of distinct records delivered, the number of redeliveries, and the violations. */
    record Result(long delivered, long redelivered, List<String> violations) {}

    private GroupHistory(int keys) {
        this.keys = keys;
    }

    /**
     * Checks a history in which every member has left or was killed.
     *
     * @param keys the number of keys; record n has the key {@code n % keys}
     * @param acknowledged as {@link AckedLoad#ackedByOffset} returns it
     */
    static Result check(List<Op> ops, int keys, Map<TopicPartition, List<Integer>> acknowledged) {
        GroupHistory history = new GroupHistory(keys);
        ops.forEach(history::apply);
        history.partitions.forEach((name, partition) -> partition
                .rules
                .owner()
                .filter(owner -> !history.killed.contains(owner))
                .ifPresent(owner -> history.violations.add(owner + " left without revoking " + name)));
        acknowledged.forEach(history::checkDelivered);
        return new Result(history.delivered, history.redelivered, history.violations);
    }

    private void apply(Op op) {
        String member = "member " + op.process();
        if (op.f() == Act.KILL) {
            killed.add(member);
        }
        for (Mop mop : op.mops()) {
            context = () -> member + " in op " + op.idx() + ", " + op.f() + " " + mop;
            Mop.AtOffset at = (Mop.AtOffset) mop;
            Partition partition = partition(at.key());
            GroupPartitionRules rules = partition.rules;
            switch (op.f()) {
                case GROUP_ASSIGN -> {
                    rules.owner().filter(killed::contains).ifPresent(rules::revoke);
                    rules.assign(member);
                }
                case POLL -> read(member, partition, (Mop.Read) mop);
                case COMMIT -> rules.commit(member, at.offset());
                case GROUP_REVOKE -> {
                    if (op.type() != OpType.OK) {
                        report("a live member was evicted");
                    }
                    rules.revoke(member);
                }
                default -> throw new IllegalArgumentException(op.toString());
            }
        }
    }

    private void read(String member, Partition partition, Mop.Read read) {
        int offset = Math.toIntExact(read.offset());
        long number = read.value();
        partition.rules.read(member, offset, 1);
        if (offset < partition.readers.size()) {
            redelivered++;
            String previous = partition.readers.set(offset, member);
            if (!killed.contains(previous)) {
                report("already delivered to " + previous + ", which was not killed");
            }
            if (partition.numbers.get(offset) != number) {
                report("the offset held another record before");
            }
            return;
        }
        delivered++;
        partition.readers.add(member);
        partition.numbers.add(number);
        Long previous = lastOfKey.put(number % keys, number);
        long expected = previous == null ? number % keys : previous + keys;
        if (number != expected) {
            report("expected record " + expected + " of this key, not " + number);
        }
    }

    private void checkDelivered(TopicPartition name, List<Integer> acknowledged) {
        List<Long> numbers = partition(name.toString()).numbers;
        for (int offset = 0; offset < acknowledged.size(); offset++) {
            int expected = acknowledged.get(offset);
            long found = offset < numbers.size() ? numbers.get(offset) : -1;
            if (expected >= 0 && expected != found) {
                violations.add("%s: %d was acknowledged at offset %d, and %s was read there"
                        .formatted(name, expected, offset, found < 0 ? "nothing" : found));
            }
        }
    }

    private Partition partition(String name) {
        return partitions.computeIfAbsent(name, absent -> new Partition());
    }

    private void report(String violation) {
        violations.add(context.get() + ": " + violation);
    }
}
