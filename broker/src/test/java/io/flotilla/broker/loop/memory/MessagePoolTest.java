package io.flotilla.broker.loop.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.memory.MessagePool.Lease;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.model.wire.SplicedMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MessagePoolTest {
    private final MessagePool pool = new MessagePool(100, 2);

    @Test
    void messageAboveHalfASlabGoesToTheHeap() {
        assertThat(read(50, 1).bytes().isDirect()).isTrue();
        assertThat(read(51, 1).bytes().isDirect()).isFalse();
    }

    @Test
    void fullPoolUsesTheHeapUntilAllMessagesOfASlabAreReleased() {
        List<Lease> held = List.of(read(50, 1), read(50, 2), read(50, 3), read(50, 4));
        held.get(0).close();
        assertThat(read(50, 5).bytes().isDirect()).isFalse();

        held.get(1).close();
        assertThat(read(50, 6).bytes().isDirect()).isTrue();
    }

    @Test
    void closingALeaseTwiceDoesNotReleaseASharedLease() {
        Lease first = read(10, 1);
        Lease shared = first.share();
        first.close();
        first.close();
        read(10, 2);

        assertThat(contents(shared)).containsOnly(1);
    }

    @Test
    void openMessagesAreNeverOverwritten() {
        var random = new SplittableRandom(1);
        List<Lease> open = new ArrayList<>();
        for (int step = 0; step < 10_000; step++) {
            if (open.size() < random.nextInt(12)) {
                int length = 1 + random.nextInt(60);
                open.add(read(length, length));
            } else if (!open.isEmpty()) {
                Lease lease = open.remove(random.nextInt(open.size()));
                assertThat(contents(lease))
                        .as("step %d", step)
                        .containsOnly(lease.bytes().limit());
                lease.close();
            }
        }
    }

    private Lease read(int length, int value) {
        byte[] message = new byte[length];
        Arrays.fill(message, (byte) value);
        return pool.read(new SplicedMessage(message, RegionBytes.NONE));
    }

    private static byte[] contents(Lease lease) {
        byte[] bytes = new byte[lease.bytes().limit()];
        lease.bytes().get(0, bytes);
        return bytes;
    }
}
