package io.flotilla.broker.replication.partition.context;

import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.payload.SchemaIdScan;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Checks the schema ids of a produce request against the topic's subjects. Thread-safe; never blocks. */
@FunctionalInterface
public interface SchemaIdChecker {
    SchemaIdChecker ACCEPT_ALL = (topic, validation, ids) -> CompletableFuture.completedFuture(Optional.empty());

    /** Returns why the request must be rejected. Completes within seconds, on any thread, and never fails. */
    CompletableFuture<Optional<BatchDefect>> check(String topic, SchemaValidation validation, SchemaIdScan ids);
}
