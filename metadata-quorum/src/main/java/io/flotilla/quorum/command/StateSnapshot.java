package io.flotilla.quorum.command;

import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.MetadataRecord;
import io.flotilla.proto.internal.v1.SnapshotHeader;
import io.flotilla.proto.internal.v1.SnapshotTrailer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The controller's state at one log position, and its file format: header, records, checksum.
 *
 * @param term term of the last entry in the image; stored with {@code index} for debugging only
 */
record StateSnapshot(MetadataImage image, long term, long index) {
    private static final int VERSION = 1;
    private static final int REPLAY_BATCH = 1_000;

    /** Writes the state; the caller buffers, fsyncs and closes. Thread-safe, since the state is immutable. */
    void writeTo(OutputStream out) throws IOException {
        List<io.flotilla.model.delta.MetadataRecord> records = new ArrayList<>();
        Snapshot.records(image, records::add);
        CheckedOutputStream checked = new CheckedOutputStream(out, new CRC32C());
        SnapshotHeader.newBuilder()
                .setVersion(VERSION)
                .setHistoryId(image.historyId())
                .setRevision(image.revision())
                .setRaftTerm(term)
                .setRaftIndex(index)
                .setRecordCount(records.size())
                .build()
                .writeDelimitedTo(checked);
        for (io.flotilla.model.delta.MetadataRecord record : records) {
            MetadataRecords.toMessage(record).writeDelimitedTo(checked);
        }
        SnapshotTrailer.newBuilder()
                .setCrc((int) checked.getChecksum().getValue())
                .build()
                .writeDelimitedTo(out);
    }

    /**
     * Reads what {@link #writeTo} wrote.
     *
     * @throws IOException if the data is truncated, corrupt or of another version
     */
    static StateSnapshot read(InputStream in) throws IOException {
        CheckedInputStream checked = new CheckedInputStream(in, new CRC32C());
        SnapshotHeader header = present(SnapshotHeader.parseDelimitedFrom(checked), "header");
        if (header.getVersion() != VERSION) {
            throw new IOException(
                    "the snapshot has version " + header.getVersion() + ", but this release reads version " + VERSION);
        }
        MetadataImage image = MetadataImage.EMPTY;
        List<io.flotilla.model.delta.MetadataRecord> batch = new ArrayList<>();
        try {
            for (long i = 0; i < header.getRecordCount(); i++) {
                MetadataRecord record = present(MetadataRecord.parseDelimitedFrom(checked), "record " + i);
                batch.add(MetadataRecords.ofMessage(record));
                if (batch.size() == REPLAY_BATCH || i == header.getRecordCount() - 1) {
                    image = Replay.all(image, batch);
                    batch.clear();
                }
            }
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "the snapshot of revision " + header.getRevision() + " contains an invalid record", e);
        }
        int crc = (int) checked.getChecksum().getValue();
        if (present(SnapshotTrailer.parseDelimitedFrom(in), "trailer").getCrc() != crc) {
            throw new IOException("the snapshot of revision " + header.getRevision() + " fails its checksum");
        }
        return new StateSnapshot(image.withRevision(header.getRevision()), header.getRaftTerm(), header.getRaftIndex());
    }

    private static <T> T present(@Nullable T part, String name) throws IOException {
        if (part == null) {
            throw new IOException("the snapshot ends before its " + name);
        }
        return part;
    }
}
