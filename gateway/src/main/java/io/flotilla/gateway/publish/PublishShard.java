package io.flotilla.gateway.publish;

import io.flotilla.broker.loop.CallLoop;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The partition writers of one principal on one loop. Confined to the loop. */
final class PublishShard {
    static final String CALL = "a Publish request";

    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Long, because each new shard takes another producer id, whose state partitions keep. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private record WriterKey(long producerId, @Nullable TransactionalProducer transaction, PartitionId partition) {}

    private final GatewayContext context;
    private final ControlLoop loop;
    private final LeaderStreams streams;
    private final RandomGenerator random;
    /** A tick is scheduled unless this is empty. */
    private final Map<WriterKey, PartitionWriter> writers = new LinkedHashMap<>();

    /** The producer id for requests without a token. Reused, because a partition tracks a limited number of ids. */
    private @Nullable CompletableFuture<Long> sharedProducerId;
    /** One counter serves all partitions, since gaps are allowed. It lasts 20 years at 100,000 batches a second. */
    private long nextSharedSequence;

    private long lastSubmitNanos;
    private ControlLoop.Timer nextTick = ControlLoop.Timer.NONE;

    PublishShard(GatewayContext context, ControlLoop shared, String principal, String clientId) {
        this.context = context;
        this.loop = new CallLoop(shared, CALL, this::abort);
        // Calls share produce requests, so their client ids, hosts and traces cannot be forwarded.
        CallContext caller =
                new CallContext(principal, clientId, "", BrokerRegistration.INTERNAL_LISTENER, Long.MAX_VALUE, "");
        this.streams = new LeaderStreams(context.transports().produce(caller, loop), loop, context.clock());
        this.random = context.newRandom();
    }

    /** @param toAdvance receives the writers that got a batch */
    void enqueue(LoopShards.Submission request, Set<PartitionWriter> toAdvance, long nowNanos) {
        lastSubmitNanos = nowNanos;
        if (writers.isEmpty()) {
            nextTick = loop.after(TICK_NANOS, this::tick);
        }
        for (PendingBatch batch : request.batches()) {
            batch.assignSequenceIfAbsent(() -> nextSharedSequence++);
            var key = new WriterKey(
                    request.producerId(), request.transaction(), new PartitionId(request.topic(), batch.partition()));
            PartitionWriter writer = writers.computeIfAbsent(key, this::newWriter);
            writer.add(batch);
            toAdvance.add(writer);
        }
    }

    boolean isIdle() {
        return writers.isEmpty() && context.clock().nanos() - lastSubmitNanos >= IDLE_NANOS;
    }

    /** Closes the streams and returns true, unless a batch is queued or in flight. */
    boolean tryClose() {
        return writers.isEmpty() && streams.tryClose();
    }

    private PartitionWriter newWriter(WriterKey key) {
        LongSupplier id = key.producerId() == BatchLayout.NO_PRODUCER_ID ? this::sharedProducerId : key::producerId;
        String transactionalId =
                key.transaction() == null ? "" : key.transaction().getTransactionalId();
        return new PartitionWriter(context, streams, key.partition(), id, transactionalId, random);
    }

    private long sharedProducerId() {
        if (sharedProducerId == null) {
            sharedProducerId = context.producerIds().next();
        }
        try {
            return sharedProducerId.getNow(BatchLayout.NO_PRODUCER_ID);
        } catch (CompletionException e) {
            sharedProducerId = null; // the next tick retries
            return BatchLayout.NO_PRODUCER_ID;
        }
    }

    /** The writers share their streams and their timer, so an exception in those fails the batches of all. */
    private void abort(FlotillaError error) {
        nextTick.cancel();
        writers.values().forEach(writer -> writer.abort(error));
        writers.clear();
    }

    private void tick() {
        writers.values().forEach(PartitionWriter::tick);
        writers.values().removeIf(PartitionWriter::isIdle);
        if (!writers.isEmpty()) {
            nextTick = loop.after(TICK_NANOS, this::tick);
        }
    }
}
