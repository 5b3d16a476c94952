package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Applies {@link GroupPartitionRules} to each group and partition of a history.
 *
 * <p>An evicted member learns of its eviction late. Unless it revokes a partition gracefully, it therefore counts as
 * the owner only until it sends its last accepted commit. Commits are ordered by send time, because the response can
 * arrive after the partition has been assigned to the next member.
 */
final class Groups {
    /** The part of an operation that concerns one partition. */
    private record Event(Op op, long offset) {
        String member() {
            return "process " + op.process();
        }
    }

    private final Set<Long> acceptedCommits = new HashSet<>();
    /** The idx of each assignment or commit that is the last evidence that its member owned the partition. */
    private final Set<Long> lastProofs = new HashSet<>();

    private final Set<Long> resumeOffsets = new HashSet<>(Set.of(0L));
    private final Map<AnomalyKind, String> violations = new EnumMap<>(AnomalyKind.class);
    private final GroupPartitionRules rules = new GroupPartitionRules(violations::putIfAbsent);

    private Groups() {}

    static void check(IndexedHistory history, Findings findings) {
        Map<String, List<Event>> partitions = new TreeMap<>();
        for (Op op : history.ops()) {
            history.workload(op).filter(Workload::isGroup).ifPresent(group -> {
                for (Mop mop : op.mops()) {
                    if (mop instanceof Mop.AtOffset at) {
                        partitions
                                .computeIfAbsent(at.key() + " (" + group + ")", none -> new ArrayList<>())
                                .add(new Event(op, at.offset()));
                    }
                }
            });
        }
        partitions.forEach((name, events) -> new Groups().check(name, events, findings));
    }

    private void check(String name, List<Event> events, Findings findings) {
        findProofs(events);
        Map<Act, Long> latest = new EnumMap<>(Act.class);
        for (Event event : events) {
            Op op = event.op();
            apply(event);
            violations.forEach((kind, violation) -> findings.add(
                    kind,
                    name + " " + event.member() + " " + describe(event) + " in op " + op.idx() + ": " + violation,
                    Stream.concat(latest.values().stream(), Stream.of(op.idx())).toList()));
            violations.clear();
            if (op.type() == OpType.OK) {
                latest.put(op.f(), op.idx());
            }
        }
    }

    private void findProofs(List<Event> events) {
        record Commit(int process, long offset) {}
        Map<Commit, Long> invoked = new HashMap<>();
        for (Event event : events) {
            Op op = event.op();
            Commit commit = new Commit(op.process(), event.offset());
            if (op.f() == Act.COMMIT && op.type() == OpType.INVOKE) {
                invoked.put(commit, op.idx());
            } else if (op.f() == Act.COMMIT && op.type() == OpType.OK) {
                Long idx = invoked.remove(commit);
                if (idx == null) {
                    throw new IllegalArgumentException("op " + op.idx() + " completes a commit that was never invoked");
                }
                acceptedCommits.add(idx);
            }
        }
        Map<Integer, Long> proofs = new HashMap<>();
        for (Event event : events) {
            Op op = event.op();
            if (op.f() == Act.GROUP_ASSIGN || acceptedCommits.contains(op.idx())) {
                proofs.put(op.process(), op.idx());
            } else if (op.f() == Act.GROUP_REVOKE) {
                Long proof = proofs.remove(op.process());
                if (proof != null && op.type() != OpType.OK) {
                    lastProofs.add(proof);
                }
            }
        }
        lastProofs.addAll(proofs.values());
    }

    private void apply(Event event) {
        String member = event.member();
        long idx = event.op().idx();
        switch (event.op().f()) {
            case GROUP_ASSIGN -> {
                // An assignment that no later commit or revocation confirms may have been stale on arrival.
                if (!lastProofs.contains(idx)) {
                    rules.assign(member);
                }
            }
            case GROUP_REVOKE -> rules.revoke(member);
            case COMMIT -> {
                resumeOffsets.add(event.offset());
                if (acceptedCommits.contains(idx)) {
                    rules.commit(member, event.offset());
                }
            }
            default -> {
                boolean first = !rules.hasRead(member);
                rules.read(member, event.offset(), 1);
                if (first && violations.isEmpty() && !resumeOffsets.contains(event.offset())) {
                    violations.put(AnomalyKind.GROUP_SKIP, "no member had committed that offset");
                }
            }
        }
        if (lastProofs.contains(idx)) {
            rules.mayBeRemoved(member);
        }
    }

    private static String describe(Event event) {
        return switch (event.op().f()) {
            case GROUP_ASSIGN -> "was assigned the partition";
            case GROUP_REVOKE -> "revoked the partition";
            case COMMIT -> "committed offset " + event.offset();
            default -> "read offset " + event.offset();
        };
    }
}
