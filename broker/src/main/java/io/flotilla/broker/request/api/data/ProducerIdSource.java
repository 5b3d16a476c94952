package io.flotilla.broker.request.api.data;

import java.util.concurrent.CompletableFuture;

/** Allocates producer ids. Thread-safe. */
@FunctionalInterface
public interface ProducerIdSource {
    /** A unique id; fails with a FlotillaException. Cancelling the future stops the wait. */
    CompletableFuture<Long> next();
}
