package io.flotilla.gateway.publish;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The shards of one loop, and the requests on their way to it. The loop queues all waiting requests in their writers
 * before it sends any, so that they share batches. Thread-safe.
 */
final class LoopShards {
    /** One shard is kept per this much network memory. */
    private static final int NETWORK_BYTES_PER_SHARD = 16 << 10;

    /** @param producerId the id in the request's token, or that of its transaction; -1 without either */
    record Submission(
            String principal,
            long producerId,
            @Nullable TransactionalProducer transaction,
            TopicId topic,
            List<PendingBatch> batches) {}

    private final GatewayContext context;
    private final ControlLoop loop;
    private final String clientId;

    /** Only shards with requests in flight exceed it. */
    private final long shardsMax;

    /** By principal, least recently used first. Confined to the loop. */
    private final Map<String, PublishShard> shards = new LinkedHashMap<>(16, 0.75f, true);

    /** Bounded by the memory that each request holds until its response. */
    private List<Submission> waiting = new ArrayList<>();

    private boolean scheduled;

    LoopShards(GatewayContext context, ControlLoop loop, String clientId) {
        this.context = context;
        this.loop = loop;
        this.clientId = clientId;
        this.shardsMax = context.budget().limitBytes()
                / NETWORK_BYTES_PER_SHARD
                / context.publishLoops().size();
    }

    /** The caller must then call {@link #wakeUp}. */
    synchronized void add(Submission submission) {
        waiting.add(submission);
    }

    void wakeUp() {
        synchronized (this) {
            if (scheduled || waiting.isEmpty()) {
                return;
            }
            scheduled = true;
        }
        loop.execute(this::drain);
    }

    private synchronized List<Submission> takeWaiting() {
        List<Submission> taken = waiting;
        waiting = new ArrayList<>();
        scheduled = false;
        return taken;
    }

    private void drain() {
        Iterator<PublishShard> oldest = shards.values().iterator();
        while (oldest.hasNext() && oldest.next().isIdle()) {
            oldest.remove();
        }
        Set<PartitionWriter> writers = new LinkedHashSet<>();
        long nowNanos = context.clock().nanos();
        for (Submission submission : takeWaiting()) {
            try {
                shard(submission.principal()).enqueue(submission, writers, nowNanos);
            } catch (RuntimeException e) {
                FlotillaError error = CallFailures.toError(PublishShard.CALL, e);
                submission.batches().forEach(batch -> batch.fail(error));
            }
        }
        for (PartitionWriter writer : writers) {
            try {
                writer.advance();
            } catch (RuntimeException e) {
                writer.abort(CallFailures.toError(PublishShard.CALL, e));
            }
        }
    }

    private PublishShard shard(String principal) {
        PublishShard shard = shards.get(principal);
        if (shard == null) {
            makeRoom();
            shard = new PublishShard(context, loop, principal, clientId);
            shards.put(principal, shard);
        }
        return shard;
    }

    private void makeRoom() {
        Iterator<PublishShard> oldest = shards.values().iterator();
        while (shards.size() >= shardsMax && oldest.hasNext()) {
            if (oldest.next().tryClose()) {
                oldest.remove();
            }
        }
    }
}
