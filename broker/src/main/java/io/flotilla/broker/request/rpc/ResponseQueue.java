package io.flotilla.broker.request.rpc;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serializes the responses of one call: any thread adds them, and they are sent in order while the transport is ready.
 * One drain task at a time runs on the executor. Responses still queued when the call ends are dropped. The stream's
 * limit on in-flight requests bounds the queue.
 */
public final class ResponseQueue<A> {
    private static final Logger LOG = LoggerFactory.getLogger(ResponseQueue.class);

    private final ServerCall<?, A> call;
    private final Executor executor;
    private final Hooks<A> hooks;
    private final Queue<A> waiting = new ConcurrentLinkedQueue<>();
    /** Sent ahead of queued responses, bypassing the stream's flow control. */
    private final Queue<A> urgent = new ConcurrentLinkedQueue<>();
    /** Pending wake-ups; the thread that raises it from 0 schedules the drain task. */
    private final AtomicInteger work = new AtomicInteger();

    /** Set once: the status with which to close the call when the queue is empty. */
    private volatile @Nullable Status finish;
    /** Set once: closes the call immediately, dropping queued responses. */
    private volatile @Nullable Ending ending;
    /** The call is closed. Drain task only. */
    private boolean ended;

    private record Ending(Status status, Metadata trailers, boolean sendStatus) {}

    /** A stream's flow control and accounting hooks. Called serially by the drain task. */
    public interface Hooks<A> {
        /** Whether the response may be sent now; after false, the stream must call {@link ResponseQueue#resume}. */
        default boolean canSend(A response) {
            return true;
        }

        /** Whether sending the response may block, so that {@link ResponseQueue#sendOne} leaves it to the executor. */
        default boolean mayBlock(A response) {
            return false;
        }

        /** Merges responses from the head of the queue into the one about to be sent. */
        default A coalesce(A first, Queue<A> waiting) {
            return first;
        }

        /** Returns what to send in place of the response, immediately before it is sent on this thread. */
        default A prepare(A response) {
            return response;
        }

        /** The response was passed to the transport. */
        default void onWritten(A response) {}

        /** The response will not be sent; release its resources. */
        default void onDropped(A response) {}
    }

    public ResponseQueue(ServerCall<?, A> call, Executor executor, Hooks<A> hooks) {
        this.call = call;
        this.executor = executor;
        this.hooks = hooks;
    }

    /** Queues a response. */
    public void add(A response) {
        waiting.add(response);
        resume();
    }

    /** Queues a response without sending it. The caller must then call {@link #resume} or {@link #sendOne}. */
    public void enqueue(A response) {
        waiting.add(response);
    }

    /** Sends one message on the calling thread, unless another thread is sending. The executor sends the rest. */
    public void sendOne() {
        if (waiting.isEmpty() || work.getAndIncrement() != 0) {
            return;
        }
        A next = waiting.peek();
        if (next == null
                || hooks.mayBlock(next)
                || (writeNext() && (!waiting.isEmpty() || finish != null))
                || work.decrementAndGet() != 0) {
            schedule();
        }
    }

    /** Sends a heartbeat as soon as the transport is ready. */
    public void addUrgent(A response) {
        urgent.add(response);
        resume();
    }

    /** Retries sending, after the transport became ready or the stream received credit. */
    public void resume() {
        if (work.getAndIncrement() == 0) {
            schedule();
        }
    }

    private void schedule() {
        try {
            executor.execute(this::work);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped the responses of a call: the process is shutting down");
            ending = new Ending(Status.UNAVAILABLE, new Metadata(), false);
            work();
        }
    }

    /** Closes the call with OK once the queue is empty. */
    public void finish() {
        finish = Status.OK;
        resume();
    }

    /** Ends the call with an error at once. */
    public void fail(FlotillaError error) {
        var status = StatusErrors.toStatus(error);
        Metadata trailers = status.getTrailers();
        fail(status.getStatus(), trailers == null ? new Metadata() : trailers);
    }

    void fail(Status status, Metadata trailers) {
        if (ending == null) {
            ending = new Ending(status, trailers, true);
        }
        resume();
    }

    /** Drops the queued responses without sending a status. Call it when the call is cancelled. */
    public void stop() {
        ending = new Ending(Status.CANCELLED, new Metadata(), false);
        resume();
    }

    private void work() {
        int seen = work.get();
        do {
            write();
            seen = work.addAndGet(-seen);
        } while (seen != 0);
    }

    private void write() {
        boolean sent;
        do {
            sent = writeNext();
        } while (sent);
    }

    /** Returns whether a message was sent. */
    private boolean writeNext() {
        try {
            return writeNextOrThrow();
        } catch (RuntimeException e) {
            FlotillaError error = CallFailures.toError("a stream", e);
            if (ending == null) { // otherwise ending the call has thrown, and would again
                fail(error);
            }
            return false;
        }
    }

    private boolean writeNextOrThrow() {
        Ending now = ending;
        if (ended || now != null) {
            end(now);
            return false;
        }
        if (!urgent.isEmpty() && call.isReady()) {
            send(urgent.remove());
            return true;
        }
        A next = waiting.peek();
        if (next == null) {
            Status status = finish;
            if (status != null && waiting.isEmpty()) {
                end(new Ending(status, new Metadata(), true));
            }
            return false;
        }
        if (!call.isReady() || !hooks.canSend(next)) {
            return false;
        }
        waiting.remove();
        send(prepare(hooks.coalesce(next, waiting)));
        return true;
    }

    private A prepare(A response) {
        try {
            return hooks.prepare(response);
        } catch (RuntimeException e) {
            hooks.onDropped(response);
            throw e;
        }
    }

    private void send(A response) {
        try {
            call.sendMessage(response);
        } catch (RuntimeException e) {
            LOG.debug("The call ended before its response was sent", e);
            hooks.onDropped(response);
            fail(Status.INTERNAL.withDescription("failed to send a response").withCause(e), new Metadata());
            return;
        }
        hooks.onWritten(response);
    }

    private void end(@Nullable Ending how) {
        drop(urgent);
        drop(waiting);
        if (!ended && how != null && how.sendStatus()) {
            try {
                call.close(how.status(), how.trailers());
            } catch (IllegalStateException e) {
                LOG.debug("The call had already ended", e);
            }
        }
        ended = true;
    }

    private void drop(Queue<A> responses) {
        for (A next = responses.poll(); next != null; next = responses.poll()) {
            hooks.onDropped(next);
        }
    }
}
