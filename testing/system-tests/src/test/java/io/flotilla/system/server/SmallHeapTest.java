package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** With default settings, the histories and buffers that fill as a node ages fit into a heap of 64 MiB. */
@Tag("process")
@Tag("slow")
class SmallHeapTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("log.cleaner.backoff.ms", "200"));

    static {
        CLUSTER.node(1).withJvmOptions(List.of("-Xmx64m"));
    }

    private final Map<String, String> config = Map.of("bootstrap.servers", CLUSTER.client(1));

    @Test
    void metadataChangesForLong() {
        try (var admin = new Admin(config)) {
            for (int round = 0; round < 300; round++) {
                Map<ConfigResource, List<ConfigChange>> changes = new TreeMap<>();
                for (int group = 0; group < 100; group++) {
                    changes.put(
                            ConfigResource.group("g".repeat(1_000) + group),
                            List.of(ConfigChange.set("share.record.ttl.ms", Integer.toString(1_000 + round))));
                }
                assertThat(admin.alterConfigs(changes)).allMatch(OperationResult::succeeded);
            }
        }
    }

    @Test
    void keyValueStoreFillsBeforeTheHeap() {
        byte[] value = new byte[100 << 10];
        try (var kv = new Kv(config)) {
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 1_000; i++) {
                            kv.put("key-" + i, value);
                        }
                    })
                    .hasMessageContaining("kv.max.bytes");
            for (int i = 0; i < 200; i++) {
                kv.put("key-0", value);
            }
            for (int i = 0; kv.delete("key-" + i); i++) {
                assertThat(kv.get("key-" + i)).isEmpty();
            }
        }
    }

    /** The cleaner takes its whole buffer for a segment of the size that the internal topics have. */
    @Test
    void largeSegmentIsCompactedAndVerified() {
        CLUSTER.createTopic(new NewTopic("table", 1, 1)
                .withConfigs(Map.of("cleanup.policy", "compact", "segment.bytes", Integer.toString(100 << 20))));
        String value = "v".repeat(256 << 10);
        try (var producer = new Producer(config);
                var admin = new Admin(config)) {
            for (int i = 0; i < 410; i++) {
                producer.send(ProducerRecord.of("table", "key", value)).join();
            }
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> !CLUSTER.node(1).isRunning()
                            || CLUSTER.node(1).output().contains("keys in a dedupe buffer"));

            assertThat(admin.verifyReplicas("table", List.of(0)))
                    .singleElement()
                    .matches(digest -> digest.error().isEmpty());
        }
    }
}
