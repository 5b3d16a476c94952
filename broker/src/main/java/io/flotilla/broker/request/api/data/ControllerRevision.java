package io.flotilla.broker.request.api.data;

import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the active controller's metadata revision, to distinguish a topic that does not exist from one that this broker
 * has not learned of yet. At most one request is in flight; callers that arrive meanwhile share the next one, so the
 * revision is always read after the call. Thread-safe.
 */
public final class ControllerRevision implements Supplier<CompletableFuture<Long>> {
    /** The result when no controller responds in time. */
    static final long UNAVAILABLE = -1;

    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    private final Supplier<CompletionStage<Long>> request;
    private boolean inFlight;
    private @Nullable CompletableFuture<Long> next;

    public ControllerRevision(ControllerForwarder controller, Clock clock) {
        this(() -> controller
                .describeQuorum(CallContext.internal("partition-lookup").until(clock.nanos() + TIMEOUT_NANOS))
                .thenApply(DescribeQuorumResponse::getMetadataRevision));
    }

    ControllerRevision(Supplier<CompletionStage<Long>> request) {
        this.request = request;
    }

    /** For a decision that a stale revision would make wrong. See {@link ControllerForwarder#confirmedRevision}. */
    public static ControllerRevision confirmed(ControllerForwarder controller, Clock clock) {
        return new ControllerRevision(() -> controller.confirmedRevision(
                CallContext.internal("confirmed-revision").until(clock.nanos() + TIMEOUT_NANOS)));
    }

    /** The revision, or {@link #UNAVAILABLE}. The future is shared and never fails. */
    @Override
    public synchronized CompletableFuture<Long> get() {
        CompletableFuture<Long> result = next == null ? new CompletableFuture<>() : next;
        next = result;
        if (!inFlight) {
            sendNext();
        }
        return result;
    }

    private synchronized void sendNext() {
        CompletableFuture<Long> result = next;
        next = null;
        inFlight = result != null;
        if (result != null) {
            request.get().whenComplete((revision, failure) -> {
                result.complete(failure == null ? revision : UNAVAILABLE);
                sendNext();
            });
        }
    }
}
