package io.flotilla.cli.console;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.console.RecordSchemas.Registered;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The console producer's options that encode JSON keys and values with registered schemas. The command closes it. */
final class EncodeOptions implements AutoCloseable {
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

    private @Nullable RecordSchemas schemas;
    private @Nullable Registered valueSchema;
    private @Nullable Registered keySchema;

    /** The version that was last left for one with more doubles, which may lack a field of later lines. */
    private @Nullable Registered narrower;

    /** The latest version of the value's subject, as looked up after the read {@link #latestRead} of the input. */
    private @Nullable Registered latest;

    private long latestRead;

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
        schemas = new RecordSchemas(cluster, properties);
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

    /** @param lines has just returned the record's line */
    @SuppressWarnings("NullAway") // key and value may be null; a record's compiled constructor does not show that
    ProducerRecord encode(ProducerRecord record, LineReader lines) throws CommandFailure {
        byte[] key = record.key();
        byte[] value = record.value();
        try {
            key = key == null || keySchema == null ? key : keySchema.encode(key, keyMessage, () -> {});
        } catch (SchemaException e) {
            throw mismatch(lines, "key", e);
        }
        try {
            if (value != null && valueSchema != null) {
                value = valueId == null
                        ? encodeValue(value, valueSchema, record.topic() + "-value", lines)
                        : valueSchema.encode(value, valueMessage, () -> {});
            }
        } catch (SchemaException e) {
            throw mismatch(lines, "value", e);
        }
        // Readers would prefer a copied header that names a schema to the new id.
        List<RecordHeader> headers = record.headers().stream()
                .filter(header -> keySchema == null || !header.key().equals(SchemaKey.KEY_HEADER))
                .filter(header -> valueSchema == null || !header.key().equals(SchemaKey.VALUE_HEADER))
                .toList();
        return new ProducerRecord(record.topic(), null, null, key, value, headers);
    }

    /** Moves to the latest version if only that accepts the value, or if it keeps digits that a float would round. */
    private byte[] encodeValue(byte[] json, Registered own, String subject, LineReader lines) throws CommandFailure {
        var rounded = new AtomicInteger();
        byte[] value;
        try {
            value = own.encode(json, valueMessage, rounded::incrementAndGet);
        } catch (SchemaException mismatch) {
            Registered found = latest(subject, own, lines, ErrorMessages.escape(mismatch.getMessage()));
            if (narrower != null && found.id() == own.id()) {
                valueSchema = narrower;
                narrower = null;
                return encodeValue(json, valueSchema, subject, lines);
            }
            valueSchema = found;
            return found.encode(json, valueMessage, () -> {});
        }
        Registered found = rounded.get() == 0 ? own : latest(subject, own, lines, "a float would round a number");
        if (found.id() != own.id()) {
            try {
                byte[] wider = found.encode(json, valueMessage, rounded::decrementAndGet);
                if (rounded.get() > 0 || doubles(found.schema()) > doubles(own.schema())) {
                    narrower = own;
                    valueSchema = found;
                    return wider;
                }
            } catch (SchemaException mismatch) {
                // The encoder stops at a mismatch, so any of the doubles may be the one for the rounded number.
                if (doubles(found.schema()) > 0) {
                    throw new CommandFailure(mismatch(lines, "value", mismatch).getMessage()
                            + "; the earlier version would round a number, so match the latest, or pass --schema-id "
                            + own.id() + " to allow it");
                }
            }
        }
        return value;
    }

    /**
     * Finds every version that was registered before the line was written. One look-up serves all lines of a read.
     * Returns {@code own} if the subject has been deleted.
     */
    private Registered latest(String subject, Registered own, LineReader lines, String reason) throws CommandFailure {
        if (latest == null || latestRead != lines.reads()) {
            try {
                latest = Objects.requireNonNull(schemas).version(subject, RecordSchemas.LATEST);
            } catch (FlotillaException e) {
                if (e.error().code() != ErrorCode.SUBJECT_NOT_FOUND) {
                    throw new CommandFailure("line " + lines.lineNumber() + ": " + reason + ", and cannot look up"
                            + " whether subject '" + subject + "' has a later version (--schema-id skips that): "
                            + ErrorMessages.describe(e));
                }
                latest = own;
            }
            latestRead = lines.reads();
        }
        return latest;
    }

    private static long doubles(ParsedSchema schema) {
        return Stream.concat(Stream.of(schema), schema.references().stream().map(Reference::schema))
                .mapToLong(each -> each.text().split("double", -1).length - 1)
                .sum();
    }

    private static CommandFailure mismatch(LineReader lines, String part, SchemaException e) {
        return new CommandFailure("line " + lines.lineNumber() + ": cannot encode the " + part + ": "
                + ErrorMessages.escape(e.getMessage()));
    }

    @Override
    public void close() {
        if (schemas != null) {
            schemas.close();
        }
    }
}
