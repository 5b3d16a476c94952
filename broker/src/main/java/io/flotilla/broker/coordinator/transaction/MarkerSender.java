package io.flotilla.broker.coordinator.transaction;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.transaction.Participants;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the markers of ended transactions to their participants, and retries until all are committed. Thread-safe. */
public final class MarkerSender {
    private static final Logger LOG = LoggerFactory.getLogger(MarkerSender.class);
    private static final int DELETED = Integer.MIN_VALUE;
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(20, 1_000);

    private final Router<WriteMarkersRequest, WriteMarkersResponse> router;
    private final ControlLoop timers;

    /** @param router finds group coordinators */
    public MarkerSender(Router<WriteMarkersRequest, WriteMarkersResponse> router, ControlLoop timers) {
        this.router = router;
        this.timers = timers;
    }

    /**
     * @param wanted retries stop once it returns false
     * @param onCommitted runs on any thread
     */
    void send(EndedTransaction ended, int coordinatorEpoch, BooleanSupplier wanted, Runnable onCommitted) {
        new Delivery(ended, coordinatorEpoch, wanted, onCommitted)
                .send(ended.transaction().participants(), new Backoff(BACKOFF));
    }

    private final class Delivery {
        private final EndedTransaction ended;
        private final int coordinatorEpoch;
        private final BooleanSupplier wanted;
        private final Runnable onCommitted;
        private final AtomicInteger missing;

        Delivery(EndedTransaction ended, int coordinatorEpoch, BooleanSupplier wanted, Runnable onCommitted) {
            this.ended = ended;
            this.coordinatorEpoch = coordinatorEpoch;
            this.wanted = wanted;
            this.onCommitted = onCommitted;
            this.missing = new AtomicInteger(ended.transaction().participants().size());
        }

        void send(Participants participants, Backoff backoff) {
            MetadataImage now = router.image();
            Map<Integer, Participants> byBroker = new TreeMap<>();
            for (PartitionId partition : participants.partitions()) {
                byBroker.merge(
                        leaderOf(partition, now), Participants.ofPartitions(List.of(partition)), Participants::plus);
            }
            for (String group : participants.groups()) {
                int leader = router.coordinatorOf(group).orElse(PartitionState.NO_LEADER);
                byBroker.merge(leader, Participants.ofGroup(group), Participants::plus);
            }
            byBroker.forEach(
                    (broker, some) -> send(broker, some, byBroker.size() == 1 ? backoff : new Backoff(BACKOFF)));
        }

        /** A partition that is missing from older metadata than the transaction's may be new instead of deleted. */
        private int leaderOf(PartitionId partition, MetadataImage now) {
            return now.topics()
                    .partition(partition)
                    .map(PartitionState::leader)
                    .orElse(now.revision() >= ended.transaction().revision() ? DELETED : PartitionState.NO_LEADER);
        }

        private void send(int broker, Participants some, Backoff backoff) {
            if (broker == DELETED || broker == PartitionState.NO_LEADER) {
                onResponse(broker, some, broker == DELETED ? Participants.NONE : some, backoff);
                return;
            }
            var request = WriteMarkersRequest.newBuilder()
                    .setEnded(TransactionSerde.message(ended.withParticipants(some)))
                    .setCoordinatorEpoch(coordinatorEpoch);
            var unused = router.send(target(broker, some), request.build(), Router.TIMEOUT_MS)
                    .handle((response, failure) ->
                            failure == null ? TransactionSerde.participants(response.getFailed()) : some)
                    .thenAccept(failed -> onResponse(broker, some, failed, backoff))
                    .exceptionally(this::logFailure);
        }

        private InFlightCalls.Target target(int broker, Participants some) {
            List<PartitionId> partitions = new ArrayList<>(some.partitions());
            for (String group : some.groups()) {
                router.locator().locate(group).ifPresent(location -> partitions.add(location.id()));
            }
            return new InFlightCalls.Target(broker, partitions);
        }

        private void onResponse(int broker, Participants sent, Participants failed, Backoff backoff) {
            if (missing.addAndGet(failed.size() - sent.size()) == 0) {
                onCommitted.run();
            } else if (!failed.isEmpty() && wanted.getAsBoolean()) {
                // A move cuts the backoff short.
                var waited = new CompletableFuture<Backoff>();
                timers.after(backoff.nextNanos(), () -> waited.complete(backoff));
                var unused = router.calls()
                        .failOnMove(target(broker, failed), waited)
                        .exceptionally(moved -> new Backoff(BACKOFF))
                        .thenAccept(next -> send(failed, next))
                        .exceptionally(this::logFailure);
            }
        }

        private @Nullable Void logFailure(Throwable failure) {
            LOG.error(
                    "unexpected error while sending the transaction markers of producer {}",
                    ended.transaction().producer().id(),
                    failure);
            return null;
        }
    }
}
