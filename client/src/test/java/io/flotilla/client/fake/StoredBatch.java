package io.flotilla.client.fake;

import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordBatches;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Adds the checksums that a stored batch has. */
final class StoredBatch {
    private StoredBatch() {}

    /** The batch with the checksum over the fields that the broker assigned. */
    static RecordBatch withHeaderCrc(RecordBatch batch) {
        byte[] entry = RecordBatches.newBuilder().addBatches(batch).build().toByteArray();
        BatchView view = BatchView.at(ByteBuffer.wrap(entry), 0);
        BatchPatch.assign(view, batch.getBaseOffset(), batch.getLeaderEpoch(), batch.getAppendTimeMs());
        return batch.toBuilder().setHeaderCrc(view.headerCrc()).build();
    }

    /** The batch with a checksum that matches its content, however invalid that is. */
    static RecordBatch withCrc(RecordBatch.Builder batch) {
        CRC32C crc = new CRC32C();
        crc.update(batch.clone()
                .clearBaseOffset()
                .clearLeaderEpoch()
                .clearAppendTimeMs()
                .clearHeaderCrc()
                .clearCrc()
                .build()
                .toByteArray());
        return batch.setCrc((int) crc.getValue()).build();
    }
}
