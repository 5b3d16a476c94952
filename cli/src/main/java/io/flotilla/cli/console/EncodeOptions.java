package io.flotilla.cli.console;

import com.google.common.base.Stopwatch;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.console.RecordSchemas.Registered;
import io.flotilla.client.ClientConfig;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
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

    /** The version that was last left for one with more doubles, which may lack a field of later lines. */
    private @Nullable Registered narrower;

    private final Stopwatch sinceWidening = Stopwatch.createStarted();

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
        widen(record, cluster, properties);
        byte[] value;
        try {
            value = encode(record.value(), valueSchema, valueMessage, line, "value");
        } catch (CommandFailure mismatch) {
            if (valueId != null) {
                throw mismatch;
            }
            // The line may use a version that was registered after the start.
            try (var schemas = new RecordSchemas(cluster, properties)) {
                Registered latest = schemas.version(record.topic() + "-value", RecordSchemas.LATEST);
                valueSchema = narrower != null && latest.id() == valueSchema.id() ? narrower : latest;
            }
            value = encode(record.value(), valueSchema, valueMessage, line, "value");
        }
        // Readers would prefer a copied header that names a schema to the new id.
        List<RecordHeader> headers = record.headers().stream()
                .filter(header -> keySchema == null || !header.key().equals(SchemaKey.KEY_HEADER))
                .filter(header -> valueSchema == null || !header.key().equals(SchemaKey.VALUE_HEADER))
                .toList();
        return new ProducerRecord(record.topic(), null, null, key, value, headers);
    }

    /**
     * Moves to the latest version if that keeps a number which a float would round, and so not refuse. Looks once a
     * second, since a request for each line would be slow.
     */
    private void widen(ProducerRecord record, ClusterOptions cluster, Map<String, String> properties)
            throws IOException, CommandFailure {
        byte[] json = record.value();
        if (valueId != null
                || valueSchema == null
                || json == null
                || sinceWidening.elapsed().toSeconds() < 1) {
            return;
        }
        ParsedSchema own = valueSchema.schema();
        if (own.text().contains("float") || !own.references().isEmpty()) {
            Map<String, String> impatient = new HashMap<>(properties);
            impatient.put(ClientConfig.DEFAULT_API_TIMEOUT_MS, "1000");
            try (var schemas = new RecordSchemas(cluster, impatient)) {
                Registered latest = schemas.version(record.topic() + "-value", RecordSchemas.LATEST);
                if (doubles(latest.schema()) > doubles(own)) {
                    var unused = latest.encode(json, valueMessage);
                    narrower = valueSchema;
                    valueSchema = latest;
                }
            } catch (FlotillaException | SchemaException _) {
                // The registry is unavailable, or the latest version lacks a field of the line.
            }
        }
        sinceWidening.reset().start();
    }

    private static long doubles(ParsedSchema schema) {
        return Stream.concat(Stream.of(schema), schema.references().stream().map(Reference::schema))
                .mapToLong(each -> each.text().split("double", -1).length - 1)
                .sum();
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
