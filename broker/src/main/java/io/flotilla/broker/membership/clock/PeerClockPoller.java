package io.flotilla.broker.membership.clock;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import java.util.Comparator;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Asks other brokers for their time and reports it to the {@link BrokerClock}. Owned by the metadata loop. */
public final class PeerClockPoller implements MetadataListener {
    /** Four peers and the local clock are enough for a majority against two wrong clocks. */
    private static final int PEERS_MAX = 4;

    /** The poll interval and the longest accepted round trip, so a sample is off by at most half of this. */
    static final long INTERVAL_MS = 2_000;

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS);

    private final int brokerId;
    private final IncarnationId incarnation;
    private final BrokerClock clock;
    private final PeerMethod<WhoAreYouRequest, WhoAreYouResponse> peers;
    private final ControlLoop loop;
    private MetadataImage image = MetadataImage.EMPTY;
    private boolean started;
    private volatile boolean stopped;

    public PeerClockPoller(
            int brokerId,
            IncarnationId incarnation,
            BrokerClock clock,
            PeerMethod<WhoAreYouRequest, WhoAreYouResponse> peers,
            ControlLoop loop) {
        this.brokerId = brokerId;
        this.incarnation = incarnation;
        this.clock = clock;
        this.peers = peers;
        this.loop = loop;
    }

    /** Starts with the first metadata that holds this broker's registration; older metadata may lack the peers. */
    @Override
    public void onChange(MetadataChange change) {
        image = change.after();
        if (!started
                && image.brokers()
                        .broker(brokerId)
                        .filter(own -> own.incarnation().equals(incarnation))
                        .isPresent()) {
            started = true;
            poll();
        }
    }

    /** Any thread. */
    public void stop() {
        stopped = true;
    }

    private void poll() {
        if (stopped) {
            return;
        }
        Set<Integer> polled = image.brokers().eligible().stream()
                .map(BrokerRegistration::brokerId)
                .filter(id -> id != brokerId)
                .sorted(Comparator.comparing(id -> id < brokerId)) // the next higher ids, wrapping around
                .limit(PEERS_MAX)
                .collect(Collectors.toCollection(TreeSet::new));
        clock.updatePeers(polled, image.brokers().all().size() == 1);
        for (int peer : polled) {
            long sentAtNanos = clock.nanos();
            // A failed request is repeated in the next round.
            var unused = peers.call(peer, WhoAreYouRequest.getDefaultInstance(), INTERVAL_MS)
                    .thenAccept(response -> onResponse(peer, sentAtNanos, response));
        }
        loop.after(INTERVAL_NANOS, this::poll);
    }

    /** Any thread. */
    private void onResponse(int peer, long sentAtNanos, WhoAreYouResponse response) {
        long roundTripNanos = clock.nanos() - sentAtNanos;
        if (response.getBrokerId() == peer && response.hasWallClockMs() && roundTripNanos <= INTERVAL_NANOS) {
            clock.onPeerTime(peer, response.getWallClockMs(), sentAtNanos);
        }
    }
}
