package io.flotilla.client;

import io.flotilla.client.internal.batch.Inbox;
import io.flotilla.client.internal.batch.PendingRecord;
import io.flotilla.client.internal.batch.Sender;
import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Publishes records to topics in batches, retrying until they are acknowledged. Thread-safe; one background thread does
 * the sending. By default the producer is idempotent: each record is written to its partition exactly once and in send
 * order, despite retries. Without idempotence, a retry may duplicate a batch. The caller must close the producer.
 */
public final class Producer implements AutoCloseable {
    private static final Callback NO_CALLBACK = (metadata, failure) -> {};

    private final ProducerConfig config;
    private final Clock clock;
    private final ClientEngine engine;
    private final ClientLoop loop;
    private final Inbox inbox;
    private final Sender sender;
    private final ProducerPlugins plugins;
    private final InterceptorChain interceptors;

    /** Creates a producer from key-value pairs, such as {@link java.util.Properties}. */
    public Producer(Map<?, ?> config) {
        this(ProducerConfig.of(config), config.values());
    }

    public Producer(ProducerConfig config) {
        this(config, List.of());
    }

    private Producer(ProducerConfig config, Collection<?> values) {
        this(config, ProducerPlugins.ofClasses(config.extensions(), values));
    }

    /**
     * Creates a producer with plugin instances that replace {@code partitioner.class} and {@code interceptor.classes}.
     */
    public Producer(ProducerConfig config, ProducerPlugins plugins) {
        this.config = config;
        this.plugins = plugins;
        this.interceptors = new InterceptorChain(plugins.interceptors());
        this.clock = ClientWiring.clock();
        this.engine = new ClientEngine("flotilla-producer", config.client(), new Body());
        this.loop = engine.loop();
        var batching = config.settings().batching();
        this.inbox = new Inbox(batching.bufferBytes(), Math.max(1, batching.batchBytes()), loop::wake);
        RandomGenerator random = ClientWiring.random();
        this.sender = new Sender(
                config.settings(),
                new Sender.Ports(
                        inbox,
                        engine.metadata(random),
                        engine.produces(config.settings().delivery().acks()),
                        plugins.choosers(config.extensions().builtIn(), batching.batchBytes(), random),
                        random));
        engine.start();
    }

    /** Runs the sender on the loop. */
    private final class Body implements ClientLoop.Body {
        @Override
        public long advance(long nowNanos) {
            return sender.advance(nowNanos);
        }

        @Override
        public void crashed(Throwable cause) {
            inbox.close();
            sender.abort("the producer failed: " + cause);
            sender.close();
        }
    }

    /** Calls {@link #send(ProducerRecord, Callback)} without a callback. */
    public CompletableFuture<RecordMetadata> send(ProducerRecord record) {
        return send(record, null);
    }

    /**
     * Sends a record asynchronously. The future completes with the record's position in the log, or with a
     * {@link FlotillaException} whose outcome is NOT_APPLIED (not written) or UNKNOWN (possibly written).
     *
     * <p>Blocks for up to {@code max.block.ms} while {@code buffer.memory} is exhausted.
     *
     * @throws FlotillaException synchronously, with outcome NOT_APPLIED: MESSAGE_TOO_LARGE above
     *     {@code max.request.size}, INVALID_TOPIC_EXCEPTION, REQUEST_TIMED_OUT if the buffer stays full,
     *     INVALID_REQUEST after close
     */
    public CompletableFuture<RecordMetadata> send(ProducerRecord record, @Nullable Callback callback) {
        if (plugins.interceptors().isEmpty()) { // avoids retaining the record until it is acknowledged
            return enqueue(record, callback == null ? NO_CALLBACK : callback);
        }
        ProducerRecord intercepted = interceptors.onSend(record);
        try {
            return enqueue(intercepted, (metadata, failure) -> {
                interceptors.onAcknowledgement(intercepted, metadata, failure);
                if (callback != null) {
                    callback.onCompletion(metadata, failure);
                }
            });
        } catch (FlotillaException rejected) {
            interceptors.onAcknowledgement(intercepted, null, rejected);
            throw rejected;
        }
    }

    private CompletableFuture<RecordMetadata> enqueue(ProducerRecord record, Callback callback) {
        TopicName.validate(record.topic()).ifPresent(defect -> {
            throw FlotillaError.notApplied(ErrorCode.INVALID_TOPIC_EXCEPTION, defect)
                    .exception();
        });
        Integer partition = record.partition();
        Long timestampMs = record.timestampMs();
        PendingSend future = new PendingSend(record.topic(), callback);
        PendingRecord pending = new PendingRecord(
                new PendingRecord.Target(
                        record.topic(),
                        partition == null ? PendingRecord.ANY_PARTITION : partition,
                        timestampMs == null ? clock.wallMs() : timestampMs),
                new PendingRecord.Content(record.key(), record.value(), record.headers()),
                future);
        rejectOversized(pending);
        pending.enqueuedAt(clock.nanos());
        try {
            // A callback may send from the loop thread, which must not block: only that thread frees memory.
            inbox.offer(
                    pending,
                    loop.isLoopThread() ? 0 : config.settings().batching().maxBlockMs());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "interrupted while waiting for buffer memory")
                    .exception();
        }
        return future;
    }

    private void rejectOversized(PendingRecord record) {
        long limit =
                Math.min(config.maxRequestBytes(), config.settings().batching().bufferBytes());
        if (record.sizeBytes() > limit) {
            throw FlotillaError.notApplied(
                            ErrorCode.MESSAGE_TOO_LARGE,
                            "a record of " + record.sizeBytes() + " bytes for topic " + record.topic()
                                    + " exceeds max.request.size " + config.maxRequestBytes() + " or buffer.memory "
                                    + config.settings().batching().bufferBytes())
                    .exception();
        }
    }

    /**
     * Returns metrics since the producer was created, under Kafka's names: counts, bytes and latencies in milliseconds.
     * Thread-safe.
     */
    public Map<String, Double> metrics() {
        return ProducerMetrics.of(
                sender.counters().totals(), inbox, config.settings().batching().bufferBytes());
    }

    /**
     * Sends all buffered records immediately, and waits until each is acknowledged or has failed and its callback has
     * run.
     *
     * @throws FlotillaException if the thread is interrupted while it waits. The interrupt flag stays set and the
     *     producer keeps sending the records
     */
    public void flush() {
        if (loop.isLoopThread()) {
            throw new IllegalStateException("flush must not be called from a callback");
        }
        try {
            flushed().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw interrupted("flush", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("flush failed", e.getCause());
        }
    }

    private static FlotillaException interrupted(String call, InterruptedException cause) {
        return new FlotillaException(
                FlotillaError.unknown(
                        ErrorCode.REQUEST_TIMED_OUT, call + " was interrupted; records may be unacknowledged"),
                cause);
    }

    private CompletableFuture<Void> flushed() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> sender.flush().thenAccept(done::complete));
        if (loop.isStopped()) {
            done.complete(null);
        }
        return done;
    }

    /** Calls {@link #close(Duration)} with {@code delivery.timeout.ms}, so that closing fails no record early. */
    @Override
    public void close() {
        close(Duration.ofMillis(config.settings().delivery().timing().deliveryTimeoutMs()));
    }

    /**
     * Rejects new records, waits up to the timeout for outstanding ones, then fails the rest: UNKNOWN if an attempt may
     * have been appended, else NOT_APPLIED.
     *
     * @throws FlotillaException if the thread is interrupted while records are outstanding. They fail, the producer is
     *     closed, and the interrupt flag stays set
     */
    public void close(Duration timeout) {
        InterruptedException interrupt = null;
        inbox.close();
        if (!loop.isLoopThread()) {
            try {
                flushed().get(TimeUnit.MILLISECONDS.convert(timeout), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                interrupt = e;
            } catch (ExecutionException | TimeoutException e) {
                // The remaining records are failed below.
            }
        }
        boolean outstanding = inbox.usedBytes() > 0;
        engine.close(() -> {
            sender.abort("the producer was closed before the record was acknowledged");
            sender.close();
        });
        interceptors.close();
        plugins.partitioner().ifPresent(Partitioner::close);
        if (interrupt != null) {
            Thread.currentThread().interrupt();
            if (outstanding) {
                throw interrupted("close", interrupt);
            }
        }
    }
}
