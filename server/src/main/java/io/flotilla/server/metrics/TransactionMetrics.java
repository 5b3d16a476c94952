package io.flotilla.server.metrics;

import io.flotilla.broker.coordinator.transaction.TransactionCoordinatorService;
import io.flotilla.broker.coordinator.transaction.TransactionOutcomes;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionQuota;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The transactions that this broker coordinates. Thread-safe. */
public record TransactionMetrics(TransactionCoordinatorService coordinator, TransactionQuota quota, Clock clock)
        implements MetricGroup {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionMetrics.class);
    private static final long WAIT_MS = 2_000;
    private static final double MS_PER_SECOND = 1_000;

    @Override
    public void read(Readings readings) {
        TransactionOutcomes outcomes = coordinator.outcomes();
        readings.counter("transactions_committed_total", "Transactions committed.", outcomes.commits());
        for (TransactionOutcomes.Cause cause : TransactionOutcomes.Cause.values()) {
            readings.counter(
                    "transactions_aborted_total",
                    "Transactions aborted.",
                    Map.of("cause", cause.name().toLowerCase(Locale.ROOT)),
                    outcomes.aborts(cause));
        }
        readings.gauge("transactional_ids_bytes", "Estimated heap of transactional ids.", quota.usedBytes());
        readings.gauge("transactional_ids_limit_bytes", "Heap limit for transactional ids.", quota.limitBytes());
        try {
            readActive(coordinator.active().get(WAIT_MS, TimeUnit.MILLISECONDS), readings);
        } catch (ExecutionException | TimeoutException e) { // the scrape still returns the other metrics
            LOG.debug("failed to count open transactions", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void readActive(List<TransactionalIdState> active, Readings readings) {
        List<Transaction> open = active.stream()
                .flatMap(state -> Stream.ofNullable(state.ongoing()))
                .toList();
        List<Transaction> ending = active.stream()
                .flatMap(state -> Stream.ofNullable(state.ended()))
                .filter(EndedTransaction::needsMarkers)
                .map(EndedTransaction::transaction)
                .toList();
        long nowMs = clock.wallMs();
        long oldestMs = Stream.concat(open.stream(), ending.stream())
                .mapToLong(Transaction::startMs)
                .reduce(nowMs, Math::min);
        readings.gauge("transactions_open", "Transactions without an outcome.", open.size());
        readings.gauge(
                "transactions_awaiting_markers",
                "Transactions with an outcome, but without all their markers.",
                ending.size());
        readings.gauge(
                "oldest_transaction_age_seconds",
                "Age of the oldest transaction that is open or awaits markers.",
                Map.of(),
                (nowMs - oldestMs) / MS_PER_SECOND);
    }
}
