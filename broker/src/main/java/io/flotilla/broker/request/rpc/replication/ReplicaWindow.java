package io.flotilla.broker.request.rpc.replication;

import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.model.id.PartitionId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Shares a follower's credit between the partitions of one replica stream. Small responses are queued for sending at
 * once. Large ones take turns while that queue is short, and leave a quarter of the credit to the small ones.
 * Thread-safe; closed by its stream.
 */
final class ReplicaWindow {
    private static final int SMALL_BYTES_MAX = 256 << 10;

    private final Consumer<BatchesResponse> sendQueue;

    /** The large responses that wait for their turn, oldest first. */
    private final Map<PartitionId, BatchesResponse> held = new LinkedHashMap<>();

    /** The credit of a follower that has appended all it was sent. */
    private long windowBytes;

    /** Bytes of batches that may still be sent; negative after a response that exceeded it. */
    private long creditBytes;

    /** Bytes of batches in the send queue. */
    private long queuedBytes;

    /** Bytes that have overtaken the oldest held response. It waits for no more than its own size. */
    private long overtakenBytes;

    private boolean closed;

    /** @param sendQueue called under this object's lock, so it must not send */
    ReplicaWindow(Consumer<BatchesResponse> sendQueue) {
        this.sendQueue = sendQueue;
    }

    synchronized void open(long bytes) {
        windowBytes = bytes;
        creditBytes = bytes;
    }

    synchronized void add(PartitionId partition, BatchesResponse response) {
        BatchesResponse earlier = held.remove(partition);
        if (earlier != null) {
            enqueue(earlier); // a partition's responses stay in order
        }
        if (closed || isSmall(response.batches().sizeBytes())) {
            enqueue(response);
        } else {
            held.put(partition, response);
        }
        release();
    }

    synchronized void onGranted(long bytes) {
        creditBytes += bytes;
        release();
    }

    synchronized void onWritten(long bytes) {
        creditBytes -= bytes;
        queuedBytes -= bytes;
        release();
    }

    synchronized boolean hasCredit() {
        return creditBytes > 0;
    }

    /** False once renewed fetches could use up the credit, as they would for a partition that the follower stalls. */
    synchronized boolean hasSpareCredit() {
        return !closed && creditBytes - queuedBytes > windowBytes / 8;
    }

    synchronized long queuedBytes() {
        return queuedBytes;
    }

    /** Passes the held responses, and all later ones, to the send queue. */
    synchronized void close() {
        closed = true;
        release();
    }

    private boolean isSmall(long bytes) {
        return bytes <= Math.min(SMALL_BYTES_MAX, windowBytes / 16);
    }

    private void release() {
        while (!held.isEmpty()) {
            Iterator<BatchesResponse> oldest = held.values().iterator();
            BatchesResponse next = oldest.next();
            boolean hasRoom = isSmall(queuedBytes) && creditBytes - queuedBytes > windowBytes / 4;
            if (!hasRoom && !closed && overtakenBytes < next.batches().sizeBytes()) {
                return;
            }
            oldest.remove();
            enqueue(next);
            overtakenBytes = 0;
        }
        overtakenBytes = 0;
    }

    private void enqueue(BatchesResponse response) {
        queuedBytes += response.batches().sizeBytes();
        overtakenBytes += response.batches().sizeBytes();
        sendQueue.accept(response);
    }
}
