package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Kv;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The footprint of the key-value store under load, on a cluster that does nothing else. */
@Tag("slow")
@Tag("ci")
class KvLogTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3, Map.of("kv.history.max.bytes", "2000000"));

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final byte[] LARGEST = new byte[256 << 10];

    private final Kv kv = new Kv(CLUSTER.config(Map.of()));

    @AfterEach
    void close() {
        kv.close();
    }

    @Test
    void endlessUpdatesKeepTheLogBoundedAndChangeNoMetadata() {
        kv.put("/first", "kept");
        CLUSTER.awaitFullIsr();
        long revision = metadataRevision();

        for (int i = 0; i < 400; i++) {
            kv.put("/busy", LARGEST);
        }

        Await.until(
                "every replica has at most 48 of the 100 MiB",
                TIMEOUT,
                () -> IntStream.rangeClosed(1, 3).allMatch(node -> logBytes(node) < 48 << 20));
        assertThat(metadataRevision()).isEqualTo(revision);
        assertThat(kv.get("/first").orElseThrow().text()).isEqualTo("kept");
    }

    private static long metadataRevision() {
        try (var stub = new StubClient(CLUSTER.address(1))) {
            return stub.metadata()
                    .describe(MetadataServiceDescribeRequest.getDefaultInstance())
                    .getRevision();
        }
    }

    private static long logBytes(int node) {
        try (Stream<Path> files = Files.walk(CLUSTER.data(node))) {
            long bytes = files.filter(file -> file.toString().contains(InternalTopics.KV))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            assertThat(bytes).isPositive();
            return bytes;
        } catch (IOException | UncheckedIOException deletedMeanwhile) {
            return Long.MAX_VALUE;
        }
    }
}
