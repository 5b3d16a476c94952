package io.flotilla.broker.membership.registration;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.registration.ControllerClient.ProducerIdBlock;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Allocates producer ids from blocks that the controller reserves for this broker. No id is issued twice; a block whose
 * response was lost stays unused. Any thread may call; the state is confined to the loop.
 */
public final class ProducerIds {
    /** Maximum number of requests waiting for a block. */
    private static final int WAITING_MAX = 10_000;

    private static final long RETRY_AFTER_MS = 100;

    private final ControlLoop loop;
    private final ControllerClient controller;
    private final LongSupplier brokerEpoch;
    private final BooleanSupplier distinctIds;
    private final Queue<CompletableFuture<Long>> waiting = new ArrayDeque<>();
    private final Backoff backoff = new Backoff(Backoff.FAST);
    /** Next id of the block; at most end. */
    private long next;

    private long end;
    private boolean requestInFlight;

    /**
     * @param brokerEpoch this broker's epoch, or -1 before registration; thread-safe
     * @param distinctIds whether the controller allocates from the cluster's {@link IdRange}; thread-safe
     */
    public ProducerIds(
            ControlLoop loop, ControllerClient controller, LongSupplier brokerEpoch, BooleanSupplier distinctIds) {
        this.loop = loop;
        this.controller = controller;
        this.brokerEpoch = brokerEpoch;
        this.distinctIds = distinctIds;
    }

    /**
     * A fresh producer id; completes on the loop. Cancel it to stop waiting. Fails with OVERLOADED when too many wait.
     */
    public CompletableFuture<Long> next() {
        CompletableFuture<Long> id = new CompletableFuture<>();
        loop.execute(() -> {
            if (waiting.size() >= WAITING_MAX) {
                id.completeExceptionally(FlotillaError.notApplied(
                                ErrorCode.OVERLOADED,
                                WAITING_MAX + " producer id requests are already pending; retry later")
                        .withRetryAfterMs(RETRY_AFTER_MS)
                        .exception());
                return;
            }
            waiting.add(id);
            serve();
        });
        return id;
    }

    private void serve() {
        if (IdRange.isShared(next) && distinctIds.getAsBoolean()) {
            next = end; // the block is from before the upgrade
        }
        while (!waiting.isEmpty() && next < end) {
            if (waiting.remove().complete(next)) {
                next++;
            }
        }
        waiting.removeIf(CompletableFuture::isDone);
        if (!waiting.isEmpty() && !requestInFlight) {
            requestBlock();
        }
    }

    private void requestBlock() {
        requestInFlight = true;
        long epoch = brokerEpoch.getAsLong();
        if (epoch < 0) {
            retryLater();
            return;
        }
        controller
                .allocateProducerIds(epoch)
                .whenComplete((block, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        onBlock(block);
                    } else {
                        retryLater();
                    }
                }));
    }

    private void onBlock(ProducerIdBlock block) {
        backoff.reset();
        requestInFlight = false;
        next = block.first();
        end = block.first() + block.count();
        serve();
    }

    private void retryLater() {
        loop.after(backoff.nextNanos(), () -> {
            requestInFlight = false;
            serve();
        });
    }
}
