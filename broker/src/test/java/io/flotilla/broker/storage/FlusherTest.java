package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.DiskException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FlusherTest {
    private final LogOnDisk world = new LogOnDisk(LogConfig.DEFAULT);
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final DirectoryHealth health = new DirectoryHealth("disk", world.failures::add);
    private final Flusher flusher = new Flusher(tasks::add, health, this::syncJournal);
    private final List<FlushTask> done = new ArrayList<>();

    /** For each fsync of the recovery points, the number of tasks that had completed before it. */
    private final List<Integer> journalSyncs = new ArrayList<>();

    private void syncJournal() {
        journalSyncs.add(done.size());
    }

    private FlushTask appendAndSubmit() {
        world.append(0, Batches.at(1));
        var task = world.log.beginSync();
        flusher.submit(task, done::add);
        return task;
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
        assertThat(journalSyncs).containsExactly(0);
        appendAndSubmit();
        runTasks();
        assertThat(journalSyncs).containsExactly(0, 2);
    }

    @Test
    void tasksOfManyLogsCompleteInGroupsOfEight() {
        var committingAtOnce = new Flusher(Runnable::run, tasks::add, health, this::syncJournal, () -> 0);
        for (int i = 0; i < 20; i++) {
            var other = new LogOnDisk(LogConfig.DEFAULT);
            other.append(0, Batches.at(1));
            committingAtOnce.submit(other.log.beginSync(), done::add);
        }
        runTasks();
        assertThat(done).hasSize(20);
        assertThat(journalSyncs).containsExactly(0, 8, 16);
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
        assertThat(done).singleElement().satisfies(task -> {
            assertThat(task.failure()).isSameAs(cause);
            world.log.completeSync(task);
        });
        assertThat(world.log.durableEnd()).isZero();
        assertThat(world.failures).containsExactly(cause);
    }

    @Test
    void taskSubmittedDuringAFlushNeedsNoNewExecutorTask() {
        world.append(0, Batches.at(1));
        var first = world.log.beginSync();
        flusher.submit(first, task -> {
            done.add(task);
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
        flusher.submit(world.log.beginSync(), task -> {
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
        var task = appendAndSubmit();
        runTasks();
        assertThat(done).containsExactly(task);
        assertThat(task.failure()).hasMessageContaining("offline");
        assertThat(world.disk.syncCount()).isEqualTo(before);
        world.log.completeSync(task);
        assertThat(world.log.durableEnd()).isZero();
    }

    @Test
    void allLogsAreFlushedAtTheUnsyncedBytesLimit() {
        var flushed = new ArrayList<String>();
        Runnable first = () -> flushed.add("first");
        Runnable second = () -> flushed.add("second");
        Runnable third = () -> flushed.add("third");
        flusher.updateUnsyncedBytes(first, Flusher.UNSYNCED_BYTES_MAX - 10);
        flusher.updateUnsyncedBytes(second, 9);
        flusher.updateUnsyncedBytes(third, 1);
        assertThat(flushed).containsExactly("first", "second", "third");
        flusher.updateUnsyncedBytes(first, 9);
        assertThat(flushed).as("a requested flush resets the count").hasSize(3);
    }

    @Test
    void fsyncedBytesDoNotCountTowardsTheLimit() {
        var flushed = new ArrayList<String>();
        Runnable first = () -> flushed.add("first");
        Runnable second = () -> flushed.add("second");
        flusher.updateUnsyncedBytes(first, Flusher.UNSYNCED_BYTES_MAX - 1);
        flusher.updateUnsyncedBytes(first, 0);
        flusher.updateUnsyncedBytes(second, Flusher.UNSYNCED_BYTES_MAX - 1);
        assertThat(flushed).isEmpty();
        flusher.updateUnsyncedBytes(second, Flusher.UNSYNCED_BYTES_MAX);
        assertThat(flushed).containsExactly("second");
    }
}
