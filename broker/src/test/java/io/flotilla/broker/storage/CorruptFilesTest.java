package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.scrub.StoredBatchCheck;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Corrupts a log's files at every position. A reader must get the original batches or an error, never wrong or missing
 * batches.
 */
class CorruptFilesTest {
    private static final int BATCHES = 60;
    private static final int BLOCK_BYTES = 64;

    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);
    private List<ByteBuffer> written;

    /** After a clean shutdown, recovery reads no batches, so readers must detect the corruption. */
    @BeforeEach
    void fillAndStop() {
        for (int i = 0; i < BATCHES; i++) {
            world.append(i / 25, Batches.from(i % 3, 0, i / 3 * 2, 2));
        }
        written = world.content();
        world.log.flushForShutdown();
        world.checkpoint();
        world.disk.kill();
        assertThat(segments()).hasSizeGreaterThan(3);
    }

    private List<String> segments() {
        return world.disk.list("p").stream()
                .filter(name -> name.endsWith(LogFileNames.SEGMENT))
                .map(name -> "p/" + name)
                .toList();
    }

    private static void overwrite(SimulatedDisk disk, String path, byte[] content) {
        disk.delete(path);
        try (var file = disk.create(path)) {
            file.append(ByteBuffer.wrap(content));
            file.sync();
        }
        disk.syncDirectory("p");
    }

    /** Corrupts a copy of the disk, reads its whole log as a consumer would, and returns whether that was detected. */
    private boolean isDetected(Consumer<SimulatedDisk> corruptor) {
        var disk = world.disk.copy();
        corruptor.accept(disk);
        var log = world.open(disk);
        var found = new ArrayList<ByteBuffer>();
        boolean refused = false;
        try {
            read(log, found);
        } catch (CorruptLogException e) {
            refused = true;
        }
        for (int i = 0; i < found.size(); i++) {
            assertThat(found.get(i)).as("batch %d", i).isEqualTo(written.get(i));
        }
        boolean detected = log.corruption() != null || refused;
        assertThat(found.size() == written.size() || detected).isTrue();
        return detected;
    }

    private static void read(PartitionLog log, List<ByteBuffer> found) {
        long offset = log.logStart();
        while (offset < log.logEnd()) {
            try (var slice = log.view().read(offset, 300, Long.MAX_VALUE)) {
                var region = slice.copy();
                if (BatchCheck.storedRegion(region) != null) { // a CRC failure triggers the broker's own check
                    var check = StoredBatchCheck.of(log.view(), offset, log.logEnd(), 300);
                    assertThat(check.corruption()).isNotNull();
                    throw new CorruptLogException(offset, check.corruption().description());
                }
                BatchRegion.of(region).forEach(batch -> found.add(batch.entry()));
                offset = slice.nextOffset();
            }
        }
    }

    @Test
    void intactLogIsReadCompletely() {
        assertThat(isDetected(disk -> {})).isFalse();
    }

    @Test
    void zeroedBlockIsDetected() {
        for (var path : segments()) {
            int size = world.disk.contentOf(path).length;
            for (int from = 0; from < size; from += 13) {
                int start = from;
                assertThat(isDetected(disk -> {
                            var content = disk.contentOf(path);
                            Arrays.fill(content, start, Math.min(size, start + BLOCK_BYTES), (byte) 0);
                            overwrite(disk, path, content);
                        }))
                        .as("%s from byte %d", path, start)
                        .isTrue();
            }
        }
    }

    @Test
    void flippedBitIsDetected() {
        for (var path : segments()) {
            for (int at = 0; at < world.disk.contentOf(path).length; at += 3) {
                int flipped = at;
                assertThat(isDetected(disk -> disk.flipBit(path, flipped, flipped % 8)))
                        .as("%s at byte %d", path, at)
                        .isTrue();
            }
        }
    }

    @Test
    void truncatedLastBatchIsDetected() {
        String last = segments().get(segments().size() - 1);
        int batch = written.get(written.size() - 1).remaining();
        for (int bytes = 1; bytes <= batch; bytes++) {
            int cut = bytes;
            assertThat(isDetected(disk -> {
                        var content = disk.contentOf(last);
                        overwrite(disk, last, Arrays.copyOf(content, content.length - cut));
                    }))
                    .as("%d bytes less", bytes)
                    .isTrue();
        }
    }

    /** A backup restored under the wrong name. It has the same size, so the index seems to match. */
    @Test
    void segmentWithAnotherSegmentsContentIsDetected() {
        var segments = segments();
        for (int to = 0; to < segments.size(); to++) {
            for (int from = 0; from < segments.size(); from++) {
                var target = segments.get(to);
                var source = segments.get(from);
                if (to != from) {
                    assertThat(isDetected(disk -> overwrite(disk, target, disk.contentOf(source))))
                            .as("%s is %s", target, source)
                            .isTrue();
                }
            }
        }
    }

    @Test
    void earlierVersionOfASegmentIsDetected() {
        for (var path : segments()) {
            int batch = written.get(0).remaining();
            int size = world.disk.contentOf(path).length;
            for (int bytes = batch; bytes < size; bytes += batch) {
                int earlier = bytes;
                assertThat(isDetected(disk -> overwrite(disk, path, Arrays.copyOf(disk.contentOf(path), earlier))))
                        .as("%s of %d bytes", path, earlier)
                        .isTrue();
            }
        }
    }

    @Test
    void corruptOrMissingIndexFilesDoNotAffectReads() {
        var indexFiles = world.disk.list("p").stream()
                .filter(name -> !name.endsWith(LogFileNames.SEGMENT))
                .map(name -> "p/" + name)
                .toList();
        assertThat(indexFiles).hasSizeGreaterThan(5);
        for (var path : indexFiles) {
            assertThat(isDetected(disk -> disk.delete(path))).as(path).isFalse();
            for (var other : indexFiles) {
                assertThat(isDetected(disk -> overwrite(disk, path, disk.contentOf(other))))
                        .as("%s is %s", path, other)
                        .isFalse();
            }
            for (int at = 0; at < world.disk.contentOf(path).length; at++) {
                int flipped = at;
                assertThat(isDetected(disk -> disk.flipBit(path, flipped, flipped % 8)))
                        .as("%s at byte %d", path, at)
                        .isFalse();
            }
        }
    }
}
