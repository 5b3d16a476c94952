package io.flotilla.broker.replication.partition.context;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CompressorsTest {
    private final Deque<Runnable> threads = new ArrayDeque<>();
    private final Compressors compressors = new Compressors(threads::add, 2, 1_000);
    private final List<String> done = new ArrayList<>();

    @Test
    void aTopicWithABacklogLeavesThreadsToOthers() {
        submit(1, "a1", "a2", "a3", "a4", "b1");
        assertThat(threads).hasSize(3);
        assertThat(runAll()).containsExactly("a1", "a2", "b1", "a3", "a4");
    }

    @Test
    void aTopicWhoseResultsAreHeldLeavesMemoryToOthers() {
        submit(250, "a1", "a2", "b1");
        assertThat(runAll()).containsExactly("a1", "b1");

        compressors.release(topic("a"), 250);
        assertThat(runAll()).endsWith("a2");
    }

    @Test
    void tasksLargerThanTheMemoryRunOneAtATimeAndTopicsTakeTurns() {
        submit(5_000, "a1", "a2", "b1");
        assertThat(runAll()).containsExactly("a1");
        compressors.release(topic("a"), 5_000);
        assertThat(runAll()).containsExactly("a1", "b1");
        compressors.release(topic("b"), 5_000);
        assertThat(runAll()).containsExactly("a1", "b1", "a2");
    }

    @Test
    void aFewSmallTasksRunBesideOneThatTookAllMemory() {
        submit(5_000, "a1", "b1");
        submit(200, "c1", "d1", "e1");
        assertThat(runAll()).containsExactly("a1", "c1", "d1");

        compressors.release(topic("a"), 5_000);
        assertThat(runAll()).endsWith("b1");
    }

    private void submit(long bytes, String... names) {
        for (String name : names) {
            compressors.submit(new Compressors.Task(topic(name), bytes, () -> bytes, () -> done.add(name)));
        }
    }

    private List<String> runAll() {
        while (!threads.isEmpty()) {
            threads.remove().run();
        }
        return done;
    }

    private static TopicId topic(String name) {
        return new TopicId(new UUID(1, name.charAt(0)));
    }
}
