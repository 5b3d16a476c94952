package io.flotilla.sim.trash;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedSegment;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.node.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Lists the trash of one broker again and again, and reads the segments that are new or have grown. After a restart of
 * the broker it reads all of them again.
 */
final class TrashReader {
    private static final int PAUSE_MS_MAX = 2_000;

    private final TrashClient client;
    private final Node node;
    private final Removals removals;
    private final Consumer<Listing> listener;
    private final Map<Segment, List<StoredBatch>> known = new HashMap<>();

    private record Segment(ReadTrashRequest request, long sizeBytes, IncarnationId readFrom) {}

    TrashReader(TrashClient client, Node node, Removals removals, Consumer<Listing> listener) {
        this.client = client;
        this.node = node;
        this.removals = removals;
        this.listener = listener;
    }

    void readForever() {
        client.stub().within(PAUSE_MS_MAX, this::list);
    }

    private void list() {
        long startNanos = client.stub().process().world().nowNanos();
        Map<PartitionId, Long> logStarts = removals.logStarts(node);
        client.list(node.id(), response -> {
            if (response.isEmpty()) {
                readForever();
                return;
            }
            List<TrashEntry> entries = response.get().getEntriesList();
            IncarnationId incarnation = node.incarnation();
            List<Segment> unread = entries.stream()
                    .flatMap(entry ->
                            entry.getLogsList().stream().flatMap(log -> segments(entry, log, incarnation).stream()))
                    .filter(segment -> !known.containsKey(segment))
                    .toList();
            read(unread.iterator(), () -> {
                listener.accept(new Listing(node.id(), startNanos, logStarts, entries, logs(entries, incarnation)));
                readForever();
            });
        });
    }

    private List<Segment> segments(TrashEntry entry, TrashedLog log, IncarnationId incarnation) {
        List<Segment> segments = new ArrayList<>();
        for (TrashedSegment segment : log.getSegmentsList()) {
            var request = ReadTrashRequest.newBuilder()
                    .setBrokerId(node.id())
                    .setTopic(entry.getTopic().getName())
                    .setEntryId(entry.getId())
                    .setPartition(log.getPartition())
                    .setBaseOffset(segment.getBaseOffset());
            segments.add(new Segment(request.build(), segment.getSizeBytes(), incarnation));
        }
        return segments;
    }

    /** A simulated segment fits in one response. After a failure, the next listing continues. */
    private void read(Iterator<Segment> unread, Runnable then) {
        if (!unread.hasNext()) {
            then.run();
            return;
        }
        Segment segment = unread.next();
        client.read(segment.request(), response -> {
            Optional<ReadTrashResponse> answer = response.filter(found -> TrashClient.isNone(found.getError())
                    || found.getError().getReason().equals(ErrorCode.RESOURCE_NOT_FOUND.name()));
            if (answer.isEmpty()) {
                readForever();
                return;
            }
            if (TrashClient.isNone(answer.get().getError())) {
                List<Long> base = List.of(segment.request().getBaseOffset());
                known.put(
                        segment,
                        StoredLog.of(base, List.of(answer.get().getData().toByteArray()))
                                .batches());
            }
            read(unread, then);
        });
    }

    private List<Listing.Log> logs(List<TrashEntry> entries, IncarnationId incarnation) {
        List<Listing.Log> logs = new ArrayList<>();
        for (TrashEntry entry : entries) {
            for (TrashedLog log : entry.getLogsList()) {
                List<StoredBatch> batches = new ArrayList<>();
                for (Segment segment : segments(entry, log, incarnation)) {
                    // A segment ends where the next begins. Its file may go on with batches that the log has truncated.
                    batches.removeIf(
                            batch -> batch.baseOffset() >= segment.request().getBaseOffset());
                    batches.addAll(known.getOrDefault(segment, List.of()));
                }
                logs.add(new Listing.Log(entry, log, batches));
            }
        }
        return logs;
    }
}
