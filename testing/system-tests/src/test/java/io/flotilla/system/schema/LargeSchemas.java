package io.flotilla.system.schema;

import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import java.util.List;
import java.util.function.IntFunction;

/** Builds schemas of any size, in each format. Schemas with different names differ. */
enum LargeSchemas {
    AVRO,
    JSON,
    PROTOBUF;

    private static final long PADDING = 1_000_000_000_000_000_000L;
    private static final String PROTO = "syntax='proto3';";

    /** At 1 MiB, it has about as many types and fields as its format allows, and so is large when parsed. */
    Schema wide(String name, int bytes) {
        return schema(
                switch (this) {
                    case AVRO -> record(name, repeat(bytes, ",", i -> "{'name':'f" + i + "','type':['null','int']}"));
                    case JSON ->
                        "{'title':'" + name + "','properties':{"
                                + repeat(bytes, ",", i -> "'f" + (PADDING + i) + "':{'type':'string','minLength':1}")
                                + "}}";
                    case PROTOBUF ->
                        PROTO + "package " + name + ";"
                                + repeat(bytes, "", i -> "message M" + i + "{repeated M0 " + "f".repeat(85) + "=1;}");
                });
    }

    /** Has the size, but is quick to parse. */
    Schema padded(String name, int bytes) {
        String padding = "x".repeat(bytes - 200);
        return schema(
                switch (this) {
                    case AVRO -> "{'type':'record','name':'" + name + "','fields':[],'doc':'" + padding + "'}";
                    case JSON -> "{'title':'" + name + "','description':'" + padding + "'}";
                    case PROTOBUF -> PROTO + "option go_package='" + padding + "';message " + name + "{}";
                });
    }

    Schema nested(int depth) {
        return schema(
                switch (this) {
                    case AVRO -> "{'type':'array','items':".repeat(depth) + "'int'" + "}".repeat(depth);
                    case JSON -> "{'items':".repeat(depth) + "{}" + "}".repeat(depth);
                    case PROTOBUF -> PROTO + "message M{".repeat(depth) + "}".repeat(depth);
                });
    }

    /** A record with a "text", and the list "next" of such records. */
    Schema recursive() {
        return schema(
                switch (this) {
                    case AVRO ->
                        record(
                                "Node",
                                "{'name':'next','type':{'type':'array','items':'Node'},'default':[]},"
                                        + "{'name':'text','type':'string','default':''}");
                    case JSON -> "{'type':'object','properties':{'next':{'type':'array','items':{'$ref':'#'}}}}";
                    case PROTOBUF -> PROTO + "message Node{repeated Node next=1;string text=2;}";
                });
    }

    /** Uses the types of these names, each from the first version of its {@link #subject}. */
    Schema referencing(String name, List<String> types) {
        StringBuilder imports = new StringBuilder();
        StringBuilder fields = new StringBuilder();
        for (int i = 0; i < types.size(); i++) {
            String type = types.get(i);
            String comma = i == 0 ? "" : ",";
            imports.append("import '" + type + "';");
            fields.append(
                    switch (this) {
                        case AVRO -> comma + "{'name':'f" + i + "','type':'" + type + "'}";
                        case JSON -> comma + "'f" + i + "':{'$ref':'" + type + "'}";
                        case PROTOBUF -> type + " f" + i + "=" + (i + 1) + ";";
                    });
        }
        Schema.Builder schema = schema(
                switch (this) {
                    case AVRO -> record(name, fields.toString());
                    case JSON -> "{'title':'" + name + "','properties':{" + fields + "}}";
                    case PROTOBUF -> PROTO + imports + "message " + name + "{" + fields + "}";
                })
                .toBuilder();
        types.forEach(type -> schema.addReferencesBuilder()
                .setName(type)
                .setSubject(subject(type))
                .setVersion(1));
        return schema.build();
    }

    String subject(String name) {
        return this + "-" + name;
    }

    private static String record(String name, String fields) {
        return "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";
    }

    private static String repeat(int bytes, String separator, IntFunction<String> element) {
        var text = new StringBuilder(element.apply(0));
        for (int i = 1; text.length() < bytes - 200; i++) {
            text.append(separator).append(element.apply(i));
        }
        return text.toString();
    }

    private Schema schema(String text) {
        return Schema.newBuilder()
                .setType(SchemaType.valueOf("SCHEMA_TYPE_" + name()))
                .setText(text.replace('\'', '"'))
                .build();
    }
}
