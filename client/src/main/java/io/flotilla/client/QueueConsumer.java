package io.flotilla.client;

import io.flotilla.client.internal.config.ConfigValues;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.record.share.FailureReasons;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.QueueSubscription;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives records from a work queue: topics that the consumers of a share group read together. Any number of consumers
 * share a partition, and each record is acknowledged on its own. Not thread-safe, except for {@link #wakeup}. The
 * caller must close the consumer.
 *
 * <pre>{@code
 * try (QueueConsumer consumer = new QueueConsumer(Map.of("bootstrap.servers", servers))) {
 *     consumer.subscribe(List.of("jobs"));
 *     while (running) {
 *         for (QueueRecord job : consumer.poll(Duration.ofSeconds(1))) {
 *             consumer.acknowledge(job, run(job) ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
 *         }
 *     }
 * }
 * }</pre>
 *
 * <p>The consumer holds up to {@code queue.prefetch.records} unacknowledged records, polled or not; by default 1 to
 * 100, depending on its pace. The broker keeps them locked while the consumer finishes one per
 * {@code queue.processing.timeout.ms}, in order. Delivery is at least once: a record comes again if it times out, or if
 * the connection breaks before it is acknowledged.
 */
public final class QueueConsumer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConsumer.class);
    private static final String PREFETCH_RECORDS = "queue.prefetch.records";
    private static final String LOCK_MS = "queue.lock.ms";
    private static final String PROCESSING_TIMEOUT_MS = "queue.processing.timeout.ms";
    private static final Map<String, String> DEFAULTS = ClientConfig.withDefaults(Map.of(
            ConsumerConfig.GROUP_ID,
            "",
            ConsumerConfig.MAX_POLL_RECORDS,
            "500",
            ClientConfig.DEFAULT_API_TIMEOUT_MS,
            "60000",
            PREFETCH_RECORDS,
            "",
            LOCK_MS,
            "",
            PROCESSING_TIMEOUT_MS,
            "300000"));

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration DELAY_MAX = Duration.ofMillis(ShareGroupConfig.LOCK_MS_MAX);

    /** Effectively infinite, yet small enough not to overflow a deadline. */
    private static final Duration TIMEOUT_MAX = Duration.ofDays(365);

    private final Clock clock = ClientWiring.clock();
    private final QueueBuffer buffer = new QueueBuffer(clock);
    private final UncommittedAcks uncommitted = new UncommittedAcks(clock);
    private final int maxPollRecords;
    private final Duration apiTimeout;
    private final QueueConsumerCore core;
    private final AtomicInteger unfinishedCommits = new AtomicInteger();

    /** Polled, and not yet accepted, released or rejected. */
    private final Set<QueueRecord> polled = new LinkedHashSet<>();

    private QueueSubscription subscription;
    private boolean closed;

    /**
     * Creates a consumer from key-value pairs, such as {@link java.util.Properties}.
     *
     * @throws IllegalArgumentException if a config is invalid; the message gives the key, the value and the valid
     *     values
     */
    public QueueConsumer(Map<?, ?> config) {
        ConfigValues values = new ConfigValues(DEFAULTS, config);
        this.subscription = QueueSubscription.newBuilder()
                .setGroup(values.text(ConsumerConfig.GROUP_ID))
                .setReportsIdle(true)
                .setWorkerId(ThreadLocalRandom.current().nextInt())
                .setPrefetch(
                        values.text(PREFETCH_RECORDS).isEmpty() ? 0 : (int) values.number(PREFETCH_RECORDS, 1, 10_000))
                .setLockMs(
                        values.text(LOCK_MS).isEmpty() ? 0 : (int) values.number(LOCK_MS, 1_000, DELAY_MAX.toMillis()))
                .setProcessingTimeoutMs((int) values.number(PROCESSING_TIMEOUT_MS, 1_000, DELAY_MAX.toMillis()))
                .setMaxMessageBytes(FetchTransport.MESSAGE_BYTES_MAX)
                .setCompact(true)
                .build();
        this.maxPollRecords = values.integer(ConsumerConfig.MAX_POLL_RECORDS, 1);
        this.apiTimeout = Duration.ofMillis(values.integer(ClientConfig.DEFAULT_API_TIMEOUT_MS, 1));
        this.core = new QueueConsumerCore(ClientConfig.of(values), apiTimeout.toNanos(), clock, buffer, uncommitted);
        core.engine.start();
    }

    /**
     * Subscribes to 1 to 16 queues or, with {@code group.id}, existing topics, highest priority first: each is read
     * only while those before it have no records available. Receiving starts with the first {@link #poll}.
     *
     * @throws IllegalStateException if the consumer is already subscribed
     */
    public void subscribe(Collection<String> topics) {
        checkOpen();
        if (!QueueConsumerCore.topics(subscription).isEmpty()) {
            throw new IllegalStateException("already subscribed to " + QueueConsumerCore.topics(subscription)
                    + "; use another consumer for other topics");
        } else if (topics.isEmpty() || topics.size() > 16) {
            throw new IllegalArgumentException("the number of topics is " + topics.size() + "; use 1 to 16");
        } else if (topics.size() > 1 && subscription.getGroup().isEmpty()) {
            subscription = subscription.toBuilder().addAllQueues(topics).build();
            return;
        }
        String group = subscription.getGroup().isEmpty() ? topics.iterator().next() : subscription.getGroup();
        subscription =
                subscription.toBuilder().setGroup(group).addAllTopics(topics).build();
    }

    /**
     * Returns up to {@code max.poll.records} records as soon as any are available, or an empty list on timeout. First
     * commits any acknowledgements in the background, and logs those that fail.
     *
     * @throws WakeupException after {@link #wakeup}
     * @throws FlotillaException if a broker rejects the subscription, for example for an unknown topic or a missing
     *     ACL. The next poll tries again
     */
    public List<QueueRecord> poll(Duration timeout) {
        checkOpen();
        QueueSubscription wanted = subscription;
        if (QueueConsumerCore.topics(wanted).isEmpty()) {
            throw new IllegalStateException("the consumer has no subscription; call subscribe first");
        }
        commitAndLog(apiTimeout);
        boolean wantsMore = !polled.isEmpty() && buffer.isEmpty();
        core.engine.loop().execute(() -> core.receive(wanted, wantsMore));
        List<QueueRecord> records = buffer.poll(maxPollRecords, deadline(timeout));
        polled.addAll(records);
        return records;
    }

    /** Accepts a record. */
    public void acknowledge(QueueRecord record) {
        acknowledge(record, AcknowledgeType.ACCEPT);
    }

    public void acknowledge(QueueRecord record, AcknowledgeType type) {
        acknowledge(record, type, null, "");
    }

    /**
     * Acknowledges a record of any earlier poll. The consumer sends the acknowledgement within 100 ms, and the next
     * poll, commit or close reports its outcome.
     *
     * @param delay for RELEASE and POSTPONE, how long it waits, at most 12 hours; null for the group's back-off. Other
     *     types ignore it
     * @param reason why the record failed, for its dead letter; may be empty. It is shortened to 256 bytes, which keep
     *     the exception and the root cause of a stack trace
     */
    public void acknowledge(QueueRecord record, AcknowledgeType type, @Nullable Duration delay, String reason) {
        checkOpen();
        if (delay != null && (delay.isNegative() || delay.compareTo(DELAY_MAX) > 0)) {
            throw new IllegalArgumentException("the delay is " + delay + "; use 0 to 12 hours");
        }
        boolean wake = uncommitted.add(
                record,
                type,
                type == AcknowledgeType.RELEASE || type == AcknowledgeType.POSTPONE ? delay : null,
                FailureReasons.shorten(reason));
        if (wake) {
            core.engine.loop().wake();
        }
        if (type != AcknowledgeType.RENEW) {
            polled.remove(record);
        }
    }

    /** Calls {@link #commitSync(Duration)} with {@code default.api.timeout.ms}. */
    public List<AcknowledgeOutcome> commitSync() {
        return commitSync(apiTimeout);
    }

    /**
     * Commits the acknowledgements since the last poll or commit, and waits for them and for earlier commits.
     *
     * @return one outcome per acknowledgement, in order; REQUEST_TIMED_OUT for those that were not confirmed in time
     * @throws WakeupException after {@link #wakeup}; the commit continues in the background
     */
    public List<AcknowledgeOutcome> commitSync(Duration timeout) {
        checkOpen();
        long deadline = deadline(timeout);
        CompletableFuture<List<AcknowledgeOutcome>> outcomes = commit(timeout, true);
        buffer.await(() -> unfinishedCommits.get() == 0, deadline);
        buffer.await(outcomes::isDone, deadline(TIMEOUT_MAX)); // the loop ends it at its deadline
        return outcomes.join();
    }

    /**
     * As {@link #commitSync()}, without blocking. The future never fails. It completes on the consumer's background
     * thread, so its callbacks must neither block nor call the consumer.
     */
    public CompletableFuture<List<AcknowledgeOutcome>> commitAsync() {
        checkOpen();
        return commit(apiTimeout, false).copy();
    }

    private CompletableFuture<List<AcknowledgeOutcome>> commit(Duration timeout, boolean awaited) {
        List<QueueCommit> parts = uncommitted.take();
        if (parts.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        long deadlineNanos = deadline(timeout);
        CompletableFuture<List<AcknowledgeOutcome>> outcomes = QueueCommit.outcomes(parts);
        unfinishedCommits.incrementAndGet();
        var unused = outcomes.thenRun(() -> {
            if (unfinishedCommits.decrementAndGet() == 0 || awaited) {
                buffer.signal();
            }
        });
        core.engine.loop().execute(() -> parts.forEach(part -> core.commit(part, deadlineNanos, awaited)));
        return outcomes;
    }

    private void commitAndLog(Duration timeout) {
        var unused = commit(timeout, closed).thenAccept(outcomes -> {
            List<AcknowledgeOutcome> failed = outcomes.stream()
                    .filter(outcome -> outcome.error().isPresent())
                    .toList();
            if (!failed.isEmpty()) {
                LOG.warn(
                        "{} acknowledgements failed, so their records may be delivered again. The first, of {}: {}",
                        failed.size(),
                        failed.get(0).record(),
                        failed.get(0).error().orElseThrow());
            }
        });
    }

    /** Makes the blocked poll or commitSync, or else the next one, throw {@link WakeupException}. Thread-safe. */
    public void wakeup() {
        buffer.wakeup();
    }

    /** Calls {@link #close(Duration)} with a timeout of 30 seconds. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Commits all acknowledgements, releases the other polled records, and returns those that were only prefetched
     * without counting their delivery. Ignores {@link #wakeup}. Steps not finished within the timeout are skipped.
     */
    public void close(Duration timeout) {
        if (closed) {
            return;
        }
        closed = true;
        try {
            polled.forEach(record -> uncommitted.add(record, AcknowledgeType.RELEASE, null, "its consumer was closed"));
            commitAndLog(timeout);
            core.engine.loop().execute(core::leave);
            core.left.get(deadline(timeout) - clock.nanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("Closing the queue consumer timed out after {} ms", timeout.toMillis());
        } finally {
            core.engine.close(core::close);
        }
    }

    private long deadline(Duration timeout) {
        return clock.nanos() + (timeout.compareTo(TIMEOUT_MAX) > 0 ? TIMEOUT_MAX : timeout).toNanos();
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the consumer is closed");
        }
    }
}
