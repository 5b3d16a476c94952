package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.VerifyReplicasRequest;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Fetches the digests of a topic's replicas in chunks, so that no request times out however large the topic is, and
 * combines them.
 */
final class ReplicaDigests {
    /**
     * Bytes per request, across all partitions. A broker digests a few hundred MiB per second, on threads that also
     * serve followers.
     */
    private static final long CALL_BYTES = 64L << 20;

    private static final int CALL_PARTITIONS = 64;

    private final AdminCalls calls;

    /** Keyed by partition and broker, in response order. */
    private final Map<List<Integer>, List<ReplicaDigest>> chunks = new LinkedHashMap<>();

    ReplicaDigests(AdminCalls calls) {
        this.calls = calls;
    }

    /** Returns the digests in partition order. */
    List<ReplicaDigest> of(String topic, Collection<Integer> partitions) {
        List<Integer> all = partitions.stream().sorted().distinct().toList();
        for (int from = 0; from < all.size(); from += CALL_PARTITIONS) {
            List<Integer> group = all.subList(from, Math.min(all.size(), from + CALL_PARTITIONS));
            Map<Integer, Long> rest = digestChunk(request(topic, group));
            while (!rest.isEmpty()) {
                rest = digestChunk(request(topic, rest.keySet()).putAllStartOffsets(rest));
            }
        }
        return chunks.values().stream().map(ReplicaDigests::joined).toList();
    }

    private static VerifyReplicasRequest.Builder request(String topic, Collection<Integer> partitions) {
        return VerifyReplicasRequest.newBuilder()
                .setTopic(topic)
                .addAllPartitions(partitions)
                .setPartitionBytesMax(CALL_BYTES / partitions.size());
    }

    /** Digests one chunk. Returns the next start offset of each partition that has more data. */
    private Map<Integer, Long> digestChunk(VerifyReplicasRequest.Builder request) {
        Map<Integer, Long> rest = new TreeMap<>();
        for (io.flotilla.proto.v1.ReplicaDigest message : calls.call(
                        AdminServiceGrpc.getVerifyReplicasMethod(), request.build())
                .getDigestsList()) {
            chunks.computeIfAbsent(List.of(message.getPartition(), message.getBrokerId()), replica -> new ArrayList<>())
                    .add(AdminMessages.digest(message));
            if (message.getMore() && !message.hasError()) {
                rest.put(message.getPartition(), message.getEndOffset());
            }
        }
        return rest;
    }

    private static ReplicaDigest joined(List<ReplicaDigest> chunks) {
        ReplicaDigest first = chunks.get(0);
        if (chunks.size() == 1) {
            return first;
        }
        MessageDigest sha256 = sha256();
        chunks.forEach(chunk -> sha256.update(HexFormat.of().parseHex(chunk.sha256())));
        Optional<FlotillaError> error =
                chunks.stream().flatMap(chunk -> chunk.error().stream()).findFirst();
        return new ReplicaDigest(
                first.partition(),
                first.brokerId(),
                first.startOffset(),
                chunks.get(chunks.size() - 1).endOffset(),
                chunks.stream().mapToLong(ReplicaDigest::batches).sum(),
                chunks.stream().mapToLong(ReplicaDigest::bytes).sum(),
                HexFormat.of().formatHex(sha256.digest()),
                error);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}
