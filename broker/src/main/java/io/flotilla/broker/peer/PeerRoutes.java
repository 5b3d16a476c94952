package io.flotilla.broker.peer;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.id.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses a relay for each broker that this one cannot reach directly. A suspected broker is probed, directly and
 * through the others in turn, until it responds directly or is fenced. Thread-safe; ends with its loop.
 */
final class PeerRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRoutes.class);
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Supplier<List<Endpoint>> peers;
    private final Prober prober;
    private final ControlLoop loop;
    private final Consumer<Endpoint> onLinkFailed;
    private final Map<Endpoint, Route> suspected = new ConcurrentHashMap<>();

    interface Prober {
        /** Completes, within a timeout, with whether the target responded. Without a relay, the probe is direct. */
        CompletableFuture<Boolean> probe(Endpoint target, @Nullable Endpoint relay);
    }

    /**
     * @param peers the other unfenced brokers
     * @param onLinkFailed called on the loop once the calls to a broker are relayed
     */
    PeerRoutes(Supplier<List<Endpoint>> peers, Prober prober, ControlLoop loop, Consumer<Endpoint> onLinkFailed) {
        this.peers = peers;
        this.prober = prober;
        this.loop = loop;
        this.onLinkFailed = onLinkFailed;
    }

    /** Empty if calls should go directly. */
    Optional<Endpoint> relayFor(Endpoint target) {
        return Optional.ofNullable(suspected.get(target)).map(route -> route.relay);
    }

    void suspect(Endpoint target) {
        var route = new Route(target);
        if (suspected.putIfAbsent(target, route) == null) {
            loop.execute(() -> route.probeDirectly(null));
        }
    }

    /** Modified on the loop. */
    private final class Route {
        private final Endpoint target;
        private volatile @Nullable Endpoint relay;
        private int failedRelays;

        Route(Endpoint target) {
            this.target = target;
        }

        /**
         * A relay is used only if its probe succeeded between two direct ones that failed. Otherwise the target may
         * merely have paused or restarted.
         */
        void probeDirectly(@Nullable Endpoint workingRelay) {
            List<Endpoint> live = peers.get();
            List<Endpoint> candidates =
                    live.stream().filter(peer -> !peer.equals(target)).toList();
            if (!live.contains(target) || candidates.isEmpty()) {
                end();
                return;
            }
            probe(null, responded -> {
                if (responded) {
                    end();
                    return;
                }
                if (workingRelay != null && !workingRelay.equals(relay)) {
                    use(workingRelay);
                }
                probeThrough(candidates.get(Math.floorMod(failedRelays, candidates.size())));
            });
        }

        private void probeThrough(Endpoint candidate) {
            probe(candidate, responded -> {
                failedRelays += responded ? 0 : 1;
                loop.after(BACKOFF_NANOS, () -> probeDirectly(responded ? candidate : null));
            });
        }

        private void probe(@Nullable Endpoint through, Consumer<Boolean> next) {
            var unused =
                    prober.probe(target, through).thenAccept(responded -> loop.execute(() -> next.accept(responded)));
        }

        private void use(Endpoint working) {
            LOG.warn("Cannot reach the broker at {}; relaying calls through {}. Check the network", target, working);
            relay = working;
            onLinkFailed.accept(target);
        }

        private void end() {
            suspected.remove(target);
            if (relay != null) {
                LOG.info("Stopped relaying calls to the broker at {}", target);
            }
        }
    }
}
