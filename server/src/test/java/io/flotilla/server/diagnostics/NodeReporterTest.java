package io.flotilla.server.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.internal.v1.ReportNodeRequest;
import io.flotilla.proto.internal.v1.ReportNodeResponse;
import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.security.NodeSecurity;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeReporterTest {
    private static final ReportNodeRequest REPORT =
            ReportNodeRequest.newBuilder().setClusterId("test").build();
    private static final ReportNodeRequest FILES =
            REPORT.toBuilder().setFilesOf(1).build();

    private final NodeThreads threads = new NodeThreads((thread, failure) -> {});

    @AfterEach
    void stopThreads() {
        threads.close();
    }

    @ParameterizedTest
    @CsvSource({
        "log_directory_offline, 0, 1, disk-failed",
        "log_directory_stalled, 0, 1, disk-stalled",
        "log_directory_damaged_logs, 0, 2, logs-corrupt",
        "backup_checkpoint_age_seconds, 900, 901, checkpoint-old",
        "backup_stale_partitions, 0, 1, checkpoint-partial",
        "remote_ready, 1, 0, bucket-unusable",
        "restore_expiry_held, 0, 1, restore-not-adopted",
        "mirror_lag_seconds, 300, 301, mirror-behind",
        "partition_max_bytes_ratio, 0.99, 1, queue-full",
        "share_group_failed_records, 0, 1, failed-records-waiting",
        "share_groups_incomplete, 0, 1, share-groups-not-checked"
    })
    void aGaugePastItsLimitIsAFinding(String gauge, double good, double bad, String code) throws Exception {
        assertThat(codes(gauge, good)).isEmpty();
        assertThat(codes(gauge, bad)).containsExactly(code);
    }

    private List<String> codes(String gauge, double value) throws Exception {
        NodeReporter reporter = reporter("east", () -> "");
        reporter.onBrokerStarted(List.of(readings -> readings.gauge(gauge, "", Map.of(), value)));
        return reporter.report(REPORT).get().getFindingsList().stream()
                .map(HealthFinding::getCode)
                .toList();
    }

    @Test
    void aNodeWhoseDiskHangsSaysSoAndStillGivesItsThreads() throws Exception {
        var disk = new CountDownLatch(1);
        NodeReporter reporter = reporter("east", () -> {
            Uninterruptibles.awaitUninterruptibly(disk);
            return "";
        });
        reporter.onBrokerStarted(List.of(readings -> Uninterruptibles.awaitUninterruptibly(disk)));
        try {
            var files = reporter.report(FILES);
            assertThat(reporter.report(REPORT).get().getIncomplete()).contains("timed out");
            assertThat(files.get().getFilesOrThrow("threads.txt")).contains("health-check-1 WAITING");
        } finally {
            disk.countDown();
        }
        assertThat(reporter.report(REPORT).get().getIncomplete()).isEmpty();
    }

    @Test
    void aBrokerThatIsRecoveringOrFailsToReadAGaugeIsNotComplete() throws Exception {
        NodeReporter reporter = reporter("east", () -> "");
        assertThat(reporter.report(REPORT).get().getIncomplete()).contains("recovering");

        reporter.onBrokerStarted(List.of(readings -> {
            throw new IllegalStateException("broken");
        }));
        assertThat(reporter.report(REPORT).get().getIncomplete()).contains("broken");
    }

    @ParameterizedTest
    @ValueSource(strings = {"east ssl.key.password=PLANTED", "https://a:PLANTED@host/", "https://host/?sig=PLANTED"})
    void aSecretUnderAnotherKeyIsHidden(String value) throws Exception {
        assertThat(reporter(value, () -> "").report(FILES).get().getFilesOrThrow("config.txt"))
                .contains("broker.rack=[hidden]", "node.id=1")
                .doesNotContain("PLANTED");
    }

    @Test
    void aLargeFileIsCutOff() throws Exception {
        ReportNodeResponse response = reporter("east", () -> "line\n".repeat(NodeFiles.CHARS_MAX))
                .report(FILES)
                .get();

        assertThat(response.getFilesOrThrow("metrics.txt").length()).isLessThan(NodeFiles.CHARS_MAX + 100);
        assertThat(response.getFilesOrThrow("metrics.txt")).endsWith("characters]\n");
    }

    private NodeReporter reporter(String rack, Supplier<String> metrics) throws Exception {
        Map<String, String> properties = Map.of(
                "node.id", "1",
                "cluster.id", "test",
                "process.roles", "broker",
                "controller.quorum.bootstrap.servers", "127.0.0.1:19093",
                "log.dirs", "/data",
                "broker.rack", rack);
        NodeConfig config = NodeConfig.of("test", ServerProperties.of("test", properties, Map.of()));
        var clock = new SystemClock();
        return new NodeReporter(
                config, "1.1.0", clock, threads, NodeSecurity.withoutTls(config.security(), clock), List::of, metrics);
    }
}
