package io.flotilla.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class MetricsPageTest {
    @Test
    void labelledGaugesShareOneMetricFamily() {
        assertThat(Pages.of(readings -> {
                    readings.gauge("bytes", "Bytes.", Map.of("directory", "/a"), 1);
                    readings.gauge("files", "Files.", 7);
                    readings.gauge("bytes", "Bytes.", Map.of("directory", "/b \"2\""), 2);
                }))
                .contains("""
                        # HELP flotilla_bytes Bytes.
                        # TYPE flotilla_bytes gauge
                        flotilla_bytes{directory="/a"} 1.0
                        flotilla_bytes{directory="/b \\"2\\""} 2.0
                        """);
    }

    @Test
    void onlyTheFailingGroupIsOmitted() {
        assertThat(Pages.of(
                        readings -> readings.gauge("before", "Before.", 1),
                        readings -> {
                            readings.gauge("half", "Half of a group.", 1);
                            throw new IllegalStateException("injected");
                        },
                        readings -> readings.gauge("after", "After.", 1)))
                .contains("flotilla_before 1.0", "flotilla_after 1.0")
                .doesNotContain("half");
    }

    @Test
    void jvmMetricsUseTheStandardNames() {
        JvmMetrics jvm = new JvmMetrics();
        assertThat(Pages.of(jvm))
                .contains(
                        "jvm_memory_used_bytes{area=\"heap\"}",
                        "jvm_gc_collection_seconds_count{gc=",
                        "jvm_threads_current ",
                        "process_cpu_seconds_total ",
                        "process_open_fds ");
        assertThat(Pages.of(jvm)).contains("jvm_threads_current ");
    }
}
