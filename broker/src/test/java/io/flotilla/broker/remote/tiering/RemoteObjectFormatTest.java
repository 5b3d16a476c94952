package io.flotilla.broker.remote.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RestartableLog;
import io.flotilla.broker.storage.dump.DumpEntry;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.sim.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Objects as the writer streams them, and as dump-log reads them. */
class RemoteObjectFormatTest {
    private final PartitionLog log = new RestartableLog("log").log();
    private final List<DumpEntry> entries = new ArrayList<>();

    @Test
    void chunksHoldWholeBatchesOfAnySize() throws IOException {
        append(400_000, 30, 1);
        append(400_000, 10, 1);
        append(2_500_000, 20, 2);
        append(10, 15, 2);

        assertThat(dump(object())).isNull();

        assertThat(field("chunk", "baseOffset")).containsExactly(0L, 2L, 3L);
        assertThat(field("chunk", "maxTimestampMs")).containsExactly(30L, 20L, 15L);
        assertThat(field("epoch", "startOffset")).containsExactly(0L, 2L);
        assertThat(field("batch", "baseOffset")).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void everyFlippedByteAndEveryTruncationIsReportedWithTheObjectsName() throws IOException {
        append(10, 1, 1);
        byte[] object = object();
        for (int i = 0; i < object.length; i++) {
            byte[] flipped = object.clone();
            flipped[i] ^= (byte) 0x80;
            assertThat(dump(flipped)).as("byte %d", i).contains("a.remote");
            assertThat(dump(Arrays.copyOf(object, i))).contains("a.remote");
        }
    }

    @Test
    void theTrailerOfVersionOneIsFixed() {
        assertThat(RemoteObjectFormat.encodeFooter(RemoteFooter.getDefaultInstance()))
                .asHexString()
                .isEqualTo("000000000000000000000001464C524F");
    }

    private void append(int bytes, long timestampMs, int epoch) {
        log.appendAsLeader(
                new RecordBatchBuilder(Codec.NONE, 0)
                        .add(timestampMs, null, new byte[bytes])
                        .build(),
                epoch,
                100);
    }

    private byte[] object() throws IOException {
        try (var writer = new RemoteObjectWriter("orders", new PartitionId(new TopicId(new UUID(1, 1)), 0))) {
            writer.prepare(log.view(), 0, log.logEnd(), 64 << 20);
            return writer.open().readAllBytes();
        }
    }

    private @Nullable String dump(byte[] object) {
        var disk = new SimulatedDisk("bucket");
        try (DiskFile file = disk.create("a.remote")) {
            file.append(ByteBuffer.wrap(object));
        }
        return RemoteObjectDump.dump(disk, "a.remote", false, entries::add);
    }

    private List<Object> field(String kind, String name) {
        return entries.stream()
                .filter(entry -> entry.kind().equals(kind))
                .map(entry -> entry.fields().get(name))
                .toList();
    }
}
