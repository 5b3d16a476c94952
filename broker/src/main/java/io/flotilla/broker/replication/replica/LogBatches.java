package io.flotilla.broker.replication.replica;

import io.flotilla.broker.loop.ControlLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates or deletes logs without blocking the metadata loop. Queued logs are processed one batch at a time, each as a
 * single update of the directory's catalogue, so that thousands of partitions of any topics share their fsyncs.
 * Metadata loop only.
 *
 * @param <L> identifies a log
 */
final class LogBatches<L> {
    private static final Logger LOG = LoggerFactory.getLogger(LogBatches.class);

    private final ControlLoop loop;
    private final Executor disk;
    private final Operation<L> operation;
    private final Consumer<L> done;
    /** In arrival order. */
    private final Queue<L> queued = new ArrayDeque<>();

    private boolean inFlight;

    /**
     * The operation applied to each batch.
     *
     * @param name its past participle, for log messages
     * @param batchMax the most logs in one batch
     * @param step performs the blocking operation and handles disk failures itself
     */
    record Operation<L>(String name, int batchMax, Consumer<List<L>> step) {}

    /** @param done called once per log, whether or not the operation succeeded */
    LogBatches(ControlLoop loop, Executor disk, Operation<L> operation, Consumer<L> done) {
        this.loop = loop;
        this.disk = disk;
        this.operation = operation;
        this.done = done;
    }

    void add(L log) {
        queued.add(log);
        if (queued.size() == 1) { // runs after the tasks already queued, so their logs join the batch
            loop.execute(this::maybeStartBatch);
        }
    }

    private void maybeStartBatch() {
        if (inFlight || queued.isEmpty()) {
            return;
        }
        inFlight = true;
        List<L> batch = new ArrayList<>();
        while (!queued.isEmpty() && batch.size() < operation.batchMax()) {
            batch.add(queued.remove());
        }
        disk.execute(() -> {
            try {
                operation.step().accept(batch);
            } catch (RuntimeException | Error e) {
                LOG.error(
                        "The logs of {} partitions were not {}. This is a bug: restart this node to"
                                + " retry, and report the stack trace below",
                        batch.size(),
                        operation.name(),
                        e);
                throw e;
            } finally { // otherwise their replicas, and broker shutdown, would wait forever
                loop.execute(() -> onBatchComplete(batch));
            }
        });
    }

    private void onBatchComplete(List<L> batch) {
        inFlight = false;
        maybeStartBatch();
        batch.forEach(done);
    }
}
