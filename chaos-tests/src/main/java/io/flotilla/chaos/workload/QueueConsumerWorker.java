package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.AcknowledgeOutcome;
import io.flotilla.client.AcknowledgeType;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** A queue's worker that uses the Java client. Each consumer is one process in the history. Owned by one thread. */
record QueueConsumerWorker(JobQueue queue) implements Runnable {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int RETRY_MS = 200;

    @Override
    public void run() {
        Map<String, String> config = queue.load.config(Map.of(
                "group.id", queue.group(),
                "queue.lock.ms", Integer.toString(JobQueue.LOCK_MS),
                "queue.prefetch.records", Integer.toString(JobQueue.RECORDS_MAX)));
        while (!queue.isStopped()) {
            int process = queue.load.newProcess(queue.workload);
            QueueConsumer consumer = new QueueConsumer(config);
            try {
                consumer.subscribe(List.of(queue.load.topic()));
                work(process, consumer);
            } catch (FlotillaException e) {
                queue.load.recordError(process, e.toString());
                queue.onBusy();
                queue.load.pause(RETRY_MS);
            } finally {
                consumer.close(Duration.ZERO); // breaks the stream, as a kill does
            }
        }
    }

    /** Returns when the worker dies, or the queue is drained. */
    private void work(int process, QueueConsumer consumer) {
        HistoryWriter history = queue.load.history();
        while (!queue.isStopped()) {
            history.write(process, OpType.INVOKE, Act.RECEIVE, List.of());
            List<Delivery<QueueRecord>> held = consumer.poll(POLL).stream()
                    .map(job -> Delivery.of(
                            new TopicPartition(job.topic(), job.partition()),
                            job.offset(),
                            job.value(),
                            job.deliveryCount(),
                            job))
                    .toList();
            history.write(
                    process,
                    OpType.OK,
                    Act.RECEIVE,
                    held.stream().map(Delivery::read).toList());
            if (held.isEmpty()) {
                queue.onEmpty();
                continue;
            }
            queue.onBusy();
            if (queue.killsWorker()) {
                history.write(process, OpType.INFO, Act.ABANDON, List.of());
                return;
            }
            acknowledge(process, consumer, held);
        }
    }

    /** The client retries for a minute, so any error but an ended lock is a client error. */
    private void acknowledge(int process, QueueConsumer consumer, List<Delivery<QueueRecord>> held) {
        queue.load.history().write(process, OpType.INVOKE, Act.ACKNOWLEDGE, Delivery.acks(held));
        held.forEach(job -> consumer.acknowledge(
                job.receipt(), AcknowledgeType.valueOf(job.outcome().name())));
        List<AcknowledgeOutcome> outcomes = consumer.commitSync();
        List<Delivery<QueueRecord>> confirmed = IntStream.range(0, held.size())
                .filter(i -> outcomes.get(i).error().isEmpty())
                .mapToObj(held::get)
                .toList();
        Optional<FlotillaError> failure = outcomes.stream()
                .flatMap(outcome -> outcome.error().stream())
                .filter(error -> error.code() != ErrorCode.INVALID_RECORD_STATE)
                .findFirst();
        queue.onAcknowledged(process, failure.isEmpty() ? OpType.OK : OpType.INFO, Delivery.acks(confirmed));
        outcomes.stream()
                .flatMap(outcome -> outcome.error().stream())
                .filter(error -> error.code() == ErrorCode.INVALID_RECORD_STATE)
                .forEach(error -> queue.load.recordHandledError(process, error.toString()));
        if (failure.isPresent()) {
            throw failure.get().exception();
        }
    }
}
