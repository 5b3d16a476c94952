package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Compares the cleaner's key map with a HashMap, also when it is full. */
class OffsetMapTest {
    @Test
    void returnsTheLastOffsetOfEachKeyAndRejectsNewKeysWhenFull() {
        var random = new Random(4);
        var keys = new OffsetMap(5_000);
        var model = new HashMap<ByteBuffer, Long>();
        for (long offset = 0; offset < 40_000; offset++) {
            var key = new byte[random.nextInt(3)];
            random.nextBytes(key);
            var wrapped = ByteBuffer.wrap(key);
            if (model.containsKey(wrapped) || model.size() < 5_000) {
                assertThat(keys.put(wrapped, offset)).isTrue();
                model.put(wrapped, offset);
            } else {
                assertThat(keys.put(wrapped, offset)).isFalse();
                assertThat(keys.latest(wrapped)).isEqualTo(OffsetMap.NONE);
            }
        }
        assertThat(keys.size()).isEqualTo(5_000);
        model.forEach((key, offset) -> assertThat(keys.latest(key)).isEqualTo(offset));
    }

    @Test
    void takesNoMoreMemoryThanItWasGiven() {
        long bytes = 1 << 20;
        assertThat(new OffsetMap(OffsetMap.keysIn(bytes)).memoryBytes()).isLessThanOrEqualTo(bytes + 24);
        assertThat(OffsetMap.keysIn(128L << 20)).isGreaterThan(5_000_000);
        assertThat(OffsetMap.keysIn(Long.MAX_VALUE)).isPositive();
    }
}
