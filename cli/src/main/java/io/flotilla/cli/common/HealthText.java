package io.flotilla.cli.common;

import io.flotilla.proto.v1.DescribeHealthResponse;
import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.proto.v1.HealthStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the cluster's health for people and for programs. */
public final class HealthText {
    private HealthText() {}

    public static List<String> lines(DescribeHealthResponse health) {
        List<String> lines = new ArrayList<>(List.of(health.getSummary()));
        if (health.getNodesCount() > 0) {
            lines.add("Cluster " + health.getClusterId() + ", nodes "
                    + health.getNodesList().stream()
                            .map(node -> Integer.toString(node.getId()))
                            .collect(Collectors.joining(", ")));
            lines.add("");
        }
        health.getChecksList()
                .forEach(check -> lines.add("%-14s%s".formatted(check.getName(), word(check.getStatus()))));
        for (HealthFinding finding : health.getFindingsList()) {
            boolean remark = finding.getStatus() == HealthStatus.HEALTH_STATUS_HEALTHY;
            lines.add("");
            lines.addAll(lines(remark ? "note" : word(finding.getStatus()), finding));
        }
        return lines;
    }

    public static List<String> lines(String label, HealthFinding finding) {
        List<String> lines = new ArrayList<>(List.of(label + ": " + finding.getSummary()));
        finding.getDetailsList().forEach(detail -> lines.add("  - " + detail));
        if (finding.getCount() > finding.getDetailsCount()) {
            lines.add("  - and " + (finding.getCount() - finding.getDetailsCount()) + " more");
        }
        lines.add("  " + finding.getRemedy());
        return lines;
    }

    public static Map<String, Object> json(DescribeHealthResponse health) {
        return Map.of(
                "clusterId", health.getClusterId(),
                "status", name(health.getStatus()),
                "summary", health.getSummary(),
                "checks",
                        health.getChecksList().stream()
                                .map(check -> Map.of("name", check.getName(), "status", name(check.getStatus())))
                                .toList(),
                "findings",
                        health.getFindingsList().stream().map(HealthText::json).toList(),
                "nodes",
                        health.getNodesList().stream()
                                .map(node -> Map.of("id", node.getId(), "version", node.getVersion()))
                                .toList());
    }

    private static Map<String, Object> json(HealthFinding finding) {
        return Map.of(
                "check", finding.getCheck(),
                "code", finding.getCode(),
                "status", name(finding.getStatus()),
                "summary", finding.getSummary(),
                "count", finding.getCount(),
                "details", List.copyOf(finding.getDetailsList()),
                "remedy", finding.getRemedy());
    }

    private static String name(HealthStatus status) {
        return status.name().replace("HEALTH_STATUS_", "");
    }

    private static String word(HealthStatus status) {
        return name(status).toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
