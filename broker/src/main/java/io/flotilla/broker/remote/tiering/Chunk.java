package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.storage.segment.MarkerIndex;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteFooter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Whole batches of an object, as its footer describes them.
 *
 * @param aborts the number of aborted transactions that overlap them
 * @param laterAborts those whose markers follow them, by marker offset
 */
record Chunk(
        String key,
        RemoteOffset start,
        long nextOffset,
        long position,
        int sizeBytes,
        long maxTimestampMs,
        int aborts,
        List<MarkerIndex.Abort> laterAborts) {

    static List<Chunk> allOf(String key, ManifestId id, RemoteFooter footer) {
        List<Chunk> chunks = new ArrayList<>();
        long position = 0;
        for (RemoteChunk chunk : footer.getChunksList()) {
            int following = chunks.size() + 1;
            long next = following < footer.getChunksCount()
                    ? footer.getChunks(following).getBaseOffset()
                    : footer.getNextOffset();
            List<RemoteAbort> aborts = footer.getAbortsList().stream()
                    .filter(abort -> abort.getFirstOffset() < next && abort.getMarkerOffset() >= chunk.getBaseOffset())
                    .toList();
            List<MarkerIndex.Abort> later = aborts.stream()
                    .filter(abort -> abort.getMarkerOffset() >= next)
                    .map(abort -> new MarkerIndex.Abort(
                            abort.getProducerId(), abort.getFirstOffset(), abort.getMarkerOffset()))
                    .sorted(Comparator.comparingLong(MarkerIndex.Abort::markerOffset))
                    .toList();
            var start = new RemoteOffset(id, chunk.getBaseOffset());
            chunks.add(new Chunk(
                    key, start, next, position, chunk.getSizeBytes(), chunk.getMaxTimestampMs(), aborts.size(), later));
            position += chunk.getSizeBytes();
        }
        return chunks;
    }

    RemoteOffset end() {
        return start.withOffset(nextOffset);
    }
}
