package io.flotilla.broker.membership.metadata;

import io.flotilla.model.id.Endpoint;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where a broker looks for the metadata quorum: at the voters that the metadata feed last named, or else at the
 * bootstrap servers. Thread-safe.
 */
public final class KnownVoters {
    private final List<Endpoint> bootstrap;
    private final @Nullable Endpoint local;

    /** Each voter's INTERNAL listener, where known, by node id. Immutable, and no larger than the quorum. */
    private Map<Integer, Optional<Endpoint>> voters = Map.of();

    /** Whether {@link #voters} leads to every voter, so that the bootstrap servers are only a fallback. */
    private boolean complete;

    /** @param local the controller in this process, if any */
    public KnownVoters(List<Endpoint> bootstrap, @Nullable Endpoint local) {
        if (bootstrap.isEmpty()) {
            throw new IllegalArgumentException("at least one quorum node is required to fetch metadata");
        }
        this.bootstrap = List.copyOf(bootstrap);
        this.local = local;
    }

    /** Starts from the {@link #voters()} of an earlier run. */
    public synchronized void load(Map<Integer, Optional<Endpoint>> stored) {
        voters = Collections.unmodifiableMap(new TreeMap<>(stored));
        complete = !voters.isEmpty() && !voters.containsValue(Optional.empty());
    }

    /**
     * Takes the voters that an up-to-date voter has named. If that is not among them, it has named none, or this broker
     * reaches it at another address than it advertises.
     */
    synchronized void update(Endpoint source, Map<Integer, Optional<Endpoint>> named) {
        if (!named.isEmpty()) {
            Map<Integer, Optional<Endpoint>> merged = new TreeMap<>(named);
            merged.replaceAll((id, endpoint) -> endpoint.or(() -> voters.getOrDefault(id, Optional.empty())));
            load(merged);
        }
        complete &= named.containsValue(Optional.of(source));
    }

    boolean hasLocalController() {
        return local != null;
    }

    public synchronized Map<Integer, Optional<Endpoint>> voters() {
        return voters;
    }

    /**
     * The nodes that may be the active controller; never empty. A retired bootstrap server would cost a timeout in each
     * failover, and its address may belong to another cluster by now.
     */
    public synchronized List<Endpoint> candidates() {
        return complete ? localFirst(listeners()).toList() : withBootstrap();
    }

    /**
     * Whether it is a configuration error if this node belongs to another cluster. A learned or retired address may
     * have been reused.
     */
    public boolean mustBeOfThisCluster(Endpoint node) {
        return bootstrap.contains(node) && candidates().contains(node);
    }

    /** The nodes to ask for metadata once none of the {@link #candidates} responds. */
    public synchronized List<Endpoint> withBootstrap() {
        return Stream.concat(localFirst(Stream.concat(listeners(), bootstrap.stream())), Stream.ofNullable(local))
                .distinct()
                .toList();
    }

    private Stream<Endpoint> listeners() {
        return voters.values().stream().flatMap(Optional::stream).distinct();
    }

    private Stream<Endpoint> localFirst(Stream<Endpoint> nodes) {
        return nodes.sorted(Comparator.comparing(node -> !node.equals(local)));
    }
}
