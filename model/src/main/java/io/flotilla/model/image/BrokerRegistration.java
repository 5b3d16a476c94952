package io.flotilla.model.image;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The registration of one broker incarnation.
 *
 * @param brokerId the node's id, at least 0
 * @param incarnation identity of the process
 * @param epoch revision of this registration; rises with every incarnation
 * @param rack failure domain for placement
 * @param listeners endpoints by listener name, in the order of the names
 * @param features feature levels that the process supports
 * @param logDirs its log directories
 * @param previousIncarnations the last {@link #PREVIOUS_INCARNATIONS_MAX} previous incarnations, oldest first; their
 *     delayed requests are rejected
 * @param fenced a fenced broker leads nothing and is in no ISR
 * @param shuttingDown the broker is in controlled shutdown: it gets no new leadership and joins no ISR
 * @param directoryMissing a log directory of a previous incarnation is missing, and this incarnation has not been
 *     unfenced yet; an assigned replica without a log then counts as lost instead of new
 */
public record BrokerRegistration(
        int brokerId,
        IncarnationId incarnation,
        long epoch,
        Optional<String> rack,
        Map<String, Endpoint> listeners,
        FeatureRange features,
        List<DirectoryId> logDirs,
        List<IncarnationId> previousIncarnations,
        boolean fenced,
        boolean shuttingDown,
        boolean directoryMissing) {
    /** The name under which every broker registers its default client listener, besides that listener's own name. */
    public static final String CLIENT_LISTENER = "CLIENT";

    /** Name of the listener on which a controller that joined the quorum later serves Raft. */
    public static final String RAFT_LISTENER = "RAFT";
    /** Name of the listener for brokers and controllers. */
    public static final String INTERNAL_LISTENER = "INTERNAL";

    private static final List<String> BUILT_IN_LISTENERS = List.of(CLIENT_LISTENER, INTERNAL_LISTENER, RAFT_LISTENER);

    /** Enough to reject delayed registrations, since no request stays in flight across this many restarts. */
    public static final int PREVIOUS_INCARNATIONS_MAX = 16;

    public BrokerRegistration {
        listeners = Collections.unmodifiableMap(new TreeMap<>(listeners));
        logDirs = List.copyOf(logDirs);
        previousIncarnations = List.copyOf(previousIncarnations);
    }

    /** Whether the broker is in service: it may become a leader or join an ISR. */
    public boolean eligible() {
        return !fenced && !shuttingDown;
    }

    public Optional<Endpoint> listener(String name) {
        return Optional.ofNullable(listeners.get(name));
    }

    /**
     * Where a client of another broker's listener reaches this broker: at its listener of the same name. Without one,
     * its default listener serves if the other broker has a single listener, or if the client uses the other's default
     * and this broker registered only the built-in names.
     */
    public Optional<Endpoint> clientEndpoint(ClientListener listener) {
        return listener(listener.name())
                .or(() -> listener.isOnly()
                                || (listener.isDefault() && BUILT_IN_LISTENERS.containsAll(listeners.keySet()))
                        ? listener(CLIENT_LISTENER)
                        : Optional.empty());
    }

    /** Unfencing clears {@code directoryMissing}, because the broker has reported its lost logs by then. */
    public BrokerRegistration withFenced(boolean now) {
        return in(now, shuttingDown, directoryMissing && now);
    }

    public BrokerRegistration withShuttingDown(boolean now) {
        return in(fenced, now, directoryMissing);
    }

    private BrokerRegistration in(boolean nowFenced, boolean nowShuttingDown, boolean nowDirectoryMissing) {
        return new BrokerRegistration(
                brokerId,
                incarnation,
                epoch,
                rack,
                listeners,
                features,
                logDirs,
                previousIncarnations,
                nowFenced,
                nowShuttingDown,
                nowDirectoryMissing);
    }
}
