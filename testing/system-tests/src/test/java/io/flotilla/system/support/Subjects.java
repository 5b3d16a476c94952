package io.flotilla.system.support;

import io.flotilla.client.SchemaAdmin;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Short forms of the schema registry's calls. In the text of a schema, a single quote stands for a double one. */
public record Subjects(SchemaAdmin admin) {
    public static Schema schema(SchemaType type, String text, SchemaReference... references) {
        return Schema.newBuilder()
                .setType(type)
                .setText(text.replace('\'', '"'))
                .addAllReferences(List.of(references))
                .build();
    }

    public static Schema avro(String text, SchemaReference... references) {
        return schema(SchemaType.SCHEMA_TYPE_AVRO, text, references);
    }

    public static SchemaReference reference(String name, String subject, int version) {
        return SchemaReference.newBuilder()
                .setName(name)
                .setSubject(subject)
                .setVersion(version)
                .build();
    }

    /** Returns the id. */
    public int register(String subject, Schema schema) {
        return admin.register(request(subject, schema).build()).getVersion().getId();
    }

    public void importAs(String subject, int id, Schema schema) {
        admin.register(request(subject, schema)
                .setImported(SchemaImport.newBuilder().setId(id).setForce(true))
                .build());
    }

    private static RegisterSchemaRequest.Builder request(String subject, Schema schema) {
        return RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(schema);
    }

    /** Deletes softly. */
    public void delete(String subject, int version) {
        admin.delete(DeleteSchemasRequest.newBuilder()
                .setSubject(subject)
                .setVersion(version)
                .build());
    }

    /** Deletes all versions, first softly and then permanently. */
    public void purge(String subject) {
        var request = DeleteSchemasRequest.newBuilder().setSubject(subject);
        admin.delete(request.build());
        admin.delete(request.setPermanent(true).build());
    }

    public void setLevel(String subject, Compatibility level) {
        admin.configure(ConfigureSubjectRequest.newBuilder()
                .setSubject(subject)
                .setCompatibility(level)
                .build());
    }

    /** Each version with all its fields, and each setting that is set, by names such as "schema orders-value 2". */
    public Map<String, String> facts() {
        Map<String, String> facts = new TreeMap<>();
        for (Subject subject : Stream.concat(Stream.of(admin.describe("").getSubject()), admin.list("").stream())
                .toList()) {
            String name = subject.getName();
            if (subject.getSettings().getCompatibilityValue() != 0) {
                facts.put(
                        "compatibility " + name,
                        subject.getSettings().getCompatibility().name());
            }
            if (subject.getSettings().getModeValue() != 0) {
                facts.put("mode " + name, subject.getSettings().getMode().name());
            }
            for (SchemaVersion listed : subject.getVersionsList()) {
                var request = GetSchemaVersionRequest.newBuilder()
                        .setSubject(name)
                        .setVersion(listed.getVersion())
                        .setIncludeDeleted(true);
                facts.put(
                        "schema " + name + " " + listed.getVersion(),
                        admin.getVersion(request.build())
                                .getVersion()
                                .toString()
                                .replaceAll("\\s*\n\\s*", " ")
                                .strip());
            }
        }
        return facts;
    }
}
