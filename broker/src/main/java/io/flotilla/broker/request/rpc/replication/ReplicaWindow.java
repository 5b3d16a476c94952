package io.flotilla.broker.request.rpc.replication;

import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.model.id.PartitionId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Flow control for one replica stream. Thread-safe; closed by its stream.
 *
 * <p>The follower grants credit in bytes, and all partitions of the stream share it. A small fetch response goes to the
 * send queue at once. A large response is held until the send queue is short and more than a quarter of the window is
 * free. A partition that is catching up therefore cannot delay the small responses that acks=all writes wait for.
 */
final class ReplicaWindow {
    private static final int SMALL_BYTES_MAX = 256 << 10;

    private final Consumer<BatchesResponse> sendQueue;

    /** The large responses that wait for their turn, oldest first. */
    private final Map<PartitionId, BatchesResponse> held = new LinkedHashMap<>();

    /**
     * The size of the window: creditBytes returns to this value once the follower has appended every batch that it was
     * sent.
     */
    private long windowBytes;

    /**
     * The bytes of batches that the leader may still send. It is negative after a response that was larger than the
     * credit.
     */
    private long creditBytes;

    /** Bytes of batches in the send queue. */
    private long queuedBytes;

    /**
     * The bytes of small responses that were queued while the oldest held response waited. That response is released
     * once overtakenBytes reaches its own size, so that it cannot starve.
     */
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

    /**
     * Whether the leader may renew a fetch without a request from the follower. It stops when at most an eighth of the
     * window is free, because renewals for a partition that the follower is not appending would use up all credit.
     */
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
