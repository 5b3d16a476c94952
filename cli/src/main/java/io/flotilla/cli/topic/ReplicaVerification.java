package io.flotilla.cli.topic;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.ReplicaDigest;
import io.flotilla.client.TopicPartition;
import java.io.PrintWriter;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Compares the replicas of a topic below the high watermark. */
final class ReplicaVerification {
    private static final int DIGITS = 16;

    private final Admin admin;
    private final PrintWriter out;
    private final OutputOptions output;

    ReplicaVerification(Admin admin, PrintWriter out, OutputOptions output) {
        this.admin = admin;
        this.out = out;
        this.output = output;
    }

    /** Returns 0 if all replicas of every partition are identical up to its high watermark, otherwise 1. */
    int verify(String topic) throws JsonProcessingException {
        Map<TopicPartition, Long> ends = ends(topic);
        List<ReplicaDigest> digests = admin.verifyReplicas(topic, List.of());
        output.print(
                out,
                () -> table(digests),
                () -> digests.stream().map(ReplicaVerification::json).toList());
        Map<Integer, ReplicaDigest> first = new TreeMap<>();
        boolean equal = true;
        for (ReplicaDigest digest : digests) {
            equal &= first.computeIfAbsent(digest.partition(), number -> digest).agreesWith(digest);
        }
        if (!equal) {
            out.println("the replicas DIFFER");
        }
        boolean whole = true;
        for (ReplicaDigest digest : first.values()) {
            long end = ends.getOrDefault(new TopicPartition(topic, digest.partition()), 0L);
            if (digest.error().isEmpty() && digest.endOffset() < end) {
                whole = false;
                out.printf(
                        "partition %d could be compared to offset %d of %d only, because a replica is behind;"
                                + " try again when all are in sync%n",
                        digest.partition(), digest.endOffset(), end);
            }
        }
        out.flush();
        return equal && whole ? 0 : 1;
    }

    /** The high watermark of each partition that has a leader. */
    private Map<TopicPartition, Long> ends(String topic) {
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        admin.describeTopics(List.of(topic)).values().stream()
                .flatMap(found -> found.partitions().stream())
                .filter(partition -> partition.leader() >= 0)
                .forEach(
                        partition -> latest.put(new TopicPartition(topic, partition.partition()), OffsetSpec.latest()));
        return admin.listOffsets(latest);
    }

    private static Table table(List<ReplicaDigest> digests) {
        Table table = new Table("Partition", "Broker", "StartOffset", "EndOffset", "Batches", "Bytes", "Sha256");
        for (ReplicaDigest digest : digests) {
            table.row(
                    digest.partition(),
                    digest.brokerId(),
                    digest.startOffset(),
                    digest.endOffset(),
                    digest.batches(),
                    digest.bytes(),
                    digest.error()
                            .map(error -> error.code() + ": " + error.message())
                            .orElseGet(() -> digest.sha256().substring(0, DIGITS)));
        }
        return table;
    }

    private static Map<String, Object> json(ReplicaDigest digest) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("partition", digest.partition());
        json.put("broker", digest.brokerId());
        json.put("startOffset", digest.startOffset());
        json.put("endOffset", digest.endOffset());
        json.put("batches", digest.batches());
        json.put("bytes", digest.bytes());
        json.put("sha256", digest.sha256());
        json.put("error", digest.error().map(Object::toString).orElse(""));
        return json;
    }
}
