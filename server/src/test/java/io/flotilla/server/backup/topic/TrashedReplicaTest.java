package io.flotilla.server.backup.topic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TrashedReplicaTest {
    /** A truncation to the log start replaces the segment, so the trash's link to it keeps the diverged batch. */
    @Test
    void batchThatTheLogTruncatedAfterItsSegmentWasLinkedIsNotRead() {
        var files = new TreeMap<>(Map.of(0L, batch(0, 0).concat(batch(1, 0)), 1L, batch(1, 2)));
        var log = TrashedLog.newBuilder().setEndOffset(2).setLogEndOffset(2);
        files.forEach(
                (base, file) -> log.addSegmentsBuilder().setBaseOffset(base).setSizeBytes(file.size()));
        var replica = new TrashedReplica(
                1,
                TrashEntry.getDefaultInstance(),
                log.build(),
                request -> ReadTrashResponse.newBuilder()
                        .setData(files.getOrDefault(request.getBaseOffset(), ByteString.EMPTY)
                                .substring((int) request.getPosition()))
                        .build());
        List<Integer> leaderEpochs = new ArrayList<>();

        replica.scan(0, 2, batch -> leaderEpochs.add(batch.leaderEpoch()));

        assertThat(leaderEpochs).containsExactly(0, 2);
    }

    private static ByteString batch(long offset, int leaderEpoch) {
        ByteBuffer bytes = new RecordBatchBuilder(Codec.NONE, 64)
                .add(1_000, null, new byte[1])
                .build();
        BatchPatch.assign(BatchView.at(bytes, bytes.position()), offset, leaderEpoch, 1_000);
        return ByteString.copyFrom(bytes);
    }
}
