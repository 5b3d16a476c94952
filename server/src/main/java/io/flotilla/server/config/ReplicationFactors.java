package io.flotilla.server.config;

import io.flotilla.model.image.MinIsrWarning;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks the replication factors of a file against its {@code min.insync.replicas}. */
final class ReplicationFactors {
    private ReplicationFactors() {}

    /** One for each factor with which a single broker's failure stops the topics that get it. */
    static List<String> warnings(ServerProperties properties) {
        return Stream.of(
                        warning(properties, ServerKey.DEFAULT_REPLICATION_FACTOR, "writes with acks=all"),
                        warning(properties, ServerKey.OFFSETS_TOPIC_REPLICATION_FACTOR, "groups and queues"),
                        warning(properties, ServerKey.TRANSACTION_STATE_LOG_REPLICATION_FACTOR, "transactions"))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<String> warning(ServerProperties properties, ServerKey factor, String stopped) {
        return MinIsrWarning.of(properties.number(factor), properties.number(ServerKey.MIN_INSYNC_REPLICAS), stopped)
                .map(warning -> factor.key() + ": " + warning);
    }
}
