package io.flotilla.server.diagnostics;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.NodeReportServiceGrpc;
import io.flotilla.proto.internal.v1.ReportNodeRequest;
import io.flotilla.proto.internal.v1.ReportNodeResponse;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.StaticConfigs;
import io.flotilla.server.http.Health;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.security.CertificateDates;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reports the problems that only this node can see, and its files for a bug report. Thread-safe; never blocks. */
public final class NodeReporter {
    static final long TIMEOUT_MS = 2_500;

    private final NodeConfig config;
    private final String version;
    private final Clock clock;
    private final NodeSecurity security;
    private final Supplier<List<Health.Role>> roles;
    private final StaticConfigReport staticConfig;
    private final SharedTask<ReportNodeResponse> report;
    private final SharedTask<Map<String, String>> files;

    /** Null until the broker has recovered its logs. */
    private volatile @Nullable List<MetricGroup> brokerMetrics;

    /** @param metricsPage may block */
    public NodeReporter(
            NodeConfig config,
            String version,
            Clock clock,
            NodeThreads threads,
            NodeSecurity security,
            Supplier<List<Health.Role>> roles,
            Supplier<String> metricsPage) {
        this.config = config;
        this.version = version;
        this.clock = clock;
        this.security = security;
        this.roles = roles;
        this.staticConfig = new StaticConfigs(config).report();
        // A disk that hangs holds one thread of each, however often the node is asked.
        Executor checks = threads.latestOnly("health-check");
        Executor scrapes = threads.latestOnly("health-scrape");
        Executor dumps = threads.latestOnly("health-dump");
        this.report = new SharedTask<>(() -> within(this::check, checks)
                .exceptionally(failure -> withRoles(new Findings())
                        .setIncomplete("could not read its disks and metrics: " + describe(failure))
                        .build()));
        this.files = new SharedTask<>(() -> within(metricsPage, scrapes)
                .exceptionally(failure -> "could not read the metrics: " + describe(failure))
                .thenCompose(metrics -> within(() -> NodeFiles.of(config, version, metrics), dumps)));
    }

    private static <T> CompletableFuture<T> within(Supplier<T> task, Executor thread) {
        return CompletableFuture.supplyAsync(task, thread).orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private static String describe(Throwable failure) {
        return ErrorMessages.describe(StatusErrors.unwrap(failure));
    }

    /** @param metrics must not wait for other nodes */
    public void onBrokerStarted(List<MetricGroup> metrics) {
        brokerMetrics = metrics;
    }

    /** For the INTERNAL listener. */
    public ServerServiceDefinition definition() {
        return new ServiceBuilder(
                        NodeReportServiceGrpc.getServiceDescriptor(), BrokerRegistration.INTERNAL_LISTENER, clock)
                .unary(NodeReportServiceGrpc.getReportNodeMethod(), (request, caller) -> report(request))
                .build();
    }

    CompletableFuture<ReportNodeResponse> report(ReportNodeRequest request) {
        if (!request.getClusterId().equals(config.clusterId())) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.INCONSISTENT_CLUSTER_ID, "this node belongs to cluster " + config.clusterId())
                    .exception());
        } else if (!request.hasFilesOf()) {
            return report.run();
        }
        var response = ReportNodeResponse.newBuilder().setNodeId(config.nodeId());
        return request.getFilesOf() == config.nodeId()
                ? files.run().thenApply(texts -> response.putAllFiles(texts).build())
                : CompletableFuture.completedFuture(response.build());
    }

    private ReportNodeResponse check() {
        var findings = new Findings();
        var readings = new Readings();
        var gauges = new BrokerGauges(readings, findings);
        checkCertificates(gauges);
        if (config.controller()) {
            checkMetadataDisk(findings);
        }
        List<MetricGroup> broker = brokerMetrics;
        long backupIntervalMs = config.remote()
                .map(remote -> remote.settings().backupIntervalMs())
                .orElse(0L);
        if (broker != null) {
            broker.forEach(group -> group.read(readings));
            gauges.checkDisks(config.storage().freeBytesMin());
            gauges.checkBackups(backupIntervalMs);
            gauges.checkMirrors();
            gauges.checkOthers();
        }
        return withRoles(findings)
                .setIncomplete(config.broker() && broker == null ? "is still recovering its logs" : "")
                .setUsesTls(config.security().usesTls())
                .setTakesCheckpoints(config.broker() && backupIntervalMs > 0)
                .setKnowsCheckpoint(readings.gauges("backup_checkpoint_known").containsValue(1.0))
                .build();
    }

    private void checkCertificates(BrokerGauges gauges) {
        for (CertificateDates.Problem found : security.checkCertificates(Instant.ofEpochMilli(clock.wallMs()))) {
            Problem problem = switch (found.kind()) {
                case INVALID -> Problem.CERTIFICATE_INVALID;
                case EXPIRING -> Problem.CERTIFICATE_EXPIRING;
                case OTHER -> Problem.OTHER_CERTIFICATE;
            };
            gauges.findings().add(problem, found.message());
        }
        security.read(gauges.readings());
        gauges.above("tls_reload_failing", 0, Problem.TLS_RELOAD_FAILING, "it still uses its earlier certificates");
        gauges.above("jwks_refresh_failing", 0, Problem.JWKS_REFRESH_FAILING, "it still uses its earlier keys");
    }

    private void checkMetadataDisk(Findings findings) {
        Path directory = config.quorum().metadataDir();
        try {
            long free = Files.getFileStore(directory).getUsableSpace();
            BrokerGauges.checkSpace(
                    findings, directory.toString(), free, 0, config.quorum().freeBytesMin());
        } catch (IOException e) {
            findings.add(Problem.DISK_NOT_CHECKED, ErrorMessages.describe(e));
        }
    }

    private ReportNodeResponse.Builder withRoles(Findings findings) {
        List<Health.Role> now = roles.get();
        String reasons = now.stream()
                .filter(role -> !role.ready())
                .map(role -> role.name() + ": " + role.notReadyReason())
                .collect(Collectors.joining("; "));
        if (!reasons.isEmpty()) {
            findings.add(Problem.NODE_NOT_READY, reasons);
        }
        var response = ReportNodeResponse.newBuilder();
        now.stream()
                .filter(role -> role.name().equals("controller"))
                .flatMap(role -> Stream.ofNullable(role.details().get("activeController")))
                .forEach(leader -> response.setKnowsActiveController(leader >= 0));
        return response.setNodeId(config.nodeId())
                .setVersion(version)
                .setStaticConfig(staticConfig)
                .addAllFindings(findings.toList());
    }
}
