package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ParkedKeysTest {

    @Test
    void keysOfOneBucketKeepTheirOwnFirstOffsets() {
        var keys = new ParkedKeys();
        long[] hashes = {1 + 1_021, 1 - 1_021, 1};
        for (long offset : new long[] {4, 0, 8, 3, 7, 2, 6, 1, 5}) {
            keys.add(hashes[(int) offset % 3], offset);
        }

        for (long offset = 0; offset < 9; offset++) {
            long hash = hashes[(int) offset % 3];
            assertThat(keys.firstOffset(hash)).isEqualTo(offset);
            keys.remove(hash, offset);
            assertThat(keys.firstOffset(hash)).isEqualTo(offset < 6 ? offset + 3 : Long.MAX_VALUE);
        }
    }
}
