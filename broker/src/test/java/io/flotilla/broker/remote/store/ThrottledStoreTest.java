package io.flotilla.broker.remote.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ThrottledStoreTest {
    private static final ObjectKeys KEYS = new ObjectKeys("logs", "0-a");

    private final SimulatedLoop loop = new SimulatedLoop();
    private final MemoryStore bucket = new MemoryStore();
    private ThrottledStore store = new ThrottledStore(bucket, new ThrottledStore.Rates(1_000, 100), loop, loop);

    @Test
    void tieringAndBackupHaveTheirOwnRates() {
        var tiered = upload(KEYS.logs(), 30);
        var packs = upload(KEYS.backup(), 30);

        loop.pass(10_000);

        assertThat(tiered).filteredOn(CompletableFuture::isDone).hasSize(11);
        assertThat(packs).filteredOn(CompletableFuture::isDone).hasSize(2);
    }

    @Test
    void idleTimeEarnsNoBurst() {
        loop.pass(60_000);

        assertThat(upload(KEYS.logs(), 3)).filteredOn(CompletableFuture::isDone).hasSize(1);
        assertThat(store.delayedMs()).isEqualTo(3_000);
    }

    @Test
    void controlObjectsPassABacklog() {
        upload(KEYS.logs(), 30);
        upload(KEYS.backup(), 30);

        for (String key : List.of(KEYS.heartbeat(), KEYS.checkpoints() + 1, KEYS.agreement() + 1)) {
            assertThat(store.put(key, new byte[1_000])).isCompleted();
        }
    }

    @Test
    void defaultDelaysNothing() {
        store = new ThrottledStore(bucket, ThrottledStore.Rates.UNLIMITED, loop, loop);

        assertThat(upload(KEYS.logs(), 30)).allMatch(CompletableFuture::isDone);
    }

    private List<CompletableFuture<Void>> upload(String folder, int objects) {
        return IntStream.range(0, objects)
                .mapToObj(i -> store.put(folder + i, new byte[1_000]))
                .toList();
    }
}
