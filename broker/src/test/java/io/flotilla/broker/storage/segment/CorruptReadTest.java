package io.flotilla.broker.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.scrub.StoredBatchCheck;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A flipped bit never gives a reader a wrong result, and a re-read at the reported offset confirms the corruption. */
class CorruptReadTest {
    private static final String SEGMENT = "p/00000000000000000000.log";

    private final List<CorruptLogException> reports = new ArrayList<>();
    private LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    private void fill() {
        for (int i = 0; i < 40; i++) {
            world.append(0, Batches.at(200 + i, 200 + i));
        }
        world.log.onCorruption(reports::add);
    }

    private void forEachFlip(Runnable check) {
        for (int at = 0; at < world.disk.contentOf(SEGMENT).length; at++) {
            for (int bit : new int[] {0, 1, 7}) {
                world.disk.flipBit(SEGMENT, at, bit);
                reports.clear();
                assertThatCode(check::run).as("byte %d, bit %d", at, bit).doesNotThrowAnyException();
                world.disk.flipBit(SEGMENT, at, bit);
            }
        }
    }

    private void assertConfirmed() {
        assertThat(reports).isNotEmpty();
        var check = StoredBatchCheck.of(world.log.view(), reports.get(0).offset(), world.log.logEnd(), 1);
        assertThat(check.corruption()).isNotNull();
        assertThat(check.corruption().offset()).isGreaterThanOrEqualTo(world.log.logStart());
    }

    @Test
    void aTimestampSearchIsRightOrReportsCorruption() {
        fill();
        forEachFlip(() -> {
            try {
                assertThat(world.log
                                .view()
                                .findByTimestamp(205, 80)
                                .orElseThrow()
                                .offset())
                        .isEqualTo(10);
            } catch (CorruptLogException e) {
                assertConfirmed();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void aFetchReturnsOnlyIntactBatches(long logStart) {
        fill();
        world.log.advanceLogStart(logStart);
        byte[] intact = world.disk.contentOf(SEGMENT);
        forEachFlip(() -> {
            try (var slice = world.log.view().read(logStart, 1 << 20, 80)) {
                byte[] served = drain(VerifiedSlice.of(slice));
                assertThat(served).isEqualTo(Arrays.copyOf(intact, served.length));
                if (reports.isEmpty()) { // the corrupt batch seemed not to fit, so the next fetch starts with it
                    VerifiedSlice.of(world.log.view().read(slice.nextOffset(), 1 << 20, 80))
                            .close();
                }
            } catch (CorruptLogException e) {
                assertThat(e).hasMessageContaining(SEGMENT);
            }
            assertConfirmed();
        });
    }

    @Test
    void slicesAreVerifiedEvenIfTheyExceedOrShareTheThreadsBuffer() {
        world = new LogOnDisk(LogConfig.DEFAULT);
        world.append(0, Batches.ofBytes((1 << 20) - 150), Batches.ofBytes(2_500_000), Batches.ofBytes(10));
        world.log.onCorruption(reports::add);
        var view = world.log.view();

        try (var all = VerifiedSlice.of(view.read(0, 8 << 20, 3));
                var first = VerifiedSlice.of(view.read(0, 1, 3))) {
            assertThat(drain(all)).isEqualTo(world.disk.contentOf(SEGMENT));
            byte[] firstBatch = drain(first);

            world.disk.flipBit(SEGMENT, 3_000_000, 0);
            assertThat(drain(VerifiedSlice.of(view.read(0, 8 << 20, 3)))).isEqualTo(firstBatch);
            assertConfirmed();
        }
    }

    @Test
    void aSliceSentRightAfterVerificationIsNotReadFromDiskAgain() {
        fill();
        byte[] intact = world.disk.contentOf(SEGMENT);
        try (var verified = VerifiedSlice.of(world.log.view().read(0, 1 << 20, 80))) {
            world.disk.flipBit(SEGMENT, 100, 0);

            assertThat(drain(verified)).isEqualTo(intact);
        }
    }

    private static byte[] drain(VerifiedSlice slice) {
        var bytes = new ByteArrayOutputStream();
        assertThatCode(() -> slice.writeTo(bytes, 0, new byte[1_000])).doesNotThrowAnyException();
        return bytes.toByteArray();
    }
}
