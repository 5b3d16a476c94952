package io.flotilla.chaos.fault;

import io.flotilla.client.Admin;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.ReplicaDigest;
import io.flotilla.client.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Whether the replicas of a topic are identical and complete. Digests cover only the committed range that all replicas
 * hold, so one empty replica makes them all equal; they must therefore reach the leader's end offset.
 *
 * @param digests one per replica
 * @param mismatch describes the first mismatch; empty if the replicas agree
 */
public record ReplicaAgreement(List<ReplicaDigest> digests, String mismatch) {
    /**
     * Compares the replicas once.
     *
     * @throws io.flotilla.model.error.FlotillaException if a request fails
     */
    public static ReplicaAgreement compare(Admin admin, String topic, int partitions) {
        Map<TopicPartition, OffsetSpec> latest = new TreeMap<>();
        IntStream.range(0, partitions)
                .forEach(number -> latest.put(new TopicPartition(topic, number), OffsetSpec.latest()));
        Map<TopicPartition, Long> ends = admin.listOffsets(latest);
        List<ReplicaDigest> digests = admin.verifyReplicas(topic, List.of());
        return new ReplicaAgreement(digests, mismatch(ends, digests));
    }

    /** @param ends the leaders' end offsets, fetched before the digests */
    static String mismatch(Map<TopicPartition, Long> ends, List<ReplicaDigest> digests) {
        for (Map.Entry<TopicPartition, Long> end : ends.entrySet()) {
            List<ReplicaDigest> replicas = digests.stream()
                    .filter(digest -> digest.partition() == end.getKey().partition())
                    .toList();
            if (replicas.isEmpty()) {
                return "no replica responded for " + end.getKey();
            }
            ReplicaDigest first = replicas.get(0);
            if (!replicas.stream().allMatch(first::agreesWith)) {
                return "replicas of " + end.getKey() + " differ or cannot be read: " + replicas;
            }
            if (first.endOffset() < end.getValue()) {
                return "a replica of " + end.getKey() + " ends at " + first.endOffset() + ", below its leader's end "
                        + end.getValue();
            }
        }
        return "";
    }
}
