package io.flotilla.client;

import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.client.internal.rpc.GrpcQueueStream;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a ReceiveStream open on any broker, and sends commits until they are confirmed or time out. Loop thread only,
 * unless noted. Closed by its consumer.
 */
final class QueueConsumerCore implements ClientLoop.Body {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConsumerCore.class);
    private static final long NEVER = Long.MAX_VALUE;

    /** Spreads the consumers of a process evenly over the leaders. */
    private static final AtomicInteger NEXT_PARTITION =
            new AtomicInteger(ClientWiring.random().nextInt());

    /** Any thread. */
    final ClientEngine engine;

    /** Completes when the stream has ended after {@link #leave}. Any thread. */
    final CompletableFuture<Boolean> left = new CompletableFuture<>();

    private final Clock clock;
    private final QueueBuffer buffer;
    private final UncommittedAcks uncommitted;
    private final long apiTimeoutNanos;
    private final MetadataFollower metadata;
    private final Backoff reconnects;
    private final Backoff retries;
    private final Deque<QueueCommit> unsent = new ArrayDeque<>();

    /** By request number. */
    private final Map<Long, QueueCommit> sent = new LinkedHashMap<>();

    /** Null until the first poll. */
    private @Nullable QueueSubscription subscription;

    private @Nullable GrpcQueueStream stream;
    private long requests;
    private int nextBroker;
    private @Nullable Endpoint lastBroker;
    private long connectNanos;
    private long resendNanos;

    /** No commit's deadline is earlier. */
    private long expiryNanos = NEVER;

    /** After a permanent error, the stream stays closed until the next poll or commit. */
    private boolean paused;

    /** Whether the application waits for records although it holds some. */
    private boolean idle;

    /** Whether the stream takes idle reports, and whether one was sent since its last response. */
    private boolean adaptive;

    private boolean idleReported;

    private boolean leaving;
    private boolean halfClosed;

    QueueConsumerCore(
            ClientConfig config, long apiTimeoutNanos, Clock clock, QueueBuffer buffer, UncommittedAcks uncommitted) {
        RandomGenerator random = ClientWiring.random();
        this.clock = clock;
        this.buffer = buffer;
        this.uncommitted = uncommitted;
        this.apiTimeoutNanos = apiTimeoutNanos;
        this.engine = new ClientEngine("flotilla-queue-consumer", config, this);
        this.metadata = engine.metadata(random);
        this.reconnects = new Backoff(config.reconnectBackoff(), random::nextDouble);
        this.retries = new Backoff(config.retryBackoff(), random::nextDouble);
        this.nextBroker = random.nextInt();
        this.connectNanos = clock.nanos();
        this.resendNanos = connectNanos;
    }

    /** Any thread. */
    static List<String> topics(QueueSubscription wanted) {
        return wanted.getQueuesCount() > 0 ? wanted.getQueuesList() : wanted.getTopicsList();
    }

    void receive(QueueSubscription wanted, boolean wantsMore) {
        idle = wantsMore;
        subscription = wanted;
        paused = false;
        topics(wanted).forEach(metadata::follow);
    }

    /** Sets the deadline, and sends the acknowledgements unless the loop has done so. */
    void commit(QueueCommit commit, long deadlineNanos, boolean awaited) {
        paused = false;
        commit.deadlineNanos = deadlineNanos;
        commit.awaited = awaited;
        expiryNanos = Math.min(expiryNanos, deadlineNanos);
        if (!commit.started) {
            commit.started = true;
            unsent.add(commit);
        }
    }

    /** Half-closes the stream once all commits have ended. */
    void leave() {
        leaving = true;
    }

    @Override
    public long advance(long now) {
        long wait = Math.min(metadata.advance(now), expire(now));
        wait = Math.min(wait, uncommitted.sendDue(now, commit -> commit(commit, NEVER, false)));
        boolean done = leaving && unsent.isEmpty() && sent.isEmpty();
        if (stream == null && done) {
            left.complete(true);
        } else if (stream == null && subscription != null && !paused && metadata.isSettled()) {
            if (now < connectNanos) {
                return Math.min(wait, connectNanos - now);
            }
            connect(subscription);
            wait = Math.min(wait, metadata.advance(now));
        }
        if (stream != null && done && !halfClosed) {
            halfClosed = true;
            stream.halfClose();
        }
        if (stream != null && adaptive && idle && !idleReported && !leaving) {
            idleReported = true;
            stream.send(ReceiveStreamRequest.newBuilder().setIdle(true).build());
        }
        while (stream != null && !unsent.isEmpty()) {
            if (now < resendNanos) {
                return Math.min(wait, resendNanos - now);
            }
            // An application that has not waited for its previous commit is unlikely to wait for this one.
            boolean deferrable = !unsent.element().awaited && !sent.isEmpty();
            stream.send(unsent.element().nextRequest().setDeferrable(deferrable).build());
            sent.put(++requests, unsent.remove());
        }
        return wait;
    }

    private void connect(QueueSubscription wanted) {
        List<Endpoint> brokers = engine.brokers(metadata).stream().distinct().toList();
        BrokerNode leader = lastBroker == null || metadata.view().isFenced(lastBroker)
                ? nextLeader(topics(wanted).get(0))
                : null;
        Endpoint broker = leader != null ? leader.endpoint() : brokers.get(Math.floorMod(nextBroker++, brokers.size()));
        lastBroker = broker;
        metadata.dependOn(List.of(broker));
        requests = 0;
        adaptive = false;
        stream = new GrpcQueueStream(engine.channels(), broker, engine.loop(), this::onResponse, this::onEnded);
        stream.send(ReceiveStreamRequest.newBuilder().setSubscribe(wanted).build());
    }

    /** A leader need not forward its own records. Reconnects try all brokers, since it may have failed or be full. */
    private @Nullable BrokerNode nextLeader(String name) {
        TopicView topic = metadata.view().topic(name);
        if (topic == null || topic.partitions().isEmpty()) {
            return null;
        }
        int partition = Math.floorMod(
                NEXT_PARTITION.getAndIncrement(), topic.partitions().size());
        return metadata.view().brokerFor(topic.id(), partition, 0);
    }

    private void onResponse(ReceiveStreamResponse response) {
        reconnects.reset();
        response.getWarningsList().forEach(warning -> LOG.warn("The broker warns that {}", warning));
        idleReported = false;
        if (response.getRecordsCount() > 0) {
            idle = false;
            adaptive = response.getAdaptive();
            buffer.add(QueueRecord.of(response.getRecordsList()));
        }
        QueueCommit commit = sent.remove(response.getConfirmedRequest());
        if (commit != null && commit.onConfirmed(response.getResultsList())) {
            retries.reset();
            commit.complete();
        } else if (commit != null) {
            long delayNanos = Math.max(retries.nextNanos(), TimeUnit.MILLISECONDS.toNanos(commit.retryAfterMs));
            resendNanos = Math.max(resendNanos, clock.nanos() + delayNanos);
            unsent.add(commit);
        }
    }

    private void onEnded(FlotillaError error) {
        stream = null;
        List<QueueRecord> unpolled = buffer.take(Integer.MAX_VALUE);
        if (halfClosed) {
            return;
        }
        LOG.debug("The queue consumer's stream has ended: {}", error);
        connectNanos = clock.nanos() + reconnects.nextNanos(error);
        List<QueueCommit> unconfirmed = new ArrayList<>(sent.values());
        sent.clear();
        Collections.reverse(unconfirmed);
        unconfirmed.forEach(unsent::addFirst);
        if (!QueueCommit.isTransient(error)) {
            paused = true;
            failCommits(error, commit -> true);
            buffer.fail(error);
        } else if (!unpolled.isEmpty()) {
            // Their locks may have outlasted the stream. The application never saw them, so they lose no attempt.
            var release = new QueueCommit();
            unpolled.forEach(record -> release.add(record, AcknowledgeType.POSTPONE, Duration.ZERO, ""));
            commit(release, clock.nanos() + apiTimeoutNanos, false);
        }
    }

    private long expire(long now) {
        if (now >= expiryNanos) {
            failCommits(
                    FlotillaError.notApplied(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "no broker confirmed the acknowledgement in time; acknowledge the record again"),
                    commit -> commit.deadlineNanos <= now);
            expiryNanos =
                    commits().mapToLong(commit -> commit.deadlineNanos).min().orElse(NEVER);
        }
        return expiryNanos == NEVER ? NEVER : expiryNanos - now;
    }

    private Stream<QueueCommit> commits() {
        return Stream.concat(sent.values().stream(), unsent.stream());
    }

    private void failCommits(FlotillaError error, Predicate<QueueCommit> which) {
        List<QueueCommit> failed = commits().filter(which).toList();
        sent.values().removeIf(which);
        unsent.removeIf(which);
        for (QueueCommit commit : failed) {
            commit.fail(error);
            commit.complete();
        }
    }

    @Override
    public void crashed(Throwable cause) {
        buffer.crash(cause);
        close();
    }

    void close() {
        failCommits(
                FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "the consumer was closed first"), commit -> true);
        subscription = null;
        metadata.close();
        if (stream != null) {
            stream.close();
            stream = null;
        }
        left.complete(true);
    }
}
