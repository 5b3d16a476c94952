package io.flotilla.system.inventory;

import static io.flotilla.system.support.Subjects.avro;
import static io.flotilla.system.support.Subjects.reference;
import static io.flotilla.system.support.Subjects.schema;

import io.flotilla.client.Admin;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SubjectMode;
import io.flotilla.system.support.Subjects;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewTopic;

/** Writes the subjects of a {@link LivedInCluster}, and creates its topic with schema validation. */
final class SchemaHistory {
    static final String VALIDATED = "invoices";
    static final String SUBJECT = VALIDATED + "-value";

    private SchemaHistory() {}

    static void write(Bootstrap cluster) {
        try (Admin admin = new Admin(cluster.config(Map.of()));
                var kafka = cluster.admin()) {
            var subjects = new Subjects(admin.schemas());
            subjects.setLevel("", Compatibility.COMPATIBILITY_FULL);
            subjects.setLevel(SUBJECT, Compatibility.COMPATIBILITY_BACKWARD_TRANSITIVE);
            subjects.register("money", avro("{'type':'enum','name':'Currency','symbols':['EUR','USD']}"));
            subjects.importAs(SUBJECT, 7, invoice("from another registry"));
            subjects.register(SUBJECT, invoice("withdrawn"));
            subjects.register(SUBJECT, invoice("current"));
            subjects.delete(SUBJECT, 2);

            subjects.register("place", schema(SchemaType.SCHEMA_TYPE_JSON, "{'type':'string'}"));
            subjects.register(
                    "customers-value",
                    schema(
                            SchemaType.SCHEMA_TYPE_JSON,
                            "{'type':'object','properties':{'city':{'$ref':'place.json'}}}",
                            reference("place.json", "place", 1)));
            admin.schemas()
                    .configure(ConfigureSubjectRequest.newBuilder()
                            .setSubject("place")
                            .setMode(SubjectMode.SUBJECT_MODE_READONLY)
                            .build());

            subjects.register(
                    "shop/sku.proto",
                    schema(SchemaType.SCHEMA_TYPE_PROTOBUF, "syntax = 'proto3'; message Sku { string code = 1; }"));
            subjects.register(
                    "inventory-value",
                    schema(
                            SchemaType.SCHEMA_TYPE_PROTOBUF,
                            "syntax = 'proto3'; import 'shop/sku.proto'; message Stock { Sku sku = 1; }",
                            reference("shop/sku.proto", "shop/sku.proto", 1)));

            LivedInCluster.create(
                    kafka,
                    new NewTopic(VALIDATED, Optional.of(1), Optional.empty())
                            .configs(Map.of("confluent.value.schema.validation", "true")));
        }
    }

    /** All versions encode a record in the same way. */
    private static Schema invoice(String doc) {
        return avro(
                "{'type':'record','name':'Invoice','doc':'" + doc + "','fields':"
                        + "[{'name':'currency','type':'Currency'},{'name':'note','type':'string'}]}",
                reference("Currency", "money", 1));
    }
}
