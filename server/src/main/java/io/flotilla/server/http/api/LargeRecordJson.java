package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.flotilla.gateway.consume.EncodedRecord;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes one record as {@link RecordJson} does, but piece by piece as the client reads: its JSON can be twelve times
 * its size. Used by one thread at a time.
 */
final class LargeRecordJson extends AbstractIterator<ByteString> {
    /** A larger record is written in pieces. It is always the only record of its ReadResponse. */
    private static final int SMALL_RECORD_BYTES_MAX = 1 << 20;

    /** A multiple of three, so that only the last base64 chunk is padded. */
    private static final int CHUNK_BYTES = 24 << 10;

    private static final JsonFactory FACTORY = new JsonFactory();

    private final int heldBytes;
    private final Iterator<Json.Content> steps;
    private final ByteString.Output piece = ByteString.newOutput(CHUNK_BYTES);
    private final JsonGenerator generator;

    /** Empty if the response's records are small. */
    static Optional<LargeRecordJson> of(ReadResponse response, boolean base64) {
        return EncodedRecord.in(response)
                .or(() -> response.getRecordsList().stream()
                        .filter(LargeRecordJson::isLarge)
                        .findFirst()
                        .map(EncodedRecord::of))
                .map(record -> new LargeRecordJson(record, RecordJson.NO_FIELDS, base64));
    }

    static boolean isLarge(ConsumedRecord record) {
        return record.getSerializedSize() > SMALL_RECORD_BYTES_MAX;
    }

    /** @param leading fields that come before the record's own */
    LargeRecordJson(EncodedRecord record, Json.Content leading, boolean base64) {
        ConsumedRecord fields = record.fields();
        this.heldBytes = record.sizeBytes();
        this.steps = Iterators.concat(
                step(json -> RecordJson.writeStart(json, fields, leading)),
                fields.hasKeyJson()
                        ? Iterators.concat(
                                raw("key_json", fields.getKeyJsonBytes()),
                                bytes("stored_key_base64", fields.getStoredKey(), true))
                        : bytes("key", fields.hasKey() ? fields.getKey() : null, base64),
                fields.hasValueJson()
                        ? raw("value_json", fields.getValueJsonBytes())
                        : bytes("value", fields.hasValue() ? fields.getValue() : null, base64),
                step(json -> json.writeArrayFieldStart("headers")),
                Iterators.concat(Iterators.transform(record.headers(), header -> header(header, base64))),
                step(JsonGenerator::writeEndArray),
                step(JsonGenerator::writeEndObject));
        try {
            this.generator = FACTORY.createGenerator(piece);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends the record as part of a started stream. */
    void sendTo(Exchange exchange) {
        exchange.send(this, heldBytes);
    }

    @Override
    protected @Nullable ByteString computeNext() {
        try {
            while (piece.size() < CHUNK_BYTES && steps.hasNext()) {
                steps.next().writeTo(generator);
            }
            generator.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ByteString next = piece.toByteString();
        piece.reset();
        return next.isEmpty() ? endOfData() : next;
    }

    private static Iterator<Json.Content> step(Json.Content content) {
        return Iterators.singletonIterator(content);
    }

    private static Iterator<Json.Content> header(EncodedRecord.HeaderBytes header, boolean base64) {
        return Iterators.concat(
                step(JsonGenerator::writeStartObject),
                string("key", header.key(), true),
                bytes("value", header.value(), base64),
                step(JsonGenerator::writeEndObject));
    }

    private static Iterator<Json.Content> bytes(String field, @Nullable ByteString bytes, boolean base64) {
        if (bytes == null) {
            return step(json -> json.writeNullField(field));
        }
        boolean text = !base64 && RecordJson.isText(bytes);
        return string(text || base64 ? field : field + "_base64", bytes, text);
    }

    private static Iterator<Json.Content> string(String field, ByteString bytes, boolean text) {
        return Iterators.concat(
                start(field, "\""),
                chunks(bytes, text, chunk -> encode(chunk, text)),
                step(json -> json.writeRaw('"')));
    }

    private static Iterator<Json.Content> raw(String field, ByteString json) {
        return Iterators.concat(start(field, ""), chunks(json, true, ByteString::toStringUtf8));
    }

    private static Iterator<Json.Content> start(String field, String valueStart) {
        return step(json -> {
            json.writeFieldName(field);
            json.writeRawValue(valueStart);
        });
    }

    private static Iterator<Json.Content> chunks(ByteString bytes, boolean text, Function<ByteString, String> encoder) {
        return new AbstractIterator<>() {
            private int start;

            @Override
            protected Json.@Nullable Content computeNext() {
                int end = Math.min(bytes.size(), start + CHUNK_BYTES);
                while (text && end < bytes.size() && (bytes.byteAt(end) & 0xC0) == 0x80) {
                    end--; // back to the first byte of the character
                }
                ByteString chunk = bytes.substring(start, end);
                start = end;
                return chunk.isEmpty() ? endOfData() : json -> json.writeRaw(encoder.apply(chunk));
            }
        };
    }

    private static String encode(ByteString chunk, boolean text) {
        return text
                ? new String(JsonStringEncoder.getInstance().quoteAsString(chunk.toStringUtf8()))
                : Base64.getEncoder().encodeToString(chunk.toByteArray());
    }
}
