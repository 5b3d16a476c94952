package io.flotilla.broker.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.log.file.DirectoryHealth;
import io.flotilla.model.disk.DiskException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FlusherTest {
    private final LogOnDisk world = new LogOnDisk(LogConfig.DEFAULT);
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final DirectoryHealth health = new DirectoryHealth("disk", world.failures::add);
    private final Flusher flusher = new Flusher(tasks::add, health, this::ledgers);
    private final List<FlushTask> done = new ArrayList<>();

    /** For each fsync of the recovery points, the number of tasks that had completed before it. */
    private final List<Integer> ledgerSyncs = new ArrayList<>();

    private void ledgers() {
        ledgerSyncs.add(done.size());
    }

    private FlushTask appendAndSubmit() {
        world.append(0, Batches.at(1));
        var ticket = world.log.beginSync();
        flusher.submit(ticket, done::add);
        return ticket;
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.poll().run();
        }
    }

    @Test
    void oneFsyncCompletesAllQueuedTasksOfALog() {
        world.append(0, Batches.at(1));
        world.sync();
        var first = appendAndSubmit();
        var second = appendAndSubmit();
        var third = appendAndSubmit();
        assertThat(tasks).hasSize(1);
        long before = world.disk.syncCount();
        runTasks();
        assertThat(world.disk.syncCount()).isEqualTo(before + 1);
        assertThat(done).containsExactly(first, second, third);
        world.log.completeSync(first);
        assertThat(world.log.durableEnd()).isEqualTo(2);
        world.log.completeSync(second);
        world.log.completeSync(third);
        assertThat(world.log.durableEnd()).isEqualTo(4);
    }

    @Test
    void tasksCompleteOnlyAfterTheirRecoveryPointsAreDurable() {
        appendAndSubmit();
        appendAndSubmit();
        runTasks();
        assertThat(ledgerSyncs).containsExactly(0);
        appendAndSubmit();
        runTasks();
        assertThat(ledgerSyncs).containsExactly(0, 2);
    }

    @Test
    void theFirstOfManyLogsDoNotWaitForTheLast() {
        for (int i = 0; i < 20; i++) {
            var other = new LogOnDisk(LogConfig.DEFAULT);
            other.append(0, Batches.at(1));
            flusher.submit(other.log.beginSync(), done::add);
        }
        runTasks();
        assertThat(done).hasSize(20);
        assertThat(ledgerSyncs).containsExactly(0, 8, 16);
    }

    @Test
    void failedFsyncOfTheRecoveryPointsFailsTheTask() {
        var cause = new DiskException(DiskException.Kind.SYNC_FAILED, "the recovery points are not durable");
        var failing = new Flusher(tasks::add, health, () -> {
            throw cause;
        });
        world.append(0, Batches.at(1));
        failing.submit(world.log.beginSync(), done::add);
        runTasks();
        assertThat(done).singleElement().satisfies(ticket -> {
            assertThat(ticket.failure()).isSameAs(cause);
            world.log.completeSync(ticket);
        });
        assertThat(world.log.durableEnd()).isZero();
        assertThat(world.failures).containsExactly(cause);
    }

    @Test
    void taskSubmittedDuringAFlushNeedsNoNewExecutorTask() {
        world.append(0, Batches.at(1));
        var first = world.log.beginSync();
        flusher.submit(first, ticket -> {
            done.add(ticket);
            appendAndSubmit();
        });
        assertThat(tasks).hasSize(1);
        runTasks();
        assertThat(done).hasSize(2);
        appendAndSubmit();
        assertThat(tasks).hasSize(1);
    }

    @Test
    void throwingCallbackDoesNotBlockOtherTasks() {
        world.append(0, Batches.at(1));
        flusher.submit(world.log.beginSync(), ticket -> {
            throw new IllegalStateException("the loop is closed");
        });
        var second = appendAndSubmit();
        assertThatThrownBy(this::runTasks).hasMessage("the loop is closed");
        assertThat(done).containsExactly(second);
        appendAndSubmit();
        runTasks();
        assertThat(done).hasSize(2);
    }

    @Test
    void tasksFailWithoutAnFsyncOnceTheDirectoryIsOffline() {
        health.fail(new DiskException(DiskException.Kind.SYNC_FAILED, "an earlier sync failed"));
        long before = world.disk.syncCount();
        var ticket = appendAndSubmit();
        runTasks();
        assertThat(done).containsExactly(ticket);
        assertThat(ticket.failure()).hasMessageContaining("offline");
        assertThat(world.disk.syncCount()).isEqualTo(before);
        world.log.completeSync(ticket);
        assertThat(world.log.durableEnd()).isZero();
    }

    @Test
    void allLogsAreFlushedAtTheUnsyncedBytesLimit() {
        var asked = new ArrayList<String>();
        Runnable first = () -> asked.add("first");
        Runnable second = () -> asked.add("second");
        Runnable third = () -> asked.add("third");
        flusher.updateUnsyncedBytes(first, Flusher.UNSYNCED_BYTES_MAX - 10);
        flusher.updateUnsyncedBytes(second, 9);
        flusher.updateUnsyncedBytes(third, 1);
        assertThat(asked).containsExactly("first", "second", "third");
        flusher.updateUnsyncedBytes(first, 9);
        assertThat(asked).as("a requested flush resets the count").hasSize(3);
    }

    @Test
    void fsyncedBytesDoNotCountTowardsTheLimit() {
        var asked = new ArrayList<String>();
        Runnable first = () -> asked.add("first");
        Runnable second = () -> asked.add("second");
        flusher.updateUnsyncedBytes(first, Flusher.UNSYNCED_BYTES_MAX - 1);
        flusher.updateUnsyncedBytes(first, 0);
        flusher.updateUnsyncedBytes(second, Flusher.UNSYNCED_BYTES_MAX - 1);
        assertThat(asked).isEmpty();
        flusher.updateUnsyncedBytes(second, Flusher.UNSYNCED_BYTES_MAX);
        assertThat(asked).containsExactly("second");
    }
}
