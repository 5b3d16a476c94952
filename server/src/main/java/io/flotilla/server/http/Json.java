package io.flotilla.server.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.SerializedString;
import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Writes response bodies. */
public final class Json {
    public static final String CONTENT_TYPE = "application/json";

    private static final JsonFactory FACTORY = new JsonFactory();

    /** Writes JSON to a generator. */
    public interface Content {
        void writeTo(JsonGenerator json) throws IOException;
    }

    private Json() {}

    /** Renders a sequence of top-level values, separated by commas. */
    public static ByteString values(Content values) {
        ByteString.Output bytes = ByteString.newOutput();
        try (JsonGenerator json = FACTORY.createGenerator(bytes)) {
            json.setRootValueSeparator(new SerializedString(","));
            values.writeTo(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteString();
    }

    /** An object on one line, followed by a newline. */
    public static ByteString object(Content fields) {
        return values(json -> {
            json.writeStartObject();
            fields.writeTo(json);
            json.writeEndObject();
            json.writeRaw('\n');
        });
    }

    public static ByteString error(FlotillaError error) {
        return object(json -> writeError(json, "error", error));
    }

    public static void writeError(JsonGenerator json, String field, FlotillaError error) throws IOException {
        json.writeObjectFieldStart(field);
        json.writeStringField("reason", error.code().name());
        json.writeNumberField("code", error.code().number());
        json.writeStringField("message", ErrorText.abbreviate(error.message()));
        json.writeStringField("outcome", error.outcome().name());
        json.writeBooleanField("retriable", Errors.isRetriable(error.code()));
        json.writeEndObject();
    }
}
