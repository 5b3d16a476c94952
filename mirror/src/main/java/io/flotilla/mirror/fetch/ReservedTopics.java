package io.flotilla.mirror.fetch;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Mirror;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;

/**
 * The names that clients must not create automatically, because one mirror is going to copy them. An explicit selection
 * reserves all that it matches. The default one reserves a name unless the source says that it has no such topic.
 * Confined to the fetchers' loop.
 */
final class ReservedTopics {
    private static final long TIMEOUT_MS = 3_000;
    private static final long REFUSAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** For a request to the source, and for the cached refusals. Further names count as reserved. */
    private static final int NAMES_MAX = 1_000;

    final Mirror mirror;
    private final FetcherPorts ports;
    private final Selection selection;
    private final List<Endpoint> servers;
    private final ThrottledWarning warning;

    /** Keeps the retries of clients from the source. That it lacks a topic is never cached. */
    private final Set<String> refused = new HashSet<>();

    private Lookup next = new Lookup();
    private boolean inFlight;

    /** Selects the bootstrap server. */
    private int failures;

    ReservedTopics(FetcherPorts ports, Mirror mirror) {
        this.ports = ports;
        this.mirror = mirror;
        this.selection = Selection.of(mirror.settings());
        this.servers = Sources.parse(mirror.settings().sourceBootstrapServers());
        this.warning = new ThrottledWarning(ReservedTopics.class, ports.clock());
    }

    /** Returns those of the names that are not reserved. */
    CompletableFuture<List<String>> filter(List<String> names) {
        boolean selectsAll = mirror.settings().topics().equals(Mirror.Settings.DEFAULT.topics());
        CompletableFuture<Set<String>> absent = CompletableFuture.completedFuture(Set.of());
        for (String name : names) {
            if (selectsAll && next.names.size() < NAMES_MAX && !refused.contains(name) && isSelected(name)) {
                next.names.add(name);
                absent = next.absent;
            } else if (!selectsAll && isSelected(name)) {
                warn(name, "it selects that name");
            }
        }
        maybeSend();
        return absent.thenApply(free -> names.stream()
                .filter(name -> free.contains(name) || !isSelected(name))
                .toList());
    }

    private boolean isSelected(String name) {
        return selection.topic(name) && !mirror.deletedTopics().contains(name);
    }

    private void warn(String name, String reason) {
        warning.warn("Mirror " + mirror.name() + " prevents the automatic creation of topic " + name + ": " + reason
                + "; if the topic belongs to this cluster, exclude it from the mirror");
    }

    private void maybeSend() {
        if (!inFlight && !next.names.isEmpty()) {
            inFlight = true;
            Lookup lookup = next;
            next = new Lookup();
            new Request(lookup).send();
        }
    }

    private void refuse(String name) {
        if (refused.isEmpty()) {
            ports.loop().after(REFUSAL_NANOS, refused::clear);
        }
        if (refused.size() < NAMES_MAX) {
            refused.add(name);
        }
    }

    /** Collects names while the previous request is in flight. */
    private static final class Lookup {
        final Set<String> names = new LinkedHashSet<>();
        final CompletableFuture<Set<String>> absent = new CompletableFuture<>();
    }

    private final class Request {
        private final Lookup lookup;
        private final PinnedConnection connection;
        private final ControlLoop.Timer timeout;

        Request(Lookup lookup) {
            Endpoint server = servers.get(Math.floorMod(failures, servers.size()));
            this.lookup = lookup;
            this.connection = new PinnedConnection(ports, mirror, server, this::fail);
            this.timeout = ports.loop()
                    .after(
                            TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS),
                            () -> fail("source " + server + " did not respond in " + TIMEOUT_MS + " ms"));
        }

        void send() {
            connection.send(new MetadataRequest.Builder(List.copyOf(lookup.names), false), response -> {
                response.memory().release();
                var metadata = ((MetadataResponse) response.body()).data();
                if (metadata.brokers().isEmpty()) {
                    fail("the source's broker has no metadata yet");
                    return;
                }
                Set<String> absent = new HashSet<>();
                for (var topic : metadata.topics()) {
                    Errors error = Errors.forCode(topic.errorCode());
                    // The mirror does not copy a topic that it may not describe.
                    if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION || error == Errors.TOPIC_AUTHORIZATION_FAILED) {
                        absent.add(topic.name());
                    }
                }
                complete(absent);
            });
        }

        private void fail(String reason) {
            failures++;
            warn(lookup.names.iterator().next(), reason);
            complete(Set.of());
        }

        private void complete(Set<String> absent) {
            timeout.cancel();
            connection.close();
            lookup.names.stream().filter(name -> !absent.contains(name)).forEach(ReservedTopics.this::refuse);
            inFlight = false;
            maybeSend();
            lookup.absent.complete(absent);
        }
    }
}
