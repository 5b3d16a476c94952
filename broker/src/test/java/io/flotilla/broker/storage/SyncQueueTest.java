package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SyncQueueTest {
    private final ArrayDeque<Runnable> threads = new ArrayDeque<>();
    private final List<String> finished = new ArrayList<>();

    @Test
    void onlyBulkFlushesWaitAtTheBulkLimit() {
        var queue = new SyncQueue<String>(threads::add, 8, 1, group -> {
            runThreads(); // the other threads run during this fsync
            finished.addAll(group);
        });
        queue.limitBulk(1);
        queue.add("bulk 1", true);
        queue.add("bulk 2", true);
        queue.add("bulk 3", true);
        queue.add("commit", false);

        runThreads();

        assertThat(finished).containsExactly("commit", "bulk 1", "bulk 2", "bulk 3");
    }

    private void runThreads() {
        while (!threads.isEmpty()) {
            threads.remove().run();
        }
    }
}
