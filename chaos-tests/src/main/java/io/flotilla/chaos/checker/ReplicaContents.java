package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that all replicas are identical and complete after healing. A digest covers only the range that all replicas
 * hold, so empty replicas would agree; the range must therefore include every known record. Scenarios never delete
 * records.
 */
final class ReplicaContents {
    private ReplicaContents() {}

    /** Reports nothing for a history without digests; {@link Vacuity} rejects such a history. */
    static void check(IndexedHistory history, Findings findings) {
        Map<String, List<Mop.Digest>> digests = new TreeMap<>();
        history.partitions().forEach(partition -> digests.put(partition.key(), new ArrayList<>()));
        boolean taken = false;
        for (Op op : history.ops(Act.DIGEST)) {
            if (op.type() == OpType.OK) {
                taken = true;
                op.mops().forEach(mop -> {
                    Mop.Digest digest = (Mop.Digest) mop;
                    digests.computeIfAbsent(digest.key(), none -> new ArrayList<>())
                            .add(digest);
                });
            }
        }
        if (taken) {
            digests.forEach((key, found) -> check(history, key, found, findings));
        }
    }

    private static void check(IndexedHistory history, String key, List<Mop.Digest> digests, Findings findings) {
        List<Long> ops = history.ops(Act.DIGEST).stream()
                .filter(op -> !Collections.disjoint(op.mops(), digests))
                .map(Op::idx)
                .toList();
        long nodes = digests.stream().map(Mop.Digest::node).distinct().count();
        history.expectation()
                .filter(required -> required.replicas() != nodes)
                .ifPresent(required -> findings.add(
                        AnomalyKind.REPLICA_DIGEST,
                        key + " has " + required.replicas() + " replicas, but digests of " + nodes + ": " + digests,
                        ops));
        PartitionHistory partition = history.of(key);
        long minEnd = history.has(Mop.Rule.LOSS_EXPECTED) ? partition.highestFinallyRead() + 1 : partition.minEnd();
        for (Mop.Digest digest : digests) {
            Mop.Digest first = digests.get(0);
            if (!digest.isRead()) {
                findings.add(AnomalyKind.REPLICA_DIGEST, "cannot be read: " + digest, ops);
            } else if (first.isRead() && !agree(digest, first)) {
                findings.add(AnomalyKind.REPLICA_DIGEST, "differ: " + first + " and " + digest, ops);
            } else if (digest.end() < minEnd) {
                findings.add(
                        AnomalyKind.REPLICA_DIGEST,
                        "ends below " + minEnd + ", though the record before that was acknowledged or" + " read: "
                                + digest,
                        ops);
            } else if (digest.start() > partition.maxStart()) {
                findings.add(
                        AnomalyKind.REPLICA_DIGEST,
                        "begins above the record at " + partition.maxStart() + ", which was never deleted: " + digest,
                        ops);
            }
        }
    }

    private static boolean agree(Mop.Digest one, Mop.Digest other) {
        return one.start() == other.start()
                && one.end() == other.end()
                && one.sha256().equals(other.sha256());
    }
}
