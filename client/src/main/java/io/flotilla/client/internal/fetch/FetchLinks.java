package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.fetch.FetchTransport.FetchCommand;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.fetch.FetchTransport.FetchStream;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The fetch streams to each broker, opened as needed, with their in-flight fetches. Owned by the client's loop. */
final class FetchLinks {
    /** The protocol's limit on in-flight fetches per stream. */
    private static final int OUTSTANDING_MAX = 64;

    private static final long NOT_DUE = -1;

    private final FetchTransport transport;
    private final Listener listener;
    private final FetchSettings settings;
    private final RandomGenerator random;
    private final Map<Integer, Link> links = new TreeMap<>();
    private long nextCorrelationId = 1;

    /** A fetch in flight. Its cursor may have abandoned it. */
    record InFlightFetch(
            long correlationId,
            Cursor cursor,
            Location where,
            int brokerId,
            long offset,
            int bytesMax,
            long sentNanos) {
        boolean isToFollower() {
            return brokerId != where.leader().id();
        }
    }

    /** Receives the outcome of each fetch. */
    interface Listener {
        void onNextOffset(InFlightFetch flight, long nextOffset);

        void onResponse(InFlightFetch flight, FetchResult response);

        void broken(InFlightFetch flight, FlotillaError error);
    }

    FetchLinks(FetchTransport transport, Listener listener, FetchSettings settings, RandomGenerator random) {
        this.transport = transport;
        this.listener = listener;
        this.settings = settings;
        this.random = random;
    }

    /** One broker's streams and reconnect backoff. */
    private final class Link {
        private final Endpoint endpoint;
        private final Backoff backoff = new Backoff(settings.pauses().reconnects(), random::nextDouble);
        private final List<PooledStream> streams = new ArrayList<>();
        private long notBeforeNanos = Long.MIN_VALUE;
        private long pauseNanos = NOT_DUE;

        Link(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        @Nullable
        PooledStream streamWithCapacity(long now) {
            if (pauseNanos != NOT_DUE) {
                notBeforeNanos = now + pauseNanos;
                pauseNanos = NOT_DUE;
            }
            for (PooledStream pooled : streams) {
                if (pooled.flights.size() < OUTSTANDING_MAX) {
                    return pooled;
                }
            }
            if (now < notBeforeNanos) {
                return null;
            }
            PooledStream fresh = new PooledStream(this);
            streams.add(fresh);
            fresh.stream = transport.open(endpoint, fresh);
            return fresh;
        }
    }

    private final class PooledStream implements FetchTransport.StreamListener {
        private final Link link;
        private final Map<Long, InFlightFetch> flights = new LinkedHashMap<>();
        private @Nullable FetchStream stream;

        PooledStream(Link link) {
            this.link = link;
        }

        @Override
        public void onNextOffset(long correlationId, long nextOffset) {
            InFlightFetch flight = flights.get(correlationId);
            if (flight != null) {
                listener.onNextOffset(flight, nextOffset);
            }
        }

        @Override
        public void onResponse(FetchResult response) {
            link.backoff.reset();
            InFlightFetch flight = flights.remove(response.correlationId());
            if (flight != null) {
                listener.onResponse(flight, response);
            }
        }

        @Override
        public void broken(FlotillaError error) {
            link.streams.remove(this);
            if (link.pauseNanos == NOT_DUE) {
                link.pauseNanos = link.backoff.nextNanos(error);
            }
            List<InFlightFetch> lost = new ArrayList<>(flights.values());
            flights.clear();
            lost.forEach(flight -> listener.broken(flight, error));
        }

        void abort(FlotillaError error) {
            if (stream != null) {
                stream.close();
            }
            broken(error);
        }
    }

    /** Sends a fetch to a replica. Returns null during the reconnect backoff. */
    @Nullable
    InFlightFetch read(Cursor cursor, Location where, BrokerNode replica, long offset, int bytesMax, long now) {
        PooledStream pooled = link(replica).streamWithCapacity(now);
        FetchStream stream = pooled == null ? null : pooled.stream;
        if (pooled == null || stream == null) {
            return null;
        }
        long id = nextCorrelationId++;
        InFlightFetch flight = new InFlightFetch(id, cursor, where, replica.id(), offset, bytesMax, now);
        pooled.flights.put(id, flight);
        String rack = cursor.readReplica.maySendRack(now) ? settings.rack() : "";
        boolean grown = bytesMax > settings.sizes().readMax();
        stream.send(new FetchCommand(
                id, where, offset, bytesMax, maxWait(cursor), FetchTransport.MESSAGE_BYTES_MAX, rack, grown));
        return flight;
    }

    /** A first fetch returns at once. It reserves its maximum size, so waiting ones could exhaust the buffer. */
    private FetchTransport.MaxWait maxWait(Cursor cursor) {
        return cursor.wasRead ? settings.maxWait() : FetchTransport.MaxWait.NONE;
    }

    /** Nanoseconds until the next connection attempt. */
    long pauseLeftNanos(BrokerNode broker, long now) {
        return Math.max(0, link(broker).notBeforeNanos - now);
    }

    private Link link(BrokerNode broker) {
        Link known = links.get(broker.id());
        if (known != null && !known.endpoint.equals(broker.endpoint())) {
            FlotillaError moved =
                    FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "the broker's address changed");
            new ArrayList<>(known.streams).forEach(pooled -> pooled.abort(moved));
            known = null;
        }
        if (known == null) {
            known = new Link(broker.endpoint());
            links.put(broker.id(), known);
        }
        return known;
    }

    /** The send time of the oldest in-flight fetch; Long.MAX_VALUE if there is none. */
    long oldestSentNanos() {
        long oldest = Long.MAX_VALUE;
        for (Link link : links.values()) {
            for (PooledStream pooled : link.streams) {
                oldest = pooled.flights.isEmpty()
                        ? oldest
                        : Math.min(
                                oldest,
                                pooled.flights.values().iterator().next().sentNanos());
            }
        }
        return oldest;
    }

    /** Aborts streams whose oldest fetch has timed out. */
    void breakOverdue(long now, long timeoutNanos) {
        for (Link link : links.values()) {
            for (PooledStream pooled : new ArrayList<>(link.streams)) {
                if (!pooled.flights.isEmpty()
                        && now - pooled.flights.values().iterator().next().sentNanos() > timeoutNanos) {
                    pooled.abort(FlotillaError.notApplied(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "the broker at " + link.endpoint + " did not respond within request.timeout.ms"));
                }
            }
        }
    }

    void close() {
        for (Link link : links.values()) {
            for (PooledStream pooled : link.streams) {
                if (pooled.stream != null) {
                    pooled.stream.close();
                }
            }
        }
        links.clear();
    }
}
