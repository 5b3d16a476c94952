package io.flotilla.fuzz;

import com.google.protobuf.ByteString;
import io.flotilla.model.record.Codec;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.xerial.snappy.SnappyOutputStream;

/** Batches of the same 200 KB of records, compressed as the libraries of other clients do it. */
public final class ForeignBatches {
    private ForeignBatches() {}

    public static byte[] records() {
        var records = RecordSet.newBuilder();
        for (int i = 0; i < 100; i++) {
            records.addRecordsBuilder()
                    .setOffsetDelta(i)
                    .setValue(ByteString.copyFromUtf8(("value " + i + ". ").repeat(200)));
        }
        return records.build().toByteArray();
    }

    /** The output of Python's lz4.frame.compress with its defaults. */
    public static RecordBatch.Builder linkedLz4() {
        try (var fixture = ForeignBatches.class.getResourceAsStream("/batches/python-linked.lz4")) {
            return batch(Codec.LZ4, ByteString.readFrom(fixture));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static RecordBatch.Builder xerialSnappy() {
        var framed = ByteString.newOutput();
        try (var stream = new SnappyOutputStream(framed)) {
            stream.write(records());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return batch(Codec.SNAPPY, framed.toByteString());
    }

    private static RecordBatch.Builder batch(Codec codec, ByteString payload) {
        return RecordBatch.newBuilder()
                .setAttributes(codec.id())
                .setRecordCount(100)
                .setLastOffsetDelta(99)
                .setUncompressedSize(records().length)
                .setProducerId(-1)
                .setProducerEpoch(-1)
                .setBaseSequence(-1)
                .setBaseTimestampMs(-1)
                .setMaxTimestampMs(-1)
                .setPayload(payload);
    }
}
