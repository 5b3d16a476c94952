package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.storage.dump.DumpEntry;
import io.flotilla.broker.storage.dump.SegmentDump;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteFooter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Validates and dumps a local copy of a tiered object. */
public final class RemoteObjectDump {
    public static final String SUFFIX = ".remote";

    private static final int FOOTER_BYTES_MAX = 16 << 20;

    private RemoteObjectDump() {}

    /** Returns a description of any corruption, or null. */
    public static @Nullable String dump(Disk disk, String path, boolean deep, Consumer<DumpEntry> out) {
        String name = disk.name() + "/" + path;
        try (DiskFile file = disk.open(path)) {
            int length = RemoteObjectFormat.footerLength(tail(file, 0), name);
            byte[] tail = tail(file, Math.max(0, Math.min(length, FOOTER_BYTES_MAX)));
            RemoteFooter footer = RemoteObjectFormat.decodeFooter(tail, name);
            dumpFooter(footer, out);
            long expected = footer.getChunksList().stream()
                    .mapToLong(RemoteChunk::getSizeBytes)
                    .sum();
            long actual = file.size() - tail.length;
            return expected == 0 || expected != actual
                    ? name + " has " + actual + " bytes of batches, and its footer lists " + expected
                    : new SegmentDump(disk, deep, out)
                            .dump(path, footer.getChunks(0).getBaseOffset(), actual);
        } catch (ObjectStoreException e) {
            return e.getMessage();
        }
    }

    private static byte[] tail(DiskFile file, int footerLength) {
        var bytes = ByteBuffer.allocate((int) Math.min(file.size(), footerLength + RemoteObjectFormat.TRAILER_BYTES));
        file.read(file.size() - bytes.capacity(), bytes);
        return bytes.array();
    }

    private static void dumpFooter(RemoteFooter footer, Consumer<DumpEntry> out) {
        out.accept(DumpEntry.of("object")
                .with("version", RemoteObjectFormat.VERSION)
                .with("topic", footer.getTopic())
                .with("partition", footer.getPartition())
                .with("nextOffset", footer.getNextOffset()));
        for (RemoteChunk chunk : footer.getChunksList()) {
            out.accept(DumpEntry.of("chunk")
                    .with("baseOffset", chunk.getBaseOffset())
                    .with("sizeBytes", chunk.getSizeBytes())
                    .with("maxTimestampMs", chunk.getMaxTimestampMs()));
        }
        for (EpochStart start : footer.getEpochsList()) {
            out.accept(DumpEntry.of("epoch")
                    .with("leaderEpoch", start.getEpoch())
                    .with("startOffset", start.getStartOffset()));
        }
        for (RemoteAbort abort : footer.getAbortsList()) {
            out.accept(DumpEntry.of("abort")
                    .with("producerId", abort.getProducerId())
                    .with("firstOffset", abort.getFirstOffset())
                    .with("markerOffset", abort.getMarkerOffset()));
        }
    }
}
