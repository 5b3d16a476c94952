package io.flotilla.mirror.source;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.id.Endpoint;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Reaches the sources of mirrors. A source's bootstrap servers select its credentials. An interface, so that the
 * simulator can replace it. Thread-safe.
 */
public interface Sources {
    /**
     * Returns at once; the first request opens the connection. The caller closes it.
     *
     * @param broker a bootstrap server, or a broker that the source has advertised
     * @param memory from which each response is leased before it is read
     */
    Connection connect(String bootstrapServers, Endpoint broker, MemoryPool memory);

    /**
     * Blocks until a bootstrap server has accepted the credentials. The caller closes the client, and replaces it after
     * a failure, because it keeps the credentials with which it was opened.
     *
     * @throws io.flotilla.model.error.FlotillaException with the cause and the remedy
     */
    Admin admin(String bootstrapServers, MemoryPool memory);

    /** Like {@link #admin}, without blocking. Its calls fail once the task is cancelled. */
    CompletableFuture<SourceAdmin> open(String bootstrapServers, MemoryPool memory, Task task);

    /** Blocks to read the source's file. */
    Credentials credentials(String bootstrapServers);

    /** Reads bootstrap servers. As in Kafka's clients, a prefix such as {@code SSL://} has no effect. */
    static List<Endpoint> parse(String bootstrapServers) {
        try {
            return Stream.of(bootstrapServers.strip().replaceFirst(",$", "").split(",", -1))
                    .map(server -> server.strip().replaceFirst("^\\w+://", "").toLowerCase(Locale.ROOT))
                    .map(Endpoint::parse)
                    .toList();
        } catch (IllegalArgumentException e) {
            throw SourceErrors.exception("invalid bootstrap servers of the source: " + e.getMessage());
        }
    }

    /** One connection, which is never reopened, so all its responses come from the same process. */
    interface Connection {
        /**
         * Sends one request at a time. Completes on any thread; after a failure, the connection must be closed. A
         * response above the size limit fails with MESSAGE_TOO_LARGE.
         */
        CompletableFuture<Response> send(AbstractRequest.Builder<?> request);

        /** Does not block. */
        void close();
    }

    /** The receiver releases {@code memory} once it no longer uses the body. */
    record Response(AbstractResponse body, short version, MemoryPool.Lease memory) {}
}
