package io.flotilla.client;

import io.flotilla.client.internal.batch.Inbox;
import io.flotilla.client.internal.batch.PendingRecord;
import io.flotilla.client.internal.batch.Sender;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.client.internal.transaction.TransactionManager;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Publishes records to topics in batches, retrying until they are acknowledged. Thread-safe; one background thread does
 * the sending. By default the producer is idempotent: each record is written to its partition exactly once and in send
 * order, despite retries. Without idempotence, a retry may duplicate a batch. The caller must close the producer.
 *
 * <p>With {@code transactional.id}, call {@link #initTransactions} once, and send only between
 * {@link #beginTransaction} and {@link #commitTransaction}. The code of a {@link FlotillaException} from a transaction
 * method says what to do:
 *
 * <ul>
 *   <li>TRANSACTION_ABORTABLE: a record or offset has failed. Call {@link #abortTransaction}.
 *   <li>REQUEST_TIMED_OUT: the method was interrupted or exceeded {@code max.block.ms}, and its request is still being
 *       retried. Call the same method again.
 *   <li>Any other from a commit or abort, such as PRODUCER_FENCED: close the producer. If a commit's outcome is
 *       UNKNOWN, the transaction may have committed.
 * </ul>
 */
public final class Producer implements AutoCloseable {
    private static final Callback NO_CALLBACK = (metadata, failure) -> {};

    private final ProducerConfig config;
    private final Clock clock;
    private final ClientEngine engine;
    private final ClientLoop loop;
    private final Inbox inbox;
    private final Sender sender;
    private final @Nullable TransactionManager transactions;
    private final ProducerPlugins plugins;
    private final InterceptorChain interceptors;
    private final ExitFlush exitFlush;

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
        this(config, plugins, ClientWiring.clock());
    }

    Producer(ProducerConfig config, ProducerPlugins plugins, Clock clock) {
        this.config = config;
        this.plugins = plugins;
        this.interceptors = new InterceptorChain(plugins.interceptors());
        this.clock = clock;
        this.engine = new ClientEngine("flotilla-producer", config.client(), clock, new Body());
        this.loop = engine.loop();
        var batching = config.settings().batching();
        this.inbox = new Inbox(batching.bufferBytes(), Math.max(1, batching.batchBytes()), loop::wake);
        RandomGenerator random = ClientWiring.random();
        MetadataFollower metadata = engine.metadata(random);
        this.transactions = config.transactions()
                .map(settings -> engine.transactions(settings, metadata))
                .orElse(null);
        this.sender = new Sender(
                config.settings(),
                new Sender.Ports(
                        inbox,
                        metadata,
                        engine.produces(config.settings().delivery().acks()),
                        plugins.choosers(config.extensions().builtIn(), batching.batchBytes(), random),
                        random),
                transactions);
        engine.start();
        // The records of an open transaction are aborted anyway.
        this.exitFlush = new ExitFlush(this::flushed, transactions == null ? inbox::usedRecords : () -> 0);
    }

    /** Runs the sender on the loop. */
    private final class Body implements ClientLoop.Body {
        @Override
        public long advance(long nowNanos) {
            long wait = sender.advance(nowNanos);
            return transactions == null ? wait : Math.min(wait, transactions.advance(nowNanos));
        }

        @Override
        public void crashed(Throwable cause) {
            inbox.close();
            stop("the producer failed: " + cause);
        }
    }

    private void stop(String why) {
        if (transactions != null) {
            transactions.failFatally(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, why));
        }
        sender.abort(why);
        sender.close();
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
     *     INVALID_REQUEST after close, or the error of a failed transaction. In a transaction, any failed record
     *     prevents the commit
     * @throws IllegalStateException if the producer is transactional and no transaction is open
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
        TransactionManager manager = transactions;
        if (manager == null) {
            return offer(record, callback);
        }
        manager.onSend();
        try {
            return offer(record, (metadata, failure) -> {
                manager.onRecordCompleted(failure == null ? null : failure.error());
                callback.onCompletion(metadata, failure);
            });
        } catch (RuntimeException e) {
            manager.onRecordCompleted(
                    e instanceof FlotillaException known
                            ? known.error()
                            : FlotillaError.notApplied(ErrorCode.INVALID_RECORD, e.toString()));
            throw e;
        }
    }

    private CompletableFuture<RecordMetadata> offer(ProducerRecord record, Callback callback) {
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
     * Fences earlier producers with the same {@code transactional.id}, and aborts their open transaction. Blocks for up
     * to {@code max.block.ms}.
     *
     * @throws IllegalStateException without {@code transactional.id}, or if this has already succeeded
     */
    public void initTransactions() {
        await("initTransactions", TransactionManager::init);
    }

    /**
     * As {@link #initTransactions()}, for the holder of a lock. Fails with PRODUCER_FENCED if the lock is no longer
     * held, or a later holder has initialized the {@code transactional.id}. So a deposed leader cannot fence its
     * successor.
     */
    public void initTransactions(KvLock lock) {
        await("initTransactions", manager -> manager.init(lock.message()));
    }

    /**
     * Opens a transaction. Sends no request: {@code transaction.timeout.ms} runs from its first write.
     *
     * @throws IllegalStateException before {@link #initTransactions}, or if a transaction is open
     */
    public void beginTransaction() {
        requireTransactional("beginTransaction").begin();
    }

    /**
     * Adds a group's offsets to the open transaction; they take effect if it commits. Sends the buffered records at the
     * same time, and blocks for up to {@code max.block.ms} until the offsets are stored.
     *
     * @param offsets for each partition, the offset of the next record to consume
     * @param group from {@link Consumer#groupMetadata}
     * @throws CommitFailedException if the group has rebalanced or removed the member; abort the transaction
     * @throws FlotillaException if an offset is rejected; the transaction can then no longer commit
     */
    public void sendOffsetsToTransaction(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group) {
        var author = new Committer(group.memberId(), Math.max(0, group.generationId()));
        Map<GroupPartition, Committed> committed = new TreeMap<>();
        offsets.forEach((partition, offset) -> committed.put(
                new GroupPartition(new PartitionName(partition.topic(), partition.partition()), Optional.empty()),
                new Committed(offset.offset(), offset.leaderEpoch(), offset.metadata())));
        await(
                "sendOffsetsToTransaction",
                manager -> committed.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : manager.sendOffsets(group.groupId(), author, committed));
    }

    /**
     * Sends the buffered records, waits until all are acknowledged and their callbacks have run, and commits. Blocks
     * for up to {@code max.block.ms}.
     *
     * @throws IllegalStateException if no transaction is open, or an abort has timed out
     */
    public void commitTransaction() {
        await("commitTransaction", TransactionManager::commit);
    }

    /**
     * Fails the unacknowledged records, and aborts the open transaction. Blocks for up to {@code max.block.ms}.
     *
     * @throws IllegalStateException if no transaction is open, or a commit has timed out
     */
    public void abortTransaction() {
        await("abortTransaction", TransactionManager::abort);
    }

    private TransactionManager requireTransactional(String method) {
        if (transactions == null) {
            throw new IllegalStateException(method + " needs " + ProducerConfig.TRANSACTIONAL_ID);
        }
        return transactions;
    }

    private void await(String method, Function<TransactionManager, CompletableFuture<Void>> start) {
        TransactionManager manager = requireTransactional(method);
        if (loop.isLoopThread()) {
            throw new IllegalStateException(method + " must not be called from a callback");
        }
        CompletableFuture<Void> result = start.apply(manager);
        long timeoutMs = config.settings().batching().maxBlockMs();
        try {
            result.get(timeoutMs, TimeUnit.MILLISECONDS);
            manager.resultSeen(result);
        } catch (ExecutionException e) {
            manager.resultSeen(result);
            throw Commits.exception(((FlotillaException) Objects.requireNonNull(e.getCause())).error());
        } catch (TimeoutException e) {
            FlotillaError last = manager.lastError();
            throw FlotillaError.unknown(
                            ErrorCode.REQUEST_TIMED_OUT,
                            method + " exceeded max.block.ms " + timeoutMs + "; call it again"
                                    + (last == null ? "" : ". Last error: " + last))
                    .exception();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw interrupted(method, e);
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
     * have been appended, else NOT_APPLIED. Within the same timeout, aborts an open transaction or waits for its
     * commit.
     *
     * @throws FlotillaException if the thread is interrupted while records are outstanding. They fail, the producer is
     *     closed, and the interrupt flag stays set
     */
    public void close(Duration timeout) {
        InterruptedException interrupt = null;
        exitFlush.close();
        inbox.close();
        if (!loop.isLoopThread()) {
            try {
                CompletableFuture<Void> done =
                        transactions == null ? flushed() : flushed().thenCompose(nothing -> transactions.finish());
                done.get(TimeUnit.MILLISECONDS.convert(timeout), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                interrupt = e;
            } catch (ExecutionException | TimeoutException e) {
                // The remaining records are failed below.
            }
        }
        boolean outstanding = inbox.usedBytes() > 0;
        if (transactions != null) {
            transactions.failFatally(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the producer is closed"));
        }
        engine.close(() -> stop("the producer was closed before the record was acknowledged"));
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
