package io.flotilla.quorum.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.quorum.feed.ControllerLocator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** Locates the active controller, to redirect requests that reached another node. Thread-safe. */
public final class ControllerHints implements ControllerLocator {
    private static final long RETRY_AFTER_MS = 50;

    private final Map<Integer, Endpoint> configured;
    private final Supplier<MetadataImage> image;
    private final Supplier<OptionalInt> leader;
    private final IntFunction<Optional<Endpoint>> joined;

    /**
     * @param configured the controllers' internal listeners from the configuration, by node id; a combined node's
     *     broker registration takes precedence
     * @param leader the quorum's leader, if known
     */
    public ControllerHints(
            Map<Integer, Endpoint> configured, Supplier<MetadataImage> image, Supplier<OptionalInt> leader) {
        this(configured, image, leader, node -> Optional.empty());
    }

    /** @param joined internal listeners of the controllers that were added to the quorum, by node id */
    public ControllerHints(
            Map<Integer, Endpoint> configured,
            Supplier<MetadataImage> image,
            Supplier<OptionalInt> leader,
            IntFunction<Optional<Endpoint>> joined) {
        this.configured = new TreeMap<>(configured);
        this.image = image;
        this.leader = leader;
        this.joined = joined;
    }

    @Override
    public Optional<Location> active() {
        OptionalInt node = leader.get();
        if (node.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Location(node.getAsInt(), endpoint(node.getAsInt())));
    }

    /** These controllers' internal listeners by node id, as "host:port" or empty where unknown. */
    public Map<Integer, String> endpoints(List<Integer> ids) {
        Map<Integer, String> endpoints = new TreeMap<>();
        ids.forEach(id -> endpoints.put(id, endpoint(id)));
        return endpoints;
    }

    private String endpoint(int id) {
        Optional<BrokerRegistration> registered = image.get().brokers().broker(id);
        return registered
                .filter(broker -> !broker.fenced()) // a fenced broker's endpoint may be stale
                .flatMap(broker -> broker.listener(BrokerRegistration.INTERNAL_LISTENER))
                .or(() -> joined.apply(id))
                .or(() -> Optional.ofNullable(configured.get(id)))
                .or(() -> registered.flatMap(broker -> broker.listener(BrokerRegistration.INTERNAL_LISTENER)))
                .map(Endpoint::toString)
                .orElse("");
    }

    /** Returns NOT_CONTROLLER, with the active controller as a hint if it is known. */
    public FlotillaError notController(String why) {
        Optional<Location> active = active();
        FlotillaError error = FlotillaError.notApplied(
                        ErrorCode.NOT_CONTROLLER,
                        why
                                + active.map(location -> "; the active controller is node " + location.nodeId())
                                        .orElse("; the active controller is not known, an election may be in progress"))
                .withRetryAfterMs(RETRY_AFTER_MS);
        return active.map(location -> error.withLeader(new LeaderHint(location.nodeId(), location.endpoint(), -1)))
                .orElse(error);
    }
}
