package io.flotilla.gateway.queue;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Decodes the leading records of one Receive response, as many as fit it. Used once; confined to the loop. */
final class ReceiveDecoder {
    /** A response with more JSON than this has one record. */
    private static final int TARGET_BYTES_MAX = 512 << 10;

    /** An upper bound on what a response adds to a record, besides its receipt. */
    private static final int RECORD_OVERHEAD_BYTES = 24;

    /** After this much, the other streams of the loop get a turn. */
    private static final int TURN_BYTES = 128 << 10;

    private final RecordDecoder decoder;
    private final Executor loop;
    private final MemoryBudget budget;
    private final List<ReceivedRecord> records;
    private final int messageBytesMax;
    private final int targetBytes;
    private final List<ReceivedRecord> decoded = new ArrayList<>();
    private final CompletableFuture<List<ReceivedRecord>> result = new CompletableFuture<>();
    private long chargedBytes;
    private long bytes;

    /** @param records of one partition */
    ReceiveDecoder(
            RecordDecoder decoder,
            Executor loop,
            MemoryBudget budget,
            List<ReceivedRecord> records,
            int messageBytesMax) {
        this.decoder = decoder;
        this.loop = loop;
        this.budget = budget;
        this.records = records;
        this.messageBytesMax = messageBytesMax;
        this.targetBytes = Math.min(Math.min(messageBytesMax, TARGET_BYTES_MAX), budget.responseAllowance());
    }

    /** Completes on the loop, with at least one record. From then on, the transport counts their memory. */
    CompletableFuture<List<ReceivedRecord>> start() {
        records.forEach(record -> charge(record.getSerializedSize()));
        var released = result.whenComplete((done, failure) -> charge(-chargedBytes));
        decodeSome();
        return released;
    }

    private void decodeSome() {
        long turnEndBytes = bytes + TURN_BYTES;
        while (!result.isDone()) {
            ReceivedRecord next = records.get(decoded.size());
            int overheadBytes = RECORD_OVERHEAD_BYTES + next.getReceipt().length();
            CompletableFuture<ConsumedRecord> record = decoder.decode(
                    next.getRecord(), records.get(0).getRecord().getTopic(), messageBytesMax - overheadBytes);
            if (!record.isDone() || bytes >= turnEndBytes) {
                var unused = record.thenAcceptAsync(
                                later -> {
                                    add(next, later, overheadBytes);
                                    decodeSome();
                                },
                                loop)
                        .whenComplete((none, failure) -> {
                            if (failure != null) {
                                result.completeExceptionally(failure);
                            }
                        });
                return;
            }
            add(next, record.join(), overheadBytes);
        }
    }

    private void add(ReceivedRecord received, ConsumedRecord record, int overheadBytes) {
        bytes += record.getSerializedSize() + overheadBytes;
        if (decoded.isEmpty() || bytes <= targetBytes) {
            decoded.add(received.toBuilder().setRecord(record).build());
            charge(record.getSerializedSize());
        }
        if (bytes >= targetBytes || decoded.size() == records.size()) {
            result.complete(decoded);
        }
    }

    private void charge(long delta) {
        chargedBytes += delta;
        budget.addPooled(delta);
    }
}
