package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.ProduceTransport.ProduceCommand;
import io.flotilla.client.internal.batch.ProduceTransport.ProduceStream;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One produce stream per broker, with its in-flight batches. Owned by the producer's loop. */
final class BrokerLinks {
    /** How long past the request timeout to wait for a response before the stream is considered dead. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long NOT_DUE = -1;

    static final int BACKLOG_BATCHES = 256;

    private final ProduceTransport transport;
    private final Listener listener;
    private final Backoff.Limits pauses;
    private final RandomGenerator random;
    private final Map<Integer, Link> links = new TreeMap<>();
    private long nextCorrelationId = 1;

    /** Receives the outcome of each in-flight batch. */
    interface Listener {
        void onResponse(InFlightBatch flight, ProduceResult response);

        void broken(InFlightBatch flight, FlotillaError error);
    }

    record InFlightBatch(PartitionQueue queue, ProducerBatch batch, int brokerId, long correlationId) {}

    BrokerLinks(ProduceTransport transport, Listener listener, Backoff.Limits pauses, RandomGenerator random) {
        this.transport = transport;
        this.listener = listener;
        this.pauses = pauses;
        this.random = random;
    }

    /** The stream to one broker, reopened with backoff after each failure. */
    private final class Link implements ProduceTransport.StreamListener {
        private final int brokerId;
        private final Endpoint endpoint;
        private final Backoff backoff = new Backoff(pauses, random::nextDouble);
        private final Map<Long, InFlightBatch> flights = new LinkedHashMap<>();
        private @Nullable ProduceStream stream;
        private long notBeforeNanos = Long.MIN_VALUE;
        private long pauseNanos = NOT_DUE;

        /** When the oldest request last got its response, if it may have delayed later ones. */
        private long progressNanos = Long.MIN_VALUE;

        /** Sets {@link #progressNanos} at the next check: callbacks do not know the time. */
        private boolean progressed;

        Link(BrokerNode broker) {
            this.brokerId = broker.id();
            this.endpoint = broker.endpoint();
        }

        @Override
        public void onResponse(ProduceResult response) {
            backoff.reset();
            InFlightBatch oldest = oldest();
            InFlightBatch flight = flights.remove(response.correlationId());
            if (flight != null) {
                progressed |= flight.equals(oldest) && flight.queue().mayDelayLaterRequests(flight.batch());
                listener.onResponse(flight, response);
            }
        }

        @Override
        public void broken(FlotillaError error) {
            stream = null;
            pauseNanos = backoff.nextNanos(error);
            if (error.code() == ErrorCode.MESSAGE_TOO_LARGE) {
                rejectLargest(error);
            }
            List<InFlightBatch> lost = new ArrayList<>(flights.values());
            flights.clear();
            lost.forEach(flight -> listener.broken(flight, error));
        }

        /** A broker ends the stream at a request that is too large to read, so each retry would end it again. */
        private void rejectLargest(FlotillaError error) {
            flights.values().stream()
                    .filter(flight -> flight.batch().entry().remaining() > BatchLayout.BASE_ENTRY_BYTES)
                    .max(Comparator.comparingInt(
                            flight -> flight.batch().entry().remaining()))
                    .ifPresent(flight -> onResponse(
                            new ProduceResult(flight.correlationId(), -1, -1, -1, Durability.SYNCED, false, error)));
        }

        @Nullable
        ProduceStream open(long nowNanos) {
            settlePause(nowNanos);
            if (stream == null && nowNanos >= notBeforeNanos) {
                stream = transport.open(endpoint, this);
            }
            return stream;
        }

        private @Nullable InFlightBatch oldest() {
            return flights.isEmpty() ? null : flights.values().iterator().next();
        }

        /** The time behind such requests does not count, up to the delivery timeout: a new quota makes it long. */
        boolean isOverdue(long nowNanos, long requestTimeoutNanos, long deliveryTimeoutNanos) {
            progressNanos = progressed ? nowNanos : progressNanos;
            progressed = false;
            InFlightBatch oldest = oldest();
            if (oldest == null) {
                return false;
            }
            long sentNanos = oldest.batch().sentNanos();
            long startNanos =
                    nowNanos - sentNanos > deliveryTimeoutNanos ? sentNanos : Math.max(sentNanos, progressNanos);
            return nowNanos - startNanos > requestTimeoutNanos + GRACE_NANOS;
        }

        void settlePause(long nowNanos) {
            if (pauseNanos != NOT_DUE) {
                notBeforeNanos = nowNanos + pauseNanos;
                pauseNanos = NOT_DUE;
            }
        }

        void abort(FlotillaError error) {
            ProduceStream ended = stream;
            if (ended != null) {
                ended.close();
            }
            broken(error);
        }
    }

    /** Whether a batch can be sent to this broker now. Opens the stream if necessary. */
    boolean isOpen(BrokerNode broker, long nowNanos) {
        return link(broker).open(nowNanos) != null;
    }

    /** Whether at least {@link #BACKLOG_BATCHES} batches are in flight to the broker. */
    boolean isBacklogged(BrokerNode broker) {
        return link(broker).flights.size() >= BACKLOG_BATCHES;
    }

    /** Nanoseconds until the next connection attempt. */
    long pauseLeftNanos(BrokerNode broker, long nowNanos) {
        return Math.max(0, link(broker).notBeforeNanos - nowNanos);
    }

    private Link link(BrokerNode broker) {
        Link known = links.get(broker.id());
        if (known != null && !known.endpoint.equals(broker.endpoint())) {
            links.remove(broker.id());
            known.abort(FlotillaError.unknown(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "broker " + broker.id() + " moved from " + known.endpoint + " to " + broker.endpoint()));
            known = null;
        }
        if (known == null) {
            known = new Link(broker);
            links.put(broker.id(), known);
        }
        return known;
    }

    long nextCorrelationId() {
        return nextCorrelationId++;
    }

    /** Sends a batch; {@link #isOpen} must have returned true. */
    void send(BrokerNode broker, ProduceCommand command, InFlightBatch flight) {
        Link link = link(broker);
        ProduceStream stream = link.stream;
        if (stream == null) {
            throw new IllegalStateException("the stream to broker " + broker.id() + " is not open");
        }
        link.flights.put(command.correlationId(), flight);
        stream.send(command);
    }

    void flush() {
        for (Link link : links.values()) {
            if (link.stream != null) {
                link.stream.flush();
            }
        }
    }

    /** Stops tracking this partition's batches in flight to brokers other than {@code leader}, and returns them. */
    List<InFlightBatch> abandon(PartitionQueue queue, int leader) {
        List<InFlightBatch> abandoned = new ArrayList<>();
        for (Link link : links.values()) {
            if (link.brokerId != leader) {
                link.flights.values().removeIf(flight -> flight.queue() == queue && abandoned.add(flight));
            }
        }
        return abandoned;
    }

    /** The send time of the oldest in-flight batch; Long.MAX_VALUE if there is none. */
    long oldestSentNanos() {
        long oldest = Long.MAX_VALUE;
        for (Link link : links.values()) {
            for (InFlightBatch flight : link.flights.values()) {
                oldest = Math.min(oldest, flight.batch().sentNanos());
                break;
            }
        }
        return oldest;
    }

    /** Aborts streams whose oldest batch has had no response for the request timeout plus the grace period. */
    void breakOverdue(long nowNanos, long requestTimeoutNanos, long deliveryTimeoutNanos) {
        for (Link link : new ArrayList<>(links.values())) {
            if (link.isOverdue(nowNanos, requestTimeoutNanos, deliveryTimeoutNanos)) {
                link.abort(FlotillaError.unknown(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "broker " + link.brokerId + " at " + link.endpoint
                                + " did not respond within request.timeout.ms"));
            }
        }
    }

    void close() {
        for (Link link : links.values()) {
            if (link.stream != null) {
                link.stream.close();
            }
        }
        links.clear();
    }
}
