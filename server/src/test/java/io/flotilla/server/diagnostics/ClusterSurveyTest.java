package io.flotilla.server.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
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
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterSurveyTest {
    private static final long REVISION = 7;
    private static final ReportNodeResponse FINE = ReportNodeResponse.getDefaultInstance();
    private static final MetadataImage CURRENT =
            MetadataImage.EMPTY.withCluster("test", "first").withRevision(REVISION);
    private static final DescribeQuorumResponse QUORUM =
            DescribeQuorumResponse.newBuilder().setMetadataRevision(REVISION).build();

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

    @Test
    void aControllerThatDoesNotRespondIsNotReportedAsAbsent() {
        DescribeHealthResponse health = withoutQuorum(CURRENT, List.of(FINE));

        assertThat(health.getSummary()).isEqualTo("Unknown: quorum not checked, replicas not confirmed");
    }

    @Test
    void thereIsNoActiveControllerOnlyIfTheControllersThatRespondKnowNone() {
        var knowsOne = FINE.toBuilder().setKnowsActiveController(true).build();
        var knowsNone = FINE.toBuilder().setKnowsActiveController(false).build();

        assertThat(withoutQuorum(CURRENT, List.of(knowsNone, knowsOne)).getSummary())
                .startsWith("Unknown: quorum not checked");
        assertThat(withoutQuorum(CURRENT, List.of(knowsNone, FINE)).getSummary())
                .startsWith("Partly unavailable: no active controller reachable");
    }

    @Test
    void problemsInMetadataThatMayBeOutdatedAreNotStatedAsFacts() {
        MetadataImage image = settings("log.retention.ms", "-1", "-1", "1000");

        assertThat(withoutQuorum(image, List.of(FINE)).getSummary())
                .startsWith("Unknown: ")
                .contains("1 cluster setting less safe than the files (last known)");
    }

    @ParameterizedTest
    @CsvSource({
        "log.retention.ms, -1, 604800000",
        "log.retention.bytes, 2000, 1000",
        "log.cleanup.policy, compact, delete",
        "log.cleanup.policy, delete, 'compact,delete'",
        "log.trash.retention.ms, 1000, 0",
        "offsets.retention.minutes, 100, 10",
        "min.insync.replicas, 2, 1",
        "unclean.leader.election.enable, false, true",
        "log.durability, synced, replicated",
        "delete.topic.enable, false, true",
        "super.users, User:admin, User:admin;User:bob",
        "allow.everyone.if.no.acl.found, false, true",
        "sasl.oauthbearer.sub.claim.name, sub, name",
        "authorizer.class.name, " + BrokerConfigKey.AUTHORIZER + ", ''"
    })
    void aDynamicDefaultThatGrantsOrDeletesMoreThanAFileFails(String key, String file, String dynamic) {
        DescribeHealthResponse health = verdict(settings(key, file, file, dynamic));

        assertThat(health.getSummary()).isEqualTo("Degraded: 1 cluster setting less safe than the files");
        assertThat(health.getFindings(0).getDetails(0)).contains(key + "=" + file, "--delete-config " + key);
    }

    @ParameterizedTest
    @CsvSource({"log.retention.ms, 1000, -1", "super.users, User:a;User:b, User:b", "num.partitions, 2, 3"})
    void anyOtherDynamicDefaultThatOverridesAFileIsANote(String key, String file, String dynamic) {
        DescribeHealthResponse health = verdict(settings(key, file, file, dynamic));

        assertThat(health.getSummary()).startsWith("Healthy");
        assertThat(health.getFindingsList()).extracting(HealthFinding::getCode).containsExactly("file-overridden");
    }

    @Test
    void aValueThatNoFileHasFailsIfItGrantsOrDeletesMoreThanTheDefault() {
        MetadataImage open = settings("allow.everyone.if.no.acl.found", null, "true", null);
        assertThat(verdict(open).getSummary()).as("without an authorizer").startsWith("Healthy");

        DescribeHealthResponse health = verdict(open.withBrokerConfigs(open.brokerConfigs()
                .with(BrokerConfigsImage.ALL, "authorizer.class.name", Optional.of(BrokerConfigKey.AUTHORIZER))));
        assertThat(health.getStatus()).isEqualTo(HealthStatus.HEALTH_STATUS_DEGRADED);
        assertThat(health.getFindings(0).getDetails(0))
                .contains("allow.everyone.if.no.acl.found=true", "no file", "--add-config");
        assertThat(verdict(settings("log.retention.ms", null, "-1", null)).getSummary())
                .startsWith("Healthy");
        assertThat(verdict(settings("log.retention.ms", null, "1000", "1000")).getSummary())
                .as("confirmed by a dynamic default")
                .startsWith("Healthy");
    }

    @Test
    void aListenersRulesThatNoFileHasFail() {
        String rules = "listener.name.client.ssl.principal.mapping.rules";
        BrokerConfigsImage configs = settings("listener.name.client.encryption", "true", null, null)
                .brokerConfigs()
                .with(BrokerConfigsImage.MARKS, rules, Optional.of("RULE:.*/admin/"));
        DescribeHealthResponse health = verdict(CURRENT.withBrokerConfigs(configs));

        assertThat(health.getStatus()).isEqualTo(HealthStatus.HEALTH_STATUS_DEGRADED);
        assertThat(health.getFindings(0).getDetails(0)).contains(rules, "no file");
    }

    /** A cluster of one node. Null leaves a layer without the key. */
    private static MetadataImage settings(
            String key, @Nullable String file, @Nullable String stored, @Nullable String dynamic) {
        return CURRENT.withBrokerConfigs(BrokerConfigsImage.EMPTY
                .with(BrokerConfigsImage.FILES, "1.roles", Optional.of("broker,controller"))
                .with(BrokerConfigsImage.FILES, "1." + key, Optional.ofNullable(file))
                .with(BrokerConfigsImage.STATIC_CONTROLLER, key, Optional.ofNullable(stored))
                .with(BrokerConfigsImage.ALL, key, Optional.ofNullable(dynamic)));
    }

    private static DescribeHealthResponse withoutQuorum(MetadataImage image, List<ReportNodeResponse> reports) {
        return verdict(image, Optional.empty(), reports);
    }

    private static DescribeHealthResponse verdict(MetadataImage image) {
        return verdict(image, Optional.of(QUORUM), List.of(FINE));
    }

    private static DescribeHealthResponse verdict(long applied, List<ReportNodeResponse> reports) {
        return verdict(CURRENT.withRevision(applied), Optional.of(QUORUM), reports);
    }

    private static DescribeHealthResponse verdict(
            MetadataImage image, Optional<DescribeQuorumResponse> quorum, List<ReportNodeResponse> reports) {
        var nodes = new TreeMap<Integer, ReportNodeResponse>();
        reports.forEach(report -> nodes.put(nodes.size() + 1, report));
        return new ClusterSurvey("test", image, quorum, nodes).verdict();
    }
}
