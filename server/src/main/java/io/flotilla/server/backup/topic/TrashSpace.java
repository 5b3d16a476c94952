package io.flotilla.server.backup.topic;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.ListTrashResponse;
import io.flotilla.proto.v1.ReleaseTrashRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashRoom;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Keeps a restore within the brokers' disks. It proceeds in steps. After each, a moving restore has the trash delete
 * what the new topic has committed, and every restore stops unless the next step fits. Thread-safe; methods block, and
 * throw {@link FlotillaException}.
 */
final class TrashSpace {
    /** Each step rewrites the entries, so their number is fixed. */
    private static final int STEPS = 64;

    private static final long STEP_BYTES_MIN = 512 << 10;

    private static final int INODES_PER_LOG = 2;
    private static final int INODES_PER_CLOSED_SEGMENT = 3;

    private final TrashAdmin trash;

    /** By broker and entry id, what the trash has yet to delete. */
    private final Map<List<Object>, ReleaseTrashRequest.Builder> pending = new LinkedHashMap<>();

    /** The brokers that answer and have a replica of the new topic or of its source, which asking them holds. */
    private final Set<Integer> brokers = new TreeSet<>();

    private ByteString topicId = ByteString.EMPTY;
    private boolean moves;
    private long stepBytes;
    private long bytesInStep;

    TrashSpace(TrashAdmin trash) {
        this.trash = trash;
    }

    /** Whether a second copy could fill a disk beyond what the trash usually allows, and the brokers can avoid it. */
    boolean shouldMove(List<Integer> all, List<TrashedPartition> partitions) {
        long bytes = sizeBytes(partitions);
        List<ListTrashResponse> responses = all.stream().map(this::rooms).toList();
        return responses.stream().allMatch(ListTrashResponse::getCanRelease)
                && responses.stream()
                        .flatMap(response -> response.getRoomsList().stream())
                        .anyMatch(room -> room.getSpareBytes() < bytes);
    }

    /**
     * Throws unless each broker has inodes for as large a share of the topic as any had of its source. The topic takes
     * them as soon as it is created, so this cannot wait for its placement.
     */
    void checkInodes(List<Integer> answering, List<TrashedPartition> partitions) {
        Map<Integer, Long> needed = new TreeMap<>();
        for (TrashedPartition partition : partitions) {
            Map<Integer, Long> segments = new TreeMap<>();
            partition
                    .replicas()
                    .forEach(replica -> segments.merge(
                            replica.brokerId, replica.segmentSizes().count(), Long::sum));
            segments.forEach((broker, count) -> needed.merge(
                    broker, INODES_PER_LOG + INODES_PER_CLOSED_SEGMENT * Math.max(0, count - 1), Long::sum));
        }
        long inodes = needed.values().stream().reduce(0L, Math::max);
        for (int broker : answering) {
            trash.rooms(broker).getRoomsList().stream()
                    .map(TrashRoom::getMaxInodes)
                    .reduce(LongMath::saturatedAdd)
                    .ifPresent(room -> require(broker, inodes, room, "inodes"));
        }
    }

    private static long sizeBytes(List<TrashedPartition> partitions) {
        return partitions.stream().mapToLong(TrashedPartition::sizeBytes).sum();
    }

    /** @param silent the brokers that cannot be asked */
    synchronized void begin(Topic topic, boolean moving, List<TrashedPartition> partitions, Set<Integer> silent) {
        topicId = topic.getId();
        moves = moving;
        long bytes = sizeBytes(partitions);
        stepBytes = Math.max(Math.min(bytes, STEP_BYTES_MIN), bytes / STEPS);
        topic.getPartitionsList().forEach(partition -> brokers.addAll(partition.getReplicasList()));
        partitions.forEach(partition -> partition.replicas().forEach(replica -> brokers.add(replica.brokerId)));
        brokers.removeAll(silent);
    }

    /** Throws unless each broker has room for the most that a whole restore adds to it at any time. */
    synchronized void checkPlan(Topic topic, List<TrashedPartition> partitions) {
        Map<Integer, Long> added = new TreeMap<>();
        Map<Integer, Long> peaks = new TreeMap<>();
        for (TrashedPartition partition : partitions) {
            Map<Integer, Long> freed = new TreeMap<>();
            long segmentBytes = 0;
            for (TrashedReplica replica : partition.replicas()) {
                if (moves && replica.isMovable()) {
                    freed.merge(replica.brokerId, replica.segmentSizes().sum(), Long::sum);
                    segmentBytes = replica.segmentSizes().reduce(segmentBytes, Math::max);
                }
            }
            long size = partition.sizeBytes();
            for (int broker : topic.getPartitions(partition.number()).getReplicasList()) {
                long before = added.getOrDefault(broker, 0L);
                long during = Math.min(size, size - freed.getOrDefault(broker, 0L) + segmentBytes);
                peaks.merge(broker, before + during + (moves ? 2 * stepBytes : 0), Math::max);
                added.put(broker, before + size);
            }
            freed.forEach((broker, bytes) -> added.merge(broker, -bytes, Long::sum));
        }
        for (int broker : brokers) {
            rooms(broker).getRoomsList().stream()
                    .map(TrashRoom::getMaxBytes)
                    .reduce(Long::sum)
                    .ifPresent(room -> require(broker, peaks.getOrDefault(broker, 0L), room, "bytes"));
        }
    }

    /** Counts bytes that were read for the new topic. If true, commit them and call {@link #nextStep}. */
    synchronized boolean isStepDone(long bytes) {
        bytesInStep += bytes;
        if (bytesInStep <= stepBytes) {
            return false;
        }
        bytesInStep = 0;
        return true;
    }

    /** Notes that the new topic has committed the partition that far. Returns whether the trash will give it up. */
    synchronized boolean move(TrashedPartition partition, TrashMove progress) {
        for (TrashedReplica replica : partition.replicas()) {
            if (moves && replica.log.getStartOffset() < progress.getEndOffset() && replica.mayRelease()) {
                pending.computeIfAbsent(
                                List.of(replica.brokerId, replica.entry.getId()),
                                first -> ReleaseTrashRequest.newBuilder()
                                        .setBrokerId(replica.brokerId)
                                        .setEntryId(replica.entry.getId()))
                        .putMoves(
                                partition.number(),
                                progress.toBuilder().setTopicId(topicId).build());
                replica.onMoved(progress);
            }
        }
        return moves;
    }

    synchronized void release() {
        for (ReleaseTrashRequest.Builder request : pending.values()) {
            check(request.getBrokerId(), trash.release(request.build()).getError());
        }
        pending.clear();
    }

    synchronized void nextStep() {
        release();
        for (int broker : brokers) {
            ListTrashResponse response = trash.rooms(broker);
            if (moves) { // a copy goes on without a broker that fails
                check(broker, response.getError());
            }
            response.getRoomsList().stream()
                    .filter(TrashRoom::getRestoring)
                    .forEach(room -> require(broker, stepBytes, room.getMaxBytes(), "bytes"));
        }
    }

    private ListTrashResponse rooms(int broker) {
        ListTrashResponse response = trash.rooms(broker);
        check(broker, response.getError());
        return response;
    }

    private static void check(int broker, Error error) {
        if (!error.equals(Error.getDefaultInstance())) {
            FlotillaError cause = Errors.ofMessage(error);
            throw FlotillaError.notApplied(cause.code(), "on broker " + broker + ", " + cause.message())
                    .exception();
        }
    }

    private static void require(int broker, long needed, long room, String unit) {
        if (needed > room) {
            throw FlotillaError.notApplied(
                            ErrorCode.KAFKA_STORAGE_ERROR,
                            "the restore needs " + needed + " more " + unit + " on broker " + broker
                                    + ", which has room for "
                                    + room + " before it evicts other entries or refuses writes. Free space there, or"
                                    + " purge other topics from the trash")
                    .exception();
        }
    }
}
