package io.flotilla.mirror.fetch;

import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Mirror;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/** A connection that checks the broker's cluster id before its first request. Confined to the fetchers' loop. */
final class PinnedConnection {
    private final FetcherPorts ports;
    private final String clusterId;
    private final Endpoint broker;
    private final Sources.Connection connection;
    private final Consumer<String> onFailure;
    private boolean verified;
    private boolean closed;

    /** @param onFailure must close the connection */
    PinnedConnection(FetcherPorts ports, Mirror mirror, Endpoint broker, Consumer<String> onFailure) {
        this.ports = ports;
        this.clusterId = mirror.sourceClusterId();
        this.broker = broker;
        this.connection = ports.sources().connect(mirror.settings().sourceBootstrapServers(), broker, ports.memory());
        this.onFailure = onFailure;
    }

    /** One request at a time. No callback runs after {@link #close}. */
    void send(AbstractRequest.Builder<?> request, Consumer<Sources.Response> onResponse) {
        send(request, onResponse, onFailure);
    }

    /** @param onTooLarge runs if the response exceeds the size limit, and must close the connection */
    void send(AbstractRequest.Builder<?> request, Consumer<Sources.Response> onResponse, Consumer<String> onTooLarge) {
        ports.whenDone(
                connection.send(verified ? request : new MetadataRequest.Builder(List.of(), false)),
                response -> {
                    if (verified && !closed) {
                        onResponse.accept(response);
                        return;
                    }
                    response.memory().release();
                    if (!closed && verify(((MetadataResponse) response.body()).clusterId())) {
                        send(request, onResponse, onTooLarge);
                    }
                },
                failure -> {
                    if (!closed) {
                        FlotillaError error = SourceErrors.translate(broker.toString(), failure);
                        (verified && error.code() == ErrorCode.MESSAGE_TOO_LARGE ? onTooLarge : onFailure)
                                .accept(error.message());
                    }
                });
    }

    private boolean verify(@Nullable String found) {
        verified = clusterId.equals(found);
        if (!verified) {
            onFailure.accept("source " + broker + " belongs to cluster " + found + ", not " + clusterId
                    + "; correct the mirror's bootstrap servers, or promote it with --force");
        }
        return verified;
    }

    void close() {
        closed = true;
        connection.close();
    }
}
