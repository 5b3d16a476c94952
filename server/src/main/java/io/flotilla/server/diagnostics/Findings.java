package io.flotilla.server.diagnostics;

import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.proto.v1.HealthStatus;
import io.flotilla.server.input.ErrorMessages;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Collects cases into one finding for each kind of problem, so that the size is bounded. One thread. */
final class Findings {
    static final int DETAILS_MAX = 20;

    private final Map<String, HealthFinding.Builder> byCode = new LinkedHashMap<>();
    private final Set<String> unconfirmed = new HashSet<>();

    void add(Problem problem, String detail) {
        add(problem, () -> detail);
    }

    /** For a problem that every partition may have: formats only the details that are kept. */
    void add(Problem problem, Supplier<String> detail) {
        HealthFinding.Builder finding = byCode.computeIfAbsent(problem.code(), code -> problem.finding());
        finding.setCount(finding.getCount() + 1);
        if (finding.getDetailsCount() < DETAILS_MAX) {
            finding.addDetails(ErrorMessages.escape(detail.get()));
        }
    }

    /** Adds a node's finding, which may be of a kind that only a newer version knows. */
    void merge(int nodeId, HealthFinding reported) {
        HealthFinding.Builder finding = byCode.computeIfAbsent(
                reported.getCode(), code -> reported.toBuilder().clearCount().clearDetails());
        finding.setCount(finding.getCount() + reported.getCount());
        reported.getDetailsList().stream()
                .limit(DETAILS_MAX - finding.getDetailsCount())
                .forEach(detail -> finding.addDetails("node " + nodeId + ": " + detail));
    }

    /** The findings so far rest on metadata that may be out of date, so none of them is a fact. */
    void markUnconfirmed() {
        unconfirmed.addAll(byCode.keySet());
    }

    /** The worst first. */
    List<HealthFinding> toList() {
        Map<String, HealthFinding.Builder> rest = new LinkedHashMap<>(byCode);
        List<HealthFinding> all = new ArrayList<>();
        for (Problem problem : Problem.values()) {
            HealthFinding.Builder finding = rest.remove(problem.code());
            if (finding != null) {
                finding.setSummary(problem.summary(finding.getCount()));
                if (unconfirmed.contains(problem.code()) && finding.getStatus() != HealthStatus.HEALTH_STATUS_HEALTHY) {
                    finding.setStatus(HealthStatus.HEALTH_STATUS_UNKNOWN)
                            .setSummary(finding.getSummary() + " (last known)");
                }
                all.add(finding.build());
            }
        }
        rest.values().forEach(finding -> all.add(finding.build()));
        all.sort(Comparator.comparing(HealthFinding::getStatusValue).reversed());
        return all;
    }
}
