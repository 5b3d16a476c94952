package io.flotilla.cli.mirror;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.flotilla.cli.common.ShellWords;
import io.flotilla.cli.common.Table;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CheckMirrorResponse;
import io.flotilla.proto.v1.CreateMirrorResponse;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.MirrorTopic;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import io.flotilla.server.input.ErrorMessages;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The output of a mirror command. Text may come from the source, so its control characters are escaped. */
final class MirrorReport {
    private final Object result;
    private final List<String> lines = new ArrayList<>();
    private boolean blocking;

    private MirrorReport(Object result) {
        this.result = result;
    }

    static MirrorReport checked(CheckMirrorResponse check) {
        var report = new MirrorReport(check);
        report.add(new Table("SOURCE-CLUSTER-ID", "TOPICS", "PARTITIONS", "GROUPS", "FINDINGS")
                .row(
                        ErrorMessages.escape(check.getSourceClusterId()),
                        check.getTopics(),
                        check.getPartitions(),
                        check.getGroups(),
                        check.getFindingsCount() + check.getOmittedFindings()));
        report.addFindings(check.getFindingsList());
        report.addOmitted(check.getOmittedFindings());
        return report;
    }

    static MirrorReport created(CreateMirrorResponse response) {
        var report = new MirrorReport(response);
        report.add(new Table("MIRROR", "RESULT")
                .row(response.getMirror().getName(), response.getCreated() ? "created" : "exists"));
        report.addTopics(response.getMirror().getTopicsList());
        report.addFindings(response.getMirror().getFindingsList());
        return report;
    }

    static MirrorReport listed(List<MirrorDescription> mirrors) {
        var report = new MirrorReport(
                mirrors.stream().map(mirror -> Map.of("name", mirror.getName())).toList());
        mirrors.forEach(mirror -> report.lines.add(mirror.getName()));
        return report;
    }

    static MirrorReport described(List<MirrorDescription> mirrors) {
        var report = new MirrorReport(mirrors);
        for (MirrorDescription mirror : mirrors) {
            MirrorSettings settings = mirror.getSettings();
            report.add(new Table("MIRROR", "STATE", "SOURCE", "TOPICS", "EXCLUDED", "GROUPS", "ACLS", "THROTTLE")
                    .row(
                            mirror.getName(),
                            state(mirror.getState()),
                            cell(settings.getSourceBootstrapServers()),
                            cell(settings.getTopics()),
                            cell(settings.getExcludeTopics()),
                            cell(settings.getGroups()),
                            settings.getCopyAcls(),
                            settings.getThrottleBytesPerSecond() == 0 ? "-" : settings.getThrottleBytesPerSecond()));
            if (settings.hasSourceRegistry()) {
                report.add("Source registry: " + settings.getSourceRegistry());
            }
            report.addTopics(mirror.getTopicsList());
            report.addFindings(mirror.getFindingsList());
        }
        return report;
    }

    static MirrorReport promoted(PromoteMirrorResponse response) {
        var report = new MirrorReport(response);
        report.addTopics(response.getTopicsList());
        report.addFindings(response.getFindingsList());
        report.addOmitted(response.getOmittedFindings());
        if (!response.hasError()) {
            report.add(
                    "Cluster and topic ids, brokers and replica assignments are this cluster's own.",
                    "Transactional ids and aborted records are not copied.",
                    "A running client's unacknowledged send may be stored twice: see docs/operate/mirrors.md.");
        }
        return report;
    }

    /** Why a promotion has failed. Its findings have the details. */
    Optional<String> failure() {
        if (result instanceof PromoteMirrorResponse response && response.hasError()) {
            FlotillaError error = Errors.ofMessage(response.getError());
            return Optional.of(error.code()
                    + (error.outcome() == Outcome.NOT_APPLIED
                            ? ": not promoted"
                            : ": the topics are promoted and writable, but the source differs")
                    + "; see the blocking findings");
        }
        return Optional.empty();
    }

    static MirrorReport changed(String name, String change, List<MirrorFinding> findings, int omitted) {
        var report = new MirrorReport(
                Map.of("name", name, "result", change, "findings", toJson(findings), "omittedFindings", omitted));
        report.add(new Table("MIRROR", "RESULT").row(name, change));
        report.addFindings(findings);
        if (omitted > 0) {
            report.add(omitted + " more findings are omitted.");
        }
        return report;
    }

    List<String> lines() {
        return lines;
    }

    Object json() {
        return toJson(result);
    }

    boolean hasBlockingFindings() {
        return blocking;
    }

    private void addTopics(List<MirrorTopic> topics) {
        var summary = new Table("TOPIC", "STATE", "PARTITIONS", "LAG");
        var details = new Table("TOPIC", "PARTITION", "STATE", "END-OFFSET", "SOURCE-END-OFFSET", "ERROR");
        for (MirrorTopic topic : topics) {
            summary.row(topic.getName(), state(topic.getState()), topic.getPartitionCount(), cell(topic.getLag()));
            for (MirrorPartition partition : topic.getPartitionsList()) {
                details.row(
                        topic.getName(),
                        partition.getPartition(),
                        state(partition.getState()),
                        cell(partition.getEndOffset()),
                        cell(partition.getSourceEndOffset()),
                        cell(partition.getError()));
            }
        }
        add(summary);
        add(details);
    }

    private void addFindings(List<MirrorFinding> findings) {
        for (MirrorFinding finding : findings) {
            blocking |= finding.getBlocking();
            add(
                    (finding.getBlocking() ? "BLOCKING " : "WARNING ") + finding.getResource() + ": "
                            + finding.getProblem(),
                    "  Remedy: " + finding.getRemedy());
            if (!finding.getDifference().isEmpty()) {
                boolean accepted = result instanceof PromoteMirrorResponse && !finding.getBlocking();
                lines.add(ErrorMessages.escape((accepted ? "  Accepted: " : "  To promote despite it: --accept ")
                        + ShellWords.quote(finding.getDifference())));
            }
        }
    }

    private void addOmitted(int count) {
        if (count > 0) {
            add(count + " more findings are omitted; narrow --topics to see them.");
        }
    }

    private void add(Table table) {
        if (!table.isEmpty()) {
            var text = new StringWriter();
            table.print(new PrintWriter(text));
            add(text.toString().lines().toArray(String[]::new));
        }
    }

    private void add(String... paragraph) {
        if (!lines.isEmpty()) {
            lines.add("");
        }
        List.of(paragraph).forEach(line -> lines.add(ErrorMessages.escape(line)));
    }

    private static String cell(String text) {
        return text.isEmpty() ? "-" : ErrorMessages.escape(text);
    }

    private static String cell(long offset) {
        return offset < 0 ? "-" : Long.toString(offset);
    }

    private static String state(Object constant) {
        return constant.toString().replace("MIRROR_STATE_", "");
    }

    /** Unlike protobuf's JSON mapping, keeps default values, and int64 as a number. */
    private static Object toJson(Object value) {
        if (value instanceof Message message) {
            Map<String, Object> fields = new TreeMap<>();
            message.getDescriptorForType().getFields().stream()
                    .filter(field ->
                            !field.getName().equals("error") || !field.hasPresence() || message.hasField(field))
                    .forEach(field -> fields.put(field.getJsonName(), toJson(message.getField(field))));
            return fields;
        } else if (value instanceof List<?> list) {
            return list.stream().map(MirrorReport::toJson).toList();
        } else if (value instanceof String text) {
            return ErrorMessages.escape(text); // JSON leaves C1 controls and bidirectional overrides as they are
        }
        return value instanceof EnumValueDescriptor ? state(value) : value;
    }
}
