package io.flotilla.broker.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import org.junit.jupiter.api.Test;

/** {@link LogView#readAfter} returns what {@link LogView#read} does. */
class ReadAfterTest {
    private static final int ALL = 1 << 20;

    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    @Test
    void followsTheLogAcrossSegments() {
        LogSlice previous = firstAppend();
        while (world.log.view().segmentCount() < 3) {
            world.append(0, Batches.at(1));
            previous = assertSameAsRead(previous, ALL);
        }
        assertThat(previous.nextOffset()).isEqualTo(world.log.logEnd());
        assertThat(assertSameAsRead(previous, ALL).isEmpty()).isTrue();
    }

    @Test
    void respectsMaxBytes() {
        LogSlice previous = firstAppend();
        world.append(0, Batches.at(1), Batches.at(2));

        assertThat(assertSameAsRead(previous, 1).nextOffset()).isEqualTo(2);
    }

    @Test
    void doesNotTrustAPositionFromBeforeATruncation() {
        firstAppend();
        world.append(0, Batches.at(2));
        LogSlice previous = world.log.view().read(0, ALL, 2);
        previous.close();
        world.log.truncateTo(1);
        world.append(1, Batches.at(2, 3, 4), Batches.at(5));

        assertThat(assertSameAsRead(previous, ALL).baseOffset()).isEqualTo(1);
    }

    @Test
    void findsNothingBelowTheLogStart() {
        LogSlice previous = firstAppend();
        world.append(0, Batches.at(1), Batches.at(2));
        world.log.advanceLogStart(2);

        assertThat(world.log.view().readAfter(previous, ALL)).isNull();
    }

    private LogSlice firstAppend() {
        world.append(0, Batches.at(1));
        try (LogSlice slice = world.log.view().read(0, ALL, 1)) {
            return slice;
        }
    }

    private LogSlice assertSameAsRead(LogSlice previous, int maxBytes) {
        LogView view = world.log.view();
        try (LogSlice expected = view.read(previous.nextOffset(), maxBytes, view.logEnd());
                LogSlice actual = view.readAfter(previous, maxBytes)) {
            assertThat(actual.baseOffset()).isEqualTo(expected.baseOffset());
            assertThat(actual.nextOffset()).isEqualTo(expected.nextOffset());
            assertThat(actual.copy()).isEqualTo(expected.copy());
            return actual;
        }
    }
}
