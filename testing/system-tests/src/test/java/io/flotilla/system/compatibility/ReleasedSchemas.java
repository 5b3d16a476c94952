package io.flotilla.system.compatibility;

import static io.flotilla.system.support.Subjects.avro;
import static io.flotilla.system.support.Subjects.reference;
import static io.flotilla.system.support.Subjects.schema;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.Subjects;
import java.util.List;
import java.util.Map;

/** Writes, dumps and uses the schema registry of a fixture. Releases have one since 1.1.0. */
final class ReleasedSchemas {
    static final String STATE = "schemas.txt";

    /** A topic that rejects records without a schema. */
    static final String VALIDATED = "invoices";

    private static final String SUBJECT = VALIDATED + "-value";

    private ReleasedSchemas() {}

    /** All three formats, a reference, an imported id, a deleted version and compatibility levels. */
    static void write(ReleasedData data) {
        var subjects = new Subjects(data.admin().schemas());
        subjects.setLevel("", Compatibility.COMPATIBILITY_FULL);
        subjects.setLevel(SUBJECT, Compatibility.COMPATIBILITY_BACKWARD_TRANSITIVE);
        subjects.register("money", avro("{'type':'enum','name':'Currency','symbols':['EUR','USD']}"));
        subjects.register(SUBJECT, invoice("withdrawn", "string"));
        subjects.register(SUBJECT, invoice("current", "string"));
        subjects.delete(SUBJECT, 1);
        subjects.register("place", schema(SchemaType.SCHEMA_TYPE_JSON, "{'type':'string'}"));
        subjects.importAs(
                "sku.proto",
                70,
                schema(SchemaType.SCHEMA_TYPE_PROTOBUF, "syntax = 'proto3'; message Sku { string code = 1; }"));
        data.createTopic(VALIDATED, Map.of("confluent.value.schema.validation", "true"));
        publish(data);
    }

    /** Every version with its id and text, and every setting. */
    static List<String> state(ReleasedData data) {
        return new Subjects(data.admin().schemas())
                .facts().entrySet().stream().map(Object::toString).toList();
    }

    /** Adds a record and a version. */
    static void assertEnforced(ReleasedData data) {
        assertThat(publish(data)).isEqualTo(1);
        assertThatThrownBy(() -> data.send(VALIDATED, "no schema")).hasMessageContaining("schema");
        var subjects = new Subjects(data.admin().schemas());
        assertThatThrownBy(() -> subjects.register(SUBJECT, invoice("incompatible", "int")))
                .hasMessageContaining("BACKWARD_TRANSITIVE");
        subjects.register(SUBJECT, invoice("compatible", "string"));
        assertThat(subjects.facts()).containsKey("schema " + SUBJECT + " 3");
    }

    private static long publish(ReleasedData data) {
        try (var stub = new StubClient(data.config(Map.of()).get("bootstrap.servers"))) {
            var record = PublishRecord.newBuilder().setValueJson("{\"currency\":\"EUR\",\"note\":\"paid\"}");
            var request = PublishRequest.newBuilder().setTopic(VALIDATED).addRecords(record);
            var result = stub.streams().publish(request.build()).getResults(0);
            assertThat(result.hasError()).as("%s", result).isFalse();
            return result.getOffset();
        }
    }

    private static Schema invoice(String doc, String noteType) {
        return avro(
                "{'type':'record','name':'Invoice','doc':'" + doc + "','fields':"
                        + "[{'name':'currency','type':'Currency'},{'name':'note','type':'" + noteType + "'}]}",
                reference("Currency", "money", 1));
    }
}
