package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one input to {@link TransactionCore}: a value or an error. Its records are already applied. The caller
 * responds, and sends markers, only once they and all earlier records are committed.
 *
 * @param ended the transactions that need markers, by transactional id
 */
public record TransactionDecision<R>(
        List<CoordinatorRecord> records,
        Map<String, EndedTransaction> ended,
        @Nullable R value,
        @Nullable FlotillaError error) {}
