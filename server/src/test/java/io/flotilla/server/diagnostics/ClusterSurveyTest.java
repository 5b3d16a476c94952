package io.flotilla.server.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.ReportNodeResponse;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.v1.DescribeHealthResponse;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.proto.v1.HealthStatus;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ClusterSurveyTest {
    private static final long REVISION = 7;
    private static final ReportNodeResponse FINE = ReportNodeResponse.getDefaultInstance();

    @Test
    void aBrokerThatLagsBehindTheControllerDoesNotSayHealthy() {
        assertThat(verdict(REVISION, List.of(FINE)).getSummary()).startsWith("Healthy");
        assertThat(verdict(REVISION - 1, List.of(FINE)).getSummary()).isEqualTo("Unknown: replicas not confirmed");
    }

    @Test
    void aNodeThatDoesNotReportLeavesItsChecksUnknown() {
        var silent = FINE.toBuilder().setIncomplete("did not respond").build();
        DescribeHealthResponse health = verdict(REVISION, List.of(FINE, silent));

        assertThat(health.getSummary()).isEqualTo("Unknown: 1 node not checked");
        assertThat(health.getChecksList())
                .filteredOn(check -> check.getStatus() == HealthStatus.HEALTH_STATUS_UNKNOWN)
                .extracting(check -> check.getName())
                .contains("nodes", "disks", "certificates", "backups")
                .doesNotContain("quorum", "replicas");
    }

    @Test
    void backupsAreUnknownUntilOneBrokerHasHeardOfACheckpoint() {
        var restarted = FINE.toBuilder().setTakesCheckpoints(true).build();
        var running = restarted.toBuilder().setKnowsCheckpoint(true).build();

        assertThat(verdict(REVISION, List.of(restarted)).getSummary()).isEqualTo("Unknown: no checkpoint seen yet");
        assertThat(verdict(REVISION, List.of(restarted, running)).getSummary()).startsWith("Healthy");
    }

    @Test
    void theCasesOfManyNodesAreCountedAndTheFirstAreNamed() {
        var findings = new Findings();
        findings.add(Problem.DISK_STALLED, "/data\n");
        var stalled = FINE.toBuilder().addAllFindings(findings.toList()).build();
        DescribeHealthResponse health = verdict(REVISION, Collections.nCopies(100, stalled));

        assertThat(health.getSummary()).isEqualTo("Degraded: 100 disks stalled");
        assertThat(health.getFindings(0).getDetailsList())
                .hasSize(Findings.DETAILS_MAX)
                .startsWith("node 1: /data\\u000A");
    }

    @Test
    void aFindingOfANewerVersionCounts() {
        var novel = HealthFinding.newBuilder()
                .setCheck("fans")
                .setCode("fan-stopped")
                .setSummary("1 fan stopped")
                .setStatus(HealthStatus.HEALTH_STATUS_DEGRADED);

        assertThat(verdict(REVISION, List.of(FINE.toBuilder().addFindings(novel).build()))
                        .getSummary())
                .isEqualTo("Degraded: 1 fan stopped");
    }

    @Test
    void belowTheFeatureLevelTheNodesFilesAreCompared() {
        var file = StaticConfigReport.newBuilder().setBroker(true);
        var first = FINE.toBuilder().setStaticConfig(file.setNodeId(1)).build();
        var second = FINE.toBuilder()
                .setStaticConfig(file.setNodeId(2).putValues("log.retention.ms", "-1"))
                .build();
        DescribeHealthResponse health = verdict(REVISION, List.of(first, second));

        assertThat(health.getStatus()).isEqualTo(HealthStatus.HEALTH_STATUS_DEGRADED);
        assertThat(health.getFindings(0).getDetailsList())
                .containsExactly("log.retention.ms is 604800000 on nodes [1], -1 on nodes [2]");
        assertThat(ClusterHealthApi.withoutConfigValues(health).toString()).doesNotContain("604800000");
    }

    private static DescribeHealthResponse verdict(long applied, List<ReportNodeResponse> reports) {
        var nodes = new TreeMap<Integer, ReportNodeResponse>();
        reports.forEach(report -> nodes.put(nodes.size() + 1, report));
        var quorum = DescribeQuorumResponse.newBuilder().setMetadataRevision(REVISION);
        return new ClusterSurvey(
                        "test",
                        MetadataImage.EMPTY.withCluster("test", "first").withRevision(applied),
                        Optional.of(quorum.build()),
                        nodes)
                .verdict();
    }
}
