package io.flotilla.gateway.stream;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.memory.MemoryPool.Lease;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.Retrier;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.StatusErrors;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one stream on a shared loop. Every task is followed by {@link #advance}, and an exception in either ends only
 * this stream.
 */
public abstract class AbstractSession<R> implements StreamSession {
    public static final long NEVER = Long.MAX_VALUE;

    private static final Logger LOG = LoggerFactory.getLogger(AbstractSession.class);

    /** Heap estimates: per stream, per fetched partition, and per partition in the stream's metadata. */
    private static final int STREAM_BYTES = 12 << 10;

    private static final int FETCHED_PARTITION_BYTES = 1_536;
    private static final int ROUTED_PARTITION_BYTES = 192;

    public final GatewayContext context;
    public final ConsumeMemory memory;
    public final CallContext caller;
    public final ResponseSink<R> sink;

    protected final ControlLoop loop;
    private final Lease state;
    private final Map<String, TopicId> requiredTopics = new TreeMap<>();

    /** Null until the first topic is looked up. Its value is not the image, which a long stream would keep alive. */
    private @Nullable CompletableFuture<Void> caughtUp;

    private long checkedRevision = -1;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    private long timerNanos = NEVER;
    private boolean advanceQueued;
    private boolean closed;

    protected AbstractSession(
            GatewayContext context, ConsumeMemory memory, ControlLoop loop, CallContext caller, ResponseSink<R> sink) {
        this.context = context;
        this.memory = memory;
        Executor eventLoop = sink.eventLoop();
        this.loop = eventLoop == null ? loop : new SessionLoop(loop, eventLoop);
        this.caller = caller;
        this.sink = sink;
        this.state = memory.state().emptyLease();
    }

    /** Sends at most one response with records; returns nanoseconds until the next timed work. */
    protected abstract long advance(long now);

    /** Handles a FlotillaException from a task or from {@link #advance}; must lead to {@link #close}. */
    protected abstract void onError(FlotillaError error);

    protected abstract void releaseResources();

    @Override
    public final void onReady() {
        wake();
    }

    /** Runs the following tasks on the connection's event loop, if there is one. They must all be short. */
    public final void useEventLoop(boolean use) {
        if (loop instanceof SessionLoop movable) {
            movable.select(use);
        }
    }

    public final void wake() {
        execute(() -> {});
    }

    /** Runs a task on the loop, or drops it if the stream has ended. Thread-safe. */
    public final void execute(Runnable task) {
        loop.execute(() -> {
            run(task);
            if (!advanceQueued && !closed) {
                advanceQueued = true;
                loop.execute(() -> run(this::advanceAndSchedule));
            }
        });
    }

    private void run(Runnable task) {
        try {
            if (!closed) {
                task.run();
            }
        } catch (FlotillaException e) {
            run(() -> onError(e.error()));
            wake();
        } catch (RuntimeException e) {
            LOG.error("Closing a stream of client {} after an unexpected error", caller.host(), e);
            run(() -> close(FlotillaError.unknown(
                    ErrorCode.UNKNOWN_SERVER_ERROR, "the stream failed unexpectedly; see the broker's log")));
        }
    }

    private void advanceAndSchedule() {
        advanceQueued = false;
        long now = context.clock().nanos();
        long wait = Math.max(0, Math.min(advance(now), Limits.TIMEOUT_NANOS));
        if (!closed && now + wait < timerNanos) {
            timer.cancel();
            timerNanos = now + wait;
            timer = loop.after(wait, () -> execute(() -> timerNanos = NEVER));
        }
    }

    /** Retries for {@link Limits#TIMEOUT_MS} from now, or until the stream ends. */
    public final Retrier retrier() {
        return new Retrier(context, loop, context.clock().nanos() + Limits.TIMEOUT_NANOS, code -> closed);
    }

    /** Makes {@link #requireTopic} use this broker's metadata without {@link GatewayContext#catchUp}. */
    public final void skipCatchUp() {
        caughtUp = CompletableFuture.completedFuture(null);
    }

    protected final void catchUpAgain() {
        caughtUp = null;
    }

    /** Looks up a topic that must exist for as long as the stream does, and continues on the loop. */
    protected final void requireTopic(String name, int partition, Consumer<TopicImage> then) {
        CallContext lookup = caller.until(context.clock().nanos() + Limits.TIMEOUT_NANOS);
        caughtUp = caughtUp == null ? context.catchUp(lookup).thenAccept(image -> {}) : caughtUp;
        var unused = caughtUp.thenCompose(done -> context.topics().resolve(name, partition, AclOperation.READ, lookup))
                .whenComplete((topic, failure) -> execute(() -> {
                    if (failure != null) {
                        Throwable cause = StatusErrors.unwrap(failure);
                        throw cause instanceof FlotillaException known ? known : new IllegalStateException(cause);
                    }
                    requiredTopics.put(name, topic.id());
                    checkedRevision = -1;
                    then.accept(topic);
                }));
    }

    protected final void checkRequiredTopics() {
        long revision = context.image().get().revision();
        if (revision == checkedRevision) {
            return;
        }
        checkedRevision = revision;
        requiredTopics.forEach((name, id) -> {
            context.topics().authorize(name, AclOperation.READ, caller);
            if (currentTopic(name).filter(topic -> topic.id().equals(id)).isEmpty()) {
                throw deleted(name);
            }
        });
    }

    protected final FlotillaException deleted(String topic) {
        return currentTopic(topic).isEmpty()
                ? Limits.error(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "topic '" + topic + "' was deleted")
                : Limits.error(
                        ErrorCode.UNKNOWN_TOPIC_ID,
                        "topic '" + topic + "' was deleted and recreated; open a new stream without its old offsets");
    }

    public final Optional<TopicImage> currentTopic(String name) {
        return context.image().get().topics().named(name);
    }

    /** Reserves memory for the stream's state before it is allocated; throws OVERLOADED if there is not enough. */
    public final void reserveState(int partitions, Collection<String> topics) {
        reserveStateBytes((long) partitions * FETCHED_PARTITION_BYTES, topics);
    }

    /** As {@link #reserveState}, for a stream that knows the size of its own state. */
    protected final void reserveStateBytes(long ownBytes, Collection<String> topics) {
        long bytes = STREAM_BYTES + ownBytes;
        for (String name : topics) {
            long routed =
                    currentTopic(name).map(topic -> topic.partitions().size()).orElse(1);
            bytes += routed * ROUTED_PARTITION_BYTES;
        }
        long before = state.bytes();
        if (!state.tryResize(bytes)) {
            throw FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "the stream needs " + bytes
                                    + " bytes, and streams may use half of network.memory.max.bytes="
                                    + memory.budget().limitBytes() + "; retry later or on another broker")
                    .withRetryAfterMs(1_000)
                    .exception();
        }
        sink.memory().release(before);
        sink.memory().charge(bytes);
    }

    /** Ends the stream, successfully if there is no error. */
    protected final void close(@Nullable FlotillaError error) {
        closed = true;
        timer.cancel();
        sink.memory().release(state.bytes());
        state.release();
        try {
            releaseResources();
        } finally {
            if (error == null) {
                sink.complete();
            } else {
                sink.fail(error);
            }
        }
    }
}
