package io.flotilla.broker.coordinator.kv.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a snapshot starts, and how much of the log it lets go. Each has two chunks. */
class KvSnapshotsTest {
    private final KvFixture store = new KvFixture(new KvSettings(65_536, 16_384, 1L << 30));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSnapshotTrimsTheLogToTheStartOfTheOneBefore(boolean failOver) {
        long previous = 0;
        for (int round = 0; round < 4; round++) {
            store.write("/a", "v".repeat(9_000));
            assertThat(store.core.isChunkDue()).as("after half of the history").isFalse();
            store.write("/b", "v".repeat(9_000));

            long start = writeSnapshot();

            assertThat(store.log.firstKey()).isEqualTo(previous);
            previous = start;
            if (failOver) {
                store.failOver();
            }
        }
    }

    @Test
    void anInterruptedSnapshotIsStartedAgainAtOnceAndTheLogKeepsTheLastCompleteOne() {
        fillHistory();
        long complete = writeSnapshot();
        fillHistory();
        for (int leader = 0; leader < 2; leader++) {
            store.writeChunkIfDue();
            store.failOver();
            assertThat(store.core.isChunkDue()).isTrue();
        }

        long repeated = writeSnapshot();
        assertThat(store.log.firstKey()).isEqualTo(complete);

        store.failOver();
        assertThat(store.core.isChunkDue()).isFalse();
        fillHistory();
        writeSnapshot();
        assertThat(store.log.firstKey()).isEqualTo(repeated);
    }

    private void fillHistory() {
        store.write("/a", "v".repeat(9_000));
        store.write("/b", "v".repeat(9_000));
    }

    /** Returns the offset of its first chunk. */
    private long writeSnapshot() {
        long start = store.log.lastKey() + 1;
        for (int chunk = 0; chunk < 2; chunk++) {
            assertThat(store.core.isChunkDue()).isTrue();
            store.writeChunkIfDue();
        }
        assertThat(store.core.isChunkDue()).isFalse();
        return start;
    }
}
