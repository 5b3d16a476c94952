package io.flotilla.server.http.api;

import static io.flotilla.server.http.HttpException.quote;

import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.server.http.RegistryException;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The body of a request to the schema registry's REST API. Unknown fields are ignored, as clients expect. */
final class RegistryBody {
    private static final String REFERENCE = "{\"name\":\"Item\",\"subject\":\"item\",\"version\":1}";

    /** These only bound the parser's memory. SchemaApi has lower limits. */
    private static final int REFERENCES_MAX = 10_000;

    private static final int PROPERTIES_MAX = 10_000;

    /** Confluent's registry stores these. Ignoring a rule set could leave a field unencrypted. */
    private static final Set<String> UNSUPPORTED = Set.of(
            "ruleSet",
            "schemaTagsToAdd",
            "schemaTagsToRemove",
            "alias",
            "aliasForDeks",
            "compatibilityGroup",
            "compatibilityPolicy",
            "defaultMetadata",
            "overrideMetadata",
            "defaultRuleSet",
            "overrideRuleSet",
            "validateFields",
            "validateRules");

    private final BodyParser parser;
    private final Schema.Builder schema = Schema.newBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO);
    private final SchemaImport.Builder imported = SchemaImport.newBuilder();
    private String compatibility = "";
    private String mode = "";
    private boolean normalize;

    private RegistryBody(BodyParser parser) {
        this.parser = parser;
    }

    static RegistryBody parse(ByteString bytes, String example) {
        return BodyParser.parse(bytes, example, parser -> {
            RegistryBody body = new RegistryBody(parser);
            parser.openObject(example, body::read);
            return body;
        });
    }

    private void read(String field) throws IOException {
        switch (field) {
            case "schema" -> schema.setText(schemaText());
            case "schemaType" -> schema.setType(type(parser.text()));
            case "references" -> {
                schema.clearReferences();
                parser.array(field, REFERENCES_MAX, unused -> schema.addReferences(reference()));
            }
            case "metadata" -> schema.setMetadata(metadata());
            case "id" -> imported.setId(number());
            case "version" -> imported.setVersion(number());
            case "guid" -> imported.setGuid(parser.text());
            case "deleted" -> imported.setDeleted(parser.json.hasToken(JsonToken.VALUE_TRUE));
            case "compatibility", "compatibilityLevel" -> compatibility = parser.text();
            case "mode" -> mode = parser.text();
            case "normalize" -> normalize = parser.json.hasToken(JsonToken.VALUE_TRUE);
            default -> {
                if (UNSUPPORTED.contains(field) && hasContent()) {
                    throw unsupported(field);
                }
            }
        }
    }

    private static RegistryException unsupported(String field) {
        return new RegistryException(
                RegistryException.NOT_PERMITTED, "field " + field + " is not supported; remove it");
    }

    private SchemaMetadata metadata() throws IOException {
        SchemaMetadata.Builder metadata = SchemaMetadata.newBuilder();
        parser.openObject("{\"properties\":{\"owner\":\"shop\"}}", field -> {
            if (field.equals("properties")) {
                parser.openObject("{\"owner\":\"shop\"}", key -> addProperty(metadata, key));
            } else if ((field.equals("tags") || field.equals("sensitive")) && hasContent()) {
                throw unsupported("metadata." + field);
            }
        });
        return metadata.build();
    }

    /** Confluent's registry takes a number or a boolean as its text. */
    private void addProperty(SchemaMetadata.Builder metadata, String key) throws IOException {
        JsonToken token = parser.json.currentToken();
        metadata.putProperties(
                parser.checkSurrogates(key),
                token.isNumeric() || token.isBoolean() ? parser.json.getText() : parser.text());
        if (metadata.getPropertiesCount() > PROPERTIES_MAX) {
            throw new RegistryException(
                    RegistryException.INVALID_SCHEMA,
                    "Invalid schema: it has more than " + PROPERTIES_MAX + " properties; remove some");
        }
    }

    private String schemaText() throws IOException {
        parser.expect(JsonToken.VALUE_STRING, "a string with the schema's text, as jq -Rs '{schema: .}' FILE makes");
        return parser.text();
    }

    private static SchemaType type(String name) {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "AVRO", "" -> SchemaType.SCHEMA_TYPE_AVRO;
            case "JSON" -> SchemaType.SCHEMA_TYPE_JSON;
            case "PROTOBUF" -> SchemaType.SCHEMA_TYPE_PROTOBUF;
            default ->
                throw new RegistryException(
                        RegistryException.INVALID_SCHEMA,
                        "Invalid schema type " + quote(name) + "; use AVRO, JSON or PROTOBUF");
        };
    }

    private SchemaReference reference() throws IOException {
        SchemaReference.Builder reference = SchemaReference.newBuilder();
        parser.openObject(REFERENCE, field -> {
            switch (field) {
                case "name" -> reference.setName(parser.text());
                case "subject" -> reference.setSubject(RegistryCall.withoutContext(parser.text()));
                case "version" -> reference.setVersion(number());
                default -> {}
            }
        });
        return reference.build();
    }

    /** Clients send -1 for "none" or "latest", which is 0 in SchemaService. */
    private int number() throws IOException {
        return parser.json.getText().equals("-1") ? 0 : (int) parser.integer(Integer.MAX_VALUE);
    }

    /** Reads the current value until it has something other than brackets, nulls, false and empty strings. */
    private boolean hasContent() throws IOException {
        int depth = 0;
        for (JsonToken token = parser.json.currentToken(); ; token = parser.json.nextToken()) {
            depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
            boolean unset = token == JsonToken.VALUE_NULL || token == JsonToken.VALUE_FALSE;
            if (token.isScalarValue() && !unset && parser.json.getTextLength() > 0) {
                return true;
            } else if (depth == 0) {
                return false;
            }
        }
    }

    Schema schema() {
        if (schema.getText().isEmpty()) {
            throw new RegistryException(
                    RegistryException.INVALID_SCHEMA,
                    "Invalid schema: the field schema is missing or empty; send the schema's text in it, as a string");
        }
        return schema.build();
    }

    /** Present if the body has an id. */
    Optional<SchemaImport> imported() {
        if (imported.getId() == 0 && imported.getVersion() != 0) {
            throw new RegistryException(
                    RegistryException.NOT_PERMITTED,
                    "the field version is only for imports; remove it, or add the field id in mode IMPORT");
        }
        return imported.getId() == 0 ? Optional.empty() : Optional.of(imported.build());
    }

    String compatibility() {
        return compatibility;
    }

    String mode() {
        return mode;
    }

    boolean normalize() {
        return normalize;
    }
}
