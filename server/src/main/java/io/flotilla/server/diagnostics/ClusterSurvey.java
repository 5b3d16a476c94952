package io.flotilla.server.diagnostics;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ConfigDifference;
import io.flotilla.model.image.ConfigDrift;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.SecurityDrift;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.ReportNodeResponse;
import io.flotilla.proto.v1.DescribeHealthResponse;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.proto.v1.HealthStatus;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.server.diagnostics.Problem.Check;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What a broker has learned about the cluster, and the verdict that follows from it. No I/O.
 *
 * @param quorum empty if no active controller responded
 * @param nodes a report for every broker and voter; an incomplete one stands for a node that did not respond
 */
record ClusterSurvey(
        String clusterId,
        MetadataImage image,
        Optional<DescribeQuorumResponse> quorum,
        SortedMap<Integer, ReportNodeResponse> nodes) {
    /** A voter that is further behind would delay the next metadata change. */
    private static final int VOTER_LAG_MAX = 100;

    private static final int SUMMARIES_MAX = 5;

    DescribeHealthResponse verdict() {
        var collected = new Findings();
        checkMetadata(collected);
        if (!isCurrent()) {
            collected.markUnconfirmed();
            collected.add(
                    Problem.METADATA_STALE,
                    "this broker's metadata, at revision " + image.revision() + ", may be out of date");
        }
        checkQuorum(collected);
        checkNodes(collected);
        List<HealthFinding> findings = collected.toList();
        var response = DescribeHealthResponse.newBuilder()
                .setClusterId(clusterId)
                .setStatus(HealthStatus.HEALTH_STATUS_HEALTHY)
                .addAllFindings(findings);
        for (Check check : Check.values()) {
            int status = findings.stream()
                    .filter(finding -> finding.getCheck().equals(check.label()))
                    .mapToInt(HealthFinding::getStatusValue)
                    .reduce(withoutFindings(check).getNumber(), Math::max);
            response.addChecksBuilder().setName(check.label()).setStatusValue(status);
        }
        // Every check that is unknown has a finding that says why.
        findings.forEach(
                finding -> response.setStatusValue(Math.max(response.getStatusValue(), finding.getStatusValue())));
        nodes.forEach((id, report) -> response.addNodesBuilder().setId(id).setVersion(report.getVersion()));
        return response.setSummary(summary(response.getStatus(), findings)).build();
    }

    private static String summary(HealthStatus status, List<HealthFinding> findings) {
        List<String> problems = findings.stream()
                .filter(finding -> finding.getStatus() != HealthStatus.HEALTH_STATUS_HEALTHY)
                .map(HealthFinding::getSummary)
                .toList();
        String first = problems.stream().limit(SUMMARIES_MAX).collect(Collectors.joining(", "))
                + (problems.size() > SUMMARIES_MAX ? ", and more" : "");
        return switch (status) {
            case HEALTH_STATUS_HEALTHY -> "Healthy: every node is serving, and every replica is in sync";
            case HEALTH_STATUS_UNKNOWN -> "Unknown: " + first;
            case HEALTH_STATUS_DEGRADED -> "Degraded: " + first;
            default -> "Partly unavailable: " + first;
        };
    }

    private HealthStatus withoutFindings(Check check) {
        boolean complete = !anyNode(report -> !report.getIncomplete().isEmpty());
        boolean used = switch (check) {
            case CERTIFICATES -> !complete || anyNode(ReportNodeResponse::getUsesTls);
            case BACKUPS -> !complete || anyNode(ReportNodeResponse::getTakesCheckpoints);
            case MIRRORS -> !isCurrent() || !image.mirrors().isEmpty();
            default -> true;
        };
        boolean known = check == Check.QUORUM || (isCurrent() && (check == Check.REPLICAS || complete));
        if (!used) {
            return HealthStatus.HEALTH_STATUS_NOT_USED;
        }
        return known ? HealthStatus.HEALTH_STATUS_HEALTHY : HealthStatus.HEALTH_STATUS_UNKNOWN;
    }

    private boolean anyNode(Predicate<ReportNodeResponse> condition) {
        return nodes.values().stream().anyMatch(condition);
    }

    /** A broker that is cut off still has the healthy metadata from before. */
    private boolean isCurrent() {
        return quorum.isPresent() && image.revision() >= quorum.get().getMetadataRevision();
    }

    private void checkMetadata(Findings findings) {
        for (BrokerRegistration broker : image.brokers().all()) {
            if (!broker.eligible()) {
                findings.add(
                        Problem.BROKER_DOWN,
                        "broker " + broker.brokerId() + (broker.fenced() ? " is fenced" : " is shutting down"));
            }
        }
        for (TopicImage topic : image.topics().byName().values()) {
            checkPartitions(topic, findings);
            if (topic.isRestoring()) { // only a note, because the metadata does not show whether the command still runs
                findings.add(
                        Problem.RESTORE_INCOMPLETE,
                        topic.readOnlyError().orElseThrow().message());
            }
        }
        checkReplicationFactors(findings);
        checkPauses(findings);
        if (ClusterSettings.isInForce(image)) {
            checkDrift(findings);
        }
    }

    /** Silence alone shows nothing: the active controller may be slow, or out of this broker's reach. */
    private void checkSilentQuorum(Findings findings) {
        List<Integer> controllers = nodes.entrySet().stream()
                .filter(node -> node.getValue().hasKnowsActiveController())
                .map(Map.Entry::getKey)
                .toList();
        if (anyNode(ReportNodeResponse::getKnowsActiveController)) {
            findings.add(
                    Problem.QUORUM_NOT_CHECKED,
                    "a controller knows an active one, but that did not respond to this broker in time");
        } else if (controllers.isEmpty()) {
            findings.add(Problem.QUORUM_NOT_CHECKED, "no controller told this broker whether one is active");
        } else {
            findings.add(
                    Problem.NO_ACTIVE_CONTROLLER,
                    "controllers " + controllers + " responded, and know of none; without one, no leader is"
                            + " elected and no topic is created");
        }
    }

    private void checkQuorum(Findings findings) {
        if (quorum.isEmpty()) {
            checkSilentQuorum(findings);
            return;
        }
        for (QuorumNode voter : quorum.get().getVotersList()) {
            String name = "controller " + voter.getNodeId() + " at " + voter.getEndpoint();
            if (voter.getUnresponsive()) {
                findings.add(Problem.VOTER_DOWN, name + " does not respond to the active controller");
            } else if (voter.getLag() > VOTER_LAG_MAX) {
                findings.add(Problem.VOTER_BEHIND, name + " lacks " + voter.getLag() + " entries");
            }
        }
    }

    private void checkNodes(Findings findings) {
        nodes.forEach((id, report) -> {
            report.getFindingsList().forEach(finding -> findings.merge(id, finding));
            if (!report.getIncomplete().isEmpty()) {
                findings.add(Problem.NODE_NOT_CHECKED, "node " + id + " " + report.getIncomplete());
            }
        });
        if (anyNode(ReportNodeResponse::getTakesCheckpoints) && !anyNode(ReportNodeResponse::getKnowsCheckpoint)) {
            findings.add(
                    Problem.NO_CHECKPOINT_YET, "no broker that reported has heard of a checkpoint since it started");
        }
        if (image.bootstrapped() && !ClusterSettings.isInForce(image)) {
            List<StaticConfig> files = nodes.values().stream()
                    .filter(ReportNodeResponse::hasStaticConfig)
                    .map(report -> StaticConfigMessages.config(report.getStaticConfig()))
                    .toList();
            ConfigDifference.among(files)
                    .forEach(difference -> findings.add(Problem.FILES_DISAGREE, difference::description));
        }
    }

    private void checkPauses(Findings findings) {
        image.groupConfigs().forEach((group, overrides) -> {
            if (Boolean.parseBoolean(GroupConfigKey.SHARE_PAUSED.valueIn(overrides))) {
                boolean isQueue =
                        image.topics().named(group).filter(Queues::isQueue).isPresent();
                findings.add(Problem.QUEUE_PAUSED, (isQueue ? "queue " : "share group ") + group);
            }
        });
    }

    private void checkDrift(Findings findings) {
        Map<List<?>, List<ConfigDrift>> alike = new LinkedHashMap<>();
        for (ConfigDrift drift : ConfigDrift.in(image)) {
            if (drift.isUnsafe() || drift.isHarmless()) {
                alike.computeIfAbsent(List.of(drift.key(), drift.cause(), drift.nodeValue()), any -> new ArrayList<>())
                        .add(drift);
            } else {
                findings.add(Problem.CONFIG_DRIFT, () -> describe(List.of(drift)));
            }
        }
        for (List<ConfigDrift> drift : alike.values()) {
            findings.add(
                    drift.getFirst().isUnsafe() ? Problem.UNSAFE_SETTING : Problem.FILE_OVERRIDDEN,
                    () -> describe(drift));
        }
        for (SecurityDrift drift : SecurityDrift.in(image)) {
            findings.add(Problem.CONFIG_DRIFT, () -> drift.description() + "; " + drift.remedy());
        }
        ClusterSettings.inFewFiles(image)
                .forEach((key, giving) -> findings.add(
                        Problem.SETTING_IN_FEW_FILES,
                        () -> key.key() + "=" + ClusterSettings.value(image, key) + " is in "
                                + (giving.isEmpty() ? "no file" : "the files of nodes " + giving + " only")));
    }

    /** @param alike the same drift on one or more nodes */
    private static String describe(List<ConfigDrift> alike) {
        List<Integer> nodeIds = alike.stream().map(ConfigDrift::nodeId).toList();
        return alike.getFirst().description() + (nodeIds.size() > 1 ? " (on nodes " + nodeIds + ")" : "") + "; "
                + alike.getFirst().remedy();
    }

    private static void checkPartitions(TopicImage topic, Findings findings) {
        TopicSettings settings = topic.settings();
        int index = 0;
        for (PartitionState partition : topic.partitions()) {
            int number = index++;
            Problem problem;
            if (!partition.hasLeader()) {
                problem = Problem.PARTITION_OFFLINE;
            } else if (partition.isr().size() < settings.minInsyncReplicas(partition.replicationFactor())) {
                problem = Problem.PARTITION_UNDER_MIN_ISR;
            } else if (partition.isr().size() < partition.replicationFactor()) {
                problem = Problem.PARTITION_UNDER_REPLICATED;
            } else {
                continue;
            }
            findings.add(
                    problem,
                    () -> "in sync: " + partition.isr() + " of " + partition.replicaIds()
                            + "; for the cause: flotilla explain partition " + topic.name() + "-" + number);
        }
    }

    /** Compares each topic with what it would get if it were created now. */
    private void checkReplicationFactors(Findings findings) {
        int configured = Integer.parseInt(
                image.brokerConfigs().value(BrokerConfigsImage.ALL, BrokerConfigKey.DEFAULT_REPLICATION_FACTOR));
        int automatic = image.defaultReplicationFactor();
        int byDefault = configured == 0
                ? automatic
                : Math.min(configured, image.uncordoned().size());
        for (TopicImage topic : image.topics().byName().values()) {
            boolean internal = image.isInternalTopic(topic.name());
            int expected = internal ? automatic : byDefault;
            int fewest = topic.partitions().stream()
                    .mapToInt(PartitionState::replicationFactor)
                    .min()
                    .orElse(expected);
            if (fewest < expected) {
                boolean chosen = !internal && "1".equals(topic.configs().get(TopicConfigKey.MIN_INSYNC_REPLICAS.key()));
                findings.add(
                        chosen ? Problem.FEW_REPLICAS_BY_CHOICE : Problem.TOO_FEW_REPLICAS,
                        () -> topic.name() + " has " + fewest + " of " + expected + " replicas");
            }
        }
    }
}
