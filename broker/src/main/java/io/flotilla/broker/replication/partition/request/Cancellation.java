package io.flotilla.broker.replication.partition.request;

/** Cancels a pending request. Thread-safe; does nothing once the request has completed. */
@FunctionalInterface
public interface Cancellation {
    void cancel();
}
