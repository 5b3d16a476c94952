package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.coordinator.CoordinatorRecord;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/**
 * A simulated coordinator runtime: a log with a committed prefix, and responses that wait for their records to commit.
 */
final class ModelRuntime {
    private record Waiting(int end, Runnable deliver) {}

    private final GroupSettings settings;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private List<CoordinatorRecord> log = new ArrayList<>();
    private int committed;

    ModelRuntime(GroupSettings settings) {
        this.settings = settings;
    }

    /** Appends a decision's records. Its result and notifications are delivered once they are committed. */
    <R> void append(
            Decision<R> decision, Consumer<Decision.Result<R>> onResult, Consumer<MemberNotification> onNotification) {
        log.addAll(decision.records());
        waiting.add(new Waiting(log.size(), () -> {
            onResult.accept(decision.result());
            decision.notifications().forEach(onNotification);
        }));
    }

    /** Commits up to this many more records. */
    void commit(int records) {
        committed = Math.min(log.size(), committed + records);
        while (!waiting.isEmpty() && waiting.peek().end() <= committed) {
            waiting.remove().deliver().run();
        }
    }

    void commitAll() {
        commit(log.size());
    }

    /** Loses a random part of the uncommitted records, and loads a new core from the rest, which may be compacted. */
    GroupCore failOver(Random random) {
        waiting.clear();
        int kept = committed + random.nextInt(log.size() - committed + 1);
        log = new ArrayList<>(log.subList(0, kept));
        List<String> whole = replayed();
        if (random.nextBoolean()) {
            compact(random.nextInt(kept + 1));
        }
        committed = log.size();
        GroupCore core = new GroupCore(settings, GroupFixture.assignors());
        log.forEach(core::replay);
        assertThat(GroupFixture.state(core.snapshot()))
                .as("replay of a compacted log")
                .isEqualTo(whole);
        if (random.nextBoolean()) {
            log.forEach(core::replay);
            assertThat(GroupFixture.state(core.snapshot())).as("replayed twice").isEqualTo(whole);
        }
        return core;
    }

    /** The state that a replay of the whole log gives. */
    List<String> replayed() {
        GroupCore core = new GroupCore(settings, GroupFixture.assignors());
        log.forEach(core::replay);
        return GroupFixture.state(core.snapshot());
    }

    /** Keeps only the last record of each key below the offset. */
    private void compact(int below) {
        Map<ByteBuffer, Integer> last = new HashMap<>();
        for (int offset = 0; offset < log.size(); offset++) {
            last.put(ByteBuffer.wrap(log.get(offset).key()), offset);
        }
        List<CoordinatorRecord> left = new ArrayList<>();
        for (int offset = 0; offset < log.size(); offset++) {
            CoordinatorRecord record = log.get(offset);
            if (offset >= below || last.get(ByteBuffer.wrap(record.key())) == offset) {
                left.add(record);
            }
        }
        log = left;
    }
}
