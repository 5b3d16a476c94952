package io.flotilla.broker.storage.dump;

import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Validates and dumps the batches of a segment, optionally with their records. */
public final class SegmentDump {
    private final Disk disk;
    private final boolean deep;
    private final Consumer<DumpEntry> out;

    /** The last record parse error in the current segment. */
    private @Nullable String unreadable;

    public SegmentDump(Disk disk, boolean deep, Consumer<DumpEntry> out) {
        this.disk = disk;
        this.deep = deep;
        this.out = out;
    }

    /** Reads at most {@code bytesMax}. Returns a description of any corruption, or null. */
    public @Nullable String dump(String path, long baseOffset, long bytesMax) {
        unreadable = null;
        try (var file = disk.open(path)) {
            var scan = new SegmentScan(file, 0, baseOffset, 0);
            var defect = scan.runWhile(bytes -> true, batch -> {
                dump(scan.position(), batch);
                return scan.position() + batch.sizeBytes() < bytesMax;
            });
            return defect == null
                    ? unreadable
                    : disk.name() + "/" + path + " at byte " + scan.position() + " of " + file.size() + ", offset "
                            + scan.nextOffset() + ": " + defect;
        }
    }

    private void dump(long position, BatchView batch) {
        out.accept(DumpEntry.of("batch")
                .with("position", position)
                .with("baseOffset", batch.baseOffset())
                .with("lastOffset", batch.lastOffset())
                .with("count", batch.recordCount())
                .with("leaderEpoch", batch.leaderEpoch())
                .with("producerId", batch.producerId())
                .with("producerEpoch", batch.producerEpoch())
                .with("baseSequence", batch.baseSequence())
                .with("lastSequence", batch.lastSequence())
                .with("codec", LogDump.name(batch.codec()))
                .with("sizeBytes", batch.sizeBytes())
                .with("uncompressedBytes", batch.uncompressedSize())
                .with("baseTimestampMs", batch.baseTimestampMs())
                .with("maxTimestampMs", batch.maxTimestampMs())
                .with("timestampType", batch.hasAppendTimestamps() ? "LogAppendTime" : "CreateTime")
                .with("appendTimeMs", batch.appendTimeMs())
                .with("isTransactional", batch.isTransactional())
                .with("isControl", batch.isControl())
                .with("crc", Integer.toUnsignedLong(batch.crc()))
                .with("encoding", batch.isKafkaEncoded() ? "kafka" : "protobuf"));
        if (TransactionMarker.isMarker(batch)) {
            var marker = TransactionMarker.of(batch);
            out.accept(DumpEntry.of("marker")
                    .with("offset", batch.baseOffset())
                    .with("endTxnMarker", marker.commit() ? "COMMIT" : "ABORT")
                    .with("coordinatorEpoch", marker.coordinatorEpoch())
                    .with("transactionEpoch", marker.transactionEpoch())
                    .with("transactionNumber", marker.number())
                    .with("firstOffset", marker.firstOffset()));
        } else if (deep) {
            dumpRecords(batch);
        }
    }

    private void dumpRecords(BatchView batch) {
        try {
            var records = RecordReader.of(batch);
            while (records.next()) {
                var entry = DumpEntry.of("record")
                        .with("offset", records.offset())
                        .with("timestampMs", records.timestampMs());
                entry = withBytes(entry, "key", records.key());
                entry = withBytes(entry, "value", records.value());
                if (records.headerCount() > 0) {
                    entry = entry.with("headers", headers(records.headers()));
                }
                out.accept(entry);
            }
        } catch (CorruptBatchException e) {
            unreadable = "the records of " + batch + ": " + e.getMessage();
        }
    }

    private static List<String> headers(List<RecordHeader> headers) {
        return headers.stream()
                .map(header -> {
                    var value = header.value();
                    return header.key() + "=" + (value == null ? "null" : text(value));
                })
                .toList();
    }

    /** Omits the field for null, to distinguish it from empty. */
    private static DumpEntry withBytes(DumpEntry entry, String name, @Nullable ByteBuffer bytes) {
        return bytes == null ? entry : entry.with(name, text(bytes));
    }

    /** The bytes as text if they are valid UTF-8, otherwise as {@code 0x} and hexadecimal digits. */
    private static String text(ByteBuffer bytes) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(bytes.duplicate()).toString();
        } catch (CharacterCodingException notText) {
            var copy = new byte[bytes.remaining()];
            bytes.duplicate().get(copy);
            return "0x" + HexFormat.of().formatHex(copy);
        }
    }
}
