package io.flotilla.cli.schema;

import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.RowsReport;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaResponse;
import io.flotilla.proto.v1.RegisterSchemaResponse;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine;

/** Prints the registry's responses as tables or as JSON. */
record SchemaPrinter(CommandLine command, OutputOptions output) {
    void subjects(List<Subject> subjects) throws IOException {
        var report = new RowsReport("subject versions deletedVersions latestVersion latestId");
        for (Subject subject : subjects) {
            List<SchemaVersion> live = subject.getVersionsList().stream()
                    .filter(version -> !version.getDeleted())
                    .toList();
            SchemaVersion latest = live.isEmpty() ? null : live.get(live.size() - 1);
            report.row(
                    subject.getName(),
                    live.size(),
                    subject.getVersionsCount() - live.size(),
                    latest == null ? null : latest.getVersion(),
                    latest == null ? null : latest.getId());
        }
        output.print(command.getOut(), report::table, report::json);
    }

    /** The settings that apply, and the versions. */
    void subject(DescribeSubjectResponse described) throws IOException {
        Subject subject = described.getSubject();
        var settings = new RowsReport("subject compatibility mode mirror");
        settings.row(
                subject.getName().isEmpty() ? null : subject.getName(),
                described.getEffective().getCompatibility().name().replace("COMPATIBILITY_", ""),
                described.getEffective().getMode().name().replace("SUBJECT_MODE_", ""),
                subject.getMirror().isEmpty() ? null : subject.getMirror());
        var versions = new RowsReport("version id deleted");
        subject.getVersionsList().forEach(each -> versions.row(each.getVersion(), each.getId(), each.getDeleted()));
        Map<String, Object> json = new TreeMap<>(settings.json().get(0));
        json.put("versions", versions.json());
        output.print(command.getOut(), settings::table, () -> json);
        if (!output.isJson() && subject.getVersionsCount() > 0) {
            command.getOut().println();
            versions.table().print(command.getOut());
        }
    }

    void version(SchemaVersion version) throws IOException {
        schema(GetSchemaResponse.newBuilder()
                .setId(version.getId())
                .setGuid(version.getGuid())
                .setSchema(version.getSchema())
                .addVersions(version)
                .build());
    }

    /** Without --output json, only the schema's text goes to standard output, so that it can be saved as a file. */
    void schema(GetSchemaResponse found) throws IOException {
        Schema schema = found.getSchema();
        String type = schema.getType().name().replace("SCHEMA_TYPE_", "");
        var versions = new RowsReport("subject version deleted");
        found.getVersionsList().forEach(each -> versions.row(each.getSubject(), each.getVersion(), each.getDeleted()));
        var references = new RowsReport("name subject version");
        schema.getReferencesList()
                .forEach(each -> references.row(each.getName(), each.getSubject(), each.getVersion()));
        if (!output.isJson()) {
            note(type + " schema " + found.getId() + ", GUID " + found.getGuid());
            found.getVersionsList()
                    .forEach(each -> note("version " + each.getVersion() + " of " + each.getSubject()
                            + (each.getDeleted() ? ", soft-deleted" : "")));
            schema.getReferencesList()
                    .forEach(each ->
                            note("references " + each.getName() + "=" + each.getSubject() + ":" + each.getVersion()));
            schema.getMetadata().getPropertiesMap().forEach((key, value) -> note("property " + key + "=" + value));
        }
        Map<String, Object> json = new TreeMap<>(Map.of("id", found.getId(), "guid", found.getGuid(), "type", type));
        json.putAll(Map.of("schema", schema.getText(), "references", references.json(), "versions", versions.json()));
        if (schema.hasMetadata()) {
            json.put("properties", schema.getMetadata().getPropertiesMap());
        }
        output.printLines(command.getOut(), () -> List.of(schema.getText().stripTrailing()), () -> json);
    }

    private void note(String line) {
        command.getErr().println(ErrorMessages.escape(line));
    }

    void registered(RegisterSchemaResponse response) throws IOException {
        SchemaVersion version = response.getVersion();
        var report = new RowsReport("subject version id result");
        report.row(
                version.getSubject(),
                version.getVersion(),
                version.getId(),
                response.getCreated() ? "registered" : "exists");
        output.print(command.getOut(), report::table, () -> report.json().get(0));
    }

    void checked(List<String> reasons) throws IOException {
        output.printLines(
                command.getOut(),
                () -> reasons.isEmpty()
                        ? List.of("compatible")
                        : reasons.stream()
                                .map(reason -> "incompatible: " + ErrorMessages.escape(reason))
                                .toList(),
                () -> Map.of("compatible", reasons.isEmpty(), "incompatibilities", reasons));
    }

    void deleted(List<Integer> versions, boolean permanent) throws IOException {
        var report = new RowsReport("version result");
        versions.forEach(version -> report.row(version, permanent ? "deleted" : "soft-deleted"));
        output.print(command.getOut(), report::table, report::json);
    }
}
