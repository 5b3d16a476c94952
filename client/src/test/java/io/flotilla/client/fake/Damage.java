package io.flotilla.client.fake;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.RecordBatch;

/** Ways to corrupt a stored batch. */
public enum Damage {
    /** Its checksum is wrong. */
    CONTENT {
        @Override
        RecordBatch done(RecordBatch batch) {
            return batch.toBuilder().setCrc(batch.getCrc() ^ 1).build();
        }
    },

    /** Its last offset is too high, which the checksum reveals. */
    LAST_OFFSET {
        @Override
        RecordBatch done(RecordBatch batch) {
            return batch.toBuilder()
                    .setLastOffsetDelta(batch.getLastOffsetDelta() + 1)
                    .build();
        }
    },
    /** Its checksum is correct, but text follows the last record. */
    TRAILING_TEXT {
        @Override
        RecordBatch done(RecordBatch batch) {
            ByteString payload = batch.getPayload().concat(ByteString.copyFromUtf8("hello world"));
            return StoredBatch.withCrc(batch.toBuilder().setPayload(payload).setUncompressedSize(payload.size()));
        }
    },
    /** It is malformed: the checksum field is missing. */
    FORM {
        @Override
        RecordBatch done(RecordBatch batch) {
            return batch.toBuilder().clearCrc().build();
        }
    };

    abstract RecordBatch done(RecordBatch batch);
}
