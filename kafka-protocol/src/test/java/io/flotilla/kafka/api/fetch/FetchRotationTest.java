package io.flotilla.kafka.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.api.TopicReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FetchRotationTest {
    private final AtomicLong usedBytes = new AtomicLong();
    private final MemoryPool pool = new MemoryPool(1_000, usedBytes::addAndGet);
    private final List<FetchedPartition> partitions = IntStream.range(0, 4)
            .mapToObj(index -> new SessionPartition.Key(new TopicReference("orders", Optional.empty()), index))
            .map(key -> new FetchedPartition(new SessionPartition(key, changed -> {}), (short) 12, false, ""))
            .toList();

    @Test
    void connectionWithoutMemoryStillServesEveryPartition() {
        assertThat(serve(new FetchRotation(pool), 8)).containsExactly(0, 1, 2, 3, 0, 1, 2, 3);
        long ofOneConnection = usedBytes.get();

        assertThat(serve(new FetchRotation(pool), 40)).contains(0, 1, 2, 3);
        assertThat(usedBytes.get()).isPositive().isEqualTo(ofOneConnection);
    }

    @Test
    void closeReleasesTheMemoryEvenIfAFetchEndsLater() {
        var rotation = new FetchRotation(pool);
        serve(rotation, 2);
        assertThat(usedBytes).hasPositiveValue();

        rotation.close();
        assertThat(usedBytes).hasValue(0);
        serve(rotation, 1);
        assertThat(usedBytes).hasValue(0);
    }

    /** Runs fetches that have room for one partition each. */
    private List<Integer> serve(FetchRotation rotation, int fetches) {
        List<Integer> served = new ArrayList<>();
        for (int i = 0; i < fetches; i++) {
            FetchedPartition first =
                    partitions.stream().sorted(rotation.order()).toList().get(0);
            rotation.onServed(List.of(first));
            served.add(first.key().partition());
        }
        return served;
    }
}
