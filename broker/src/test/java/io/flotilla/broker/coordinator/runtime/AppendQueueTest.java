package io.flotilla.broker.coordinator.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.testsupport.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppendQueueTest {
    private static final FlotillaError LOST =
            FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the leadership ended");
    private static final FlotillaError BELOW_MIN_ISR =
            FlotillaError.notApplied(ErrorCode.NOT_ENOUGH_REPLICAS, "too few replicas");
    private static final FlotillaError OVERLOADED_ERROR = FlotillaError.notApplied(ErrorCode.OVERLOADED, "no room");
    private static final FlotillaError NOT_COORDINATOR_ERROR =
            FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "another one");

    private final ManualClock clock = new ManualClock();
    private final PartitionLoop loop = new PartitionLoop(LoopSettings.defaults(), clock);
    private final ScriptedLog log = new ScriptedLog();
    private final List<String> events = new ArrayList<>();
    private final AppendQueue queue = queue(AppendQueue.Limits.DEFAULT);

    private AppendQueue queue(AppendQueue.Limits limits) {
        return new AppendQueue(log, loop, clock, limits, error -> events.add("failed: " + error.code()));
    }

    @Test
    void readCompletesImmediatelyIfNoWriteIsPending() {
        read("a");

        assertThat(events).containsExactly("a completed");
        assertThat(log.appends()).isZero();
    }

    @Test
    void writeCompletesWhenItsRecordsAreCommitted() {
        log.holdCommits();
        write("a");
        flush();
        assertThat(events).isEmpty();

        log.commit();
        runLoop();
        assertThat(events).containsExactly("a completed");
    }

    @Test
    void writesBeyondTheInFlightLimitShareTheNextAppend() {
        log.holdCommits();
        write("a");
        flush();
        write("b");
        flush();
        write("c");
        flush();
        write("d");
        flush();
        assertThat(log.appends()).isEqualTo(2);

        log.commitOldest();
        runLoop();
        assertThat(events).containsExactly("a completed");
        assertThat(log.appends()).isEqualTo(3);

        log.commit();
        runLoop();
        assertThat(events).containsExactly("a completed", "b completed", "c completed", "d completed");
        assertThat(log.appends()).isEqualTo(3);
    }

    @Test
    void nextAppendWaitsUntilThePreviousOneIsInTheLocalLog() {
        log.holdLocalAppends();
        log.holdCommits();
        write("a");
        flush();
        write("b");
        flush();
        assertThat(log.appends()).isEqualTo(1);

        log.completeLocalAppends();
        runLoop();
        assertThat(log.appends()).isEqualTo(2);
    }

    @Test
    void laterWritesWaitForTheRetryOfAnOverloadedAppend() {
        log.holdCommits();
        write("a");
        flush();
        log.rejectAppends(OVERLOADED_ERROR);
        write("b");
        flush();
        write("c");
        flush();
        assertThat(queue.needsRetry()).isTrue();

        log.acceptAppends();
        flush();
        log.commit();
        runLoop();
        assertThat(events).containsExactly("a completed", "b completed", "c completed");
        assertThat(log.end()).isEqualTo(3);
    }

    @Test
    void rejectedAppendDoesNotFailAnEarlierOneInFlight() {
        log.holdCommits();
        write("a");
        flush();
        log.rejectAppends(BELOW_MIN_ISR);
        write("b");
        flush();
        assertThat(events).containsExactly("b NOT_ENOUGH_REPLICAS NOT_APPLIED", "failed: NOT_ENOUGH_REPLICAS");

        queue.close(NOT_COORDINATOR_ERROR);
        log.commit();
        runLoop();
        assertThat(events).endsWith("a completed");
    }

    @Test
    void readWaitsForAllEarlierWrites() {
        log.holdCommits();
        write("a");
        flush();
        read("sees a");
        write("b");
        read("sees b");
        flush();
        assertThat(events).isEmpty();

        log.commitOldest();
        runLoop();
        assertThat(events).containsExactly("a completed", "sees a completed");

        log.commit();
        runLoop();
        assertThat(events).endsWith("b completed", "sees b completed");
    }

    @Test
    void unknownOutcomeIsReportedToWritesButNotToReads() {
        log.holdCommits();
        write("a");
        flush();
        read("sees a");

        log.failInFlight(LOST, true);
        runLoop();

        assertThat(events)
                .containsExactly(
                        "a NOT_LEADER_OR_FOLLOWER UNKNOWN",
                        "sees a NOT_LEADER_OR_FOLLOWER NOT_APPLIED",
                        "failed: NOT_LEADER_OR_FOLLOWER");
    }

    @Test
    void rejectedAppendFailsAsNotApplied() {
        log.rejectAppends(BELOW_MIN_ISR);
        write("a");
        flush();

        assertThat(events).containsExactly("a NOT_ENOUGH_REPLICAS NOT_APPLIED", "failed: NOT_ENOUGH_REPLICAS");
    }

    @Test
    void overloadedAppendIsRetried() {
        log.rejectAppends(OVERLOADED_ERROR);
        write("a");
        flush();
        write("b");
        assertThat(queue.needsRetry()).isTrue();
        assertThat(events).isEmpty();

        log.acceptAppends();
        flush();
        assertThat(events).containsExactly("a completed", "b completed");
        assertThat(queue.needsRetry()).isFalse();
        assertThat(log.end()).isEqualTo(2);
    }

    @Test
    void closeFailsAnAppendThatAwaitsARetryAsNotApplied() {
        log.rejectAppends(OVERLOADED_ERROR);
        write("a");
        flush();

        queue.close(NOT_COORDINATOR_ERROR);
        assertThat(events).containsExactly("a NOT_COORDINATOR NOT_APPLIED");
    }

    @Test
    void closeFailsUnsentWritesButNotThoseInFlight() {
        log.holdCommits();
        write("a");
        flush();
        write("b");

        queue.close(NOT_COORDINATOR_ERROR);
        assertThat(events).containsExactly("b NOT_COORDINATOR NOT_APPLIED");

        log.commit();
        runLoop();
        assertThat(events).endsWith("a completed");
        assertThat(log.appends()).isEqualTo(1);
    }

    @Test
    void appendFailureAfterCloseIsNotReportedToTheOwner() {
        log.holdCommits();
        write("a");
        flush();
        queue.close(NOT_COORDINATOR_ERROR);

        log.failInFlight(LOST, false);
        runLoop();

        assertThat(events).containsExactly("a NOT_LEADER_OR_FOLLOWER UNKNOWN");
    }

    @Test
    void queueIsFullAtItsOperationOrByteLimit() {
        AppendQueue small = queue(new AppendQueue.Limits(2, 1_000, 100, 1));
        assertThat(small.isFull()).isFalse();
        small.add(List.of(record("a")), event("a"));
        small.add(List.of(record("b")), event("b"));
        assertThat(small.isFull()).isTrue();

        AppendQueue fewBytes = queue(new AppendQueue.Limits(100, 10, 100, 1));
        fewBytes.add(List.of(record("a long record")), event("a"));
        assertThat(fewBytes.isFull()).isTrue();
    }

    @Test
    void manyRecordsBecomeManyBatchesOfOneAppend() {
        AppendQueue queue = queue(new AppendQueue.Limits(1_000, 1 << 20, 64, 1));
        for (int i = 0; i < 50; i++) {
            queue.add(List.of(record("key " + i), record("other " + i)), event("n"));
        }
        queue.flush();
        runLoop();

        assertThat(log.appends()).isEqualTo(1);
        assertThat(log.end()).isEqualTo(100);
        assertThat(events).hasSize(50);
    }

    private void write(String name) {
        queue.add(List.of(record(name)), event(name));
    }

    private void read(String name) {
        queue.add(List.of(), event(name));
    }

    private void flush() {
        queue.flush();
        runLoop();
    }

    private void runLoop() {
        while (loop.runOne() > 0) {}
    }

    private static CoordinatorRecord record(String key) {
        return new CoordinatorRecord(key.getBytes(UTF_8), null);
    }

    private DeferredEvent event(String name) {
        return new DeferredEvent() {
            @Override
            public void complete() {
                events.add(name + " completed");
            }

            @Override
            public void fail(FlotillaError error) {
                events.add(name + " " + error.code() + " " + error.outcome());
            }
        };
    }
}
