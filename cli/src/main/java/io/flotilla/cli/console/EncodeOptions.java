package io.flotilla.cli.console;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.console.RecordSchemas.Registered;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The console producer's options that encode JSON keys and values with registered schemas. */
final class EncodeOptions {
    @Option(names = "--encode", description = "read values as JSON, and encode them with the latest TOPIC-value schema")
    private boolean values;

    @Option(names = "--schema-id", paramLabel = "ID", description = "encode values with this schema; implies --encode")
    private @Nullable Integer valueId;

    @Option(
            names = "--message-name",
            paramLabel = "NAME",
            description = "the values' Protobuf message, by default the first; implies --encode")
    private String valueMessage = "";

    @Option(
            names = "--encode-key",
            description = "like --encode, for keys and the oldest TOPIC-key; needs parse.key=true")
    private boolean keys;

    @Option(names = "--key-schema-id", paramLabel = "ID", description = "like --schema-id, for keys")
    private @Nullable Integer keyId;

    @Option(names = "--key-message-name", paramLabel = "NAME", description = "like --message-name, for keys")
    private String keyMessage = "";

    private @Nullable Registered valueSchema;
    private @Nullable Registered keySchema;

    boolean encodesValues() {
        return values || valueId != null || !valueMessage.isEmpty();
    }

    boolean encodesKeys() {
        return keys || keyId != null || !keyMessage.isEmpty();
    }

    void load(String topic, ClusterOptions cluster, Map<String, String> properties) throws IOException, CommandFailure {
        if (!encodesValues() && !encodesKeys()) {
            return;
        }
        try (var schemas = new RecordSchemas(cluster, properties)) {
            if (encodesValues()) {
                valueSchema = valueId == null
                        ? schemas.version(topic + "-value", RecordSchemas.LATEST)
                        : schemas.get(SchemaKey.of(valueId));
            }
            if (encodesKeys()) {
                keySchema = keyId == null
                        ? schemas.version(topic + "-key", RecordSchemas.OLDEST)
                        : schemas.get(SchemaKey.of(keyId));
            }
        }
    }

    @SuppressWarnings("NullAway") // key and value may be null; a record's compiled constructor does not show that
    ProducerRecord encode(ProducerRecord record, long line, ClusterOptions cluster, Map<String, String> properties)
            throws IOException, CommandFailure {
        byte[] key = encode(record.key(), keySchema, keyMessage, line, "key");
        byte[] value;
        try {
            value = encode(record.value(), valueSchema, valueMessage, line, "value");
        } catch (CommandFailure mismatch) {
            if (valueId != null) {
                throw mismatch;
            }
            // The line may use a version that was registered after the start.
            try (var schemas = new RecordSchemas(cluster, properties)) {
                valueSchema = schemas.version(record.topic() + "-value", RecordSchemas.LATEST);
            }
            value = encode(record.value(), valueSchema, valueMessage, line, "value");
        }
        return new ProducerRecord(record.topic(), null, null, key, value, record.headers());
    }

    private static byte @Nullable [] encode(
            byte @Nullable [] json, @Nullable Registered schema, String message, long line, String part)
            throws CommandFailure {
        try {
            return json == null || schema == null ? json : schema.encode(json, message);
        } catch (SchemaException e) {
            throw new CommandFailure(
                    "line " + line + ": cannot encode the " + part + ": " + ErrorMessages.escape(e.getMessage()));
        }
    }
}
