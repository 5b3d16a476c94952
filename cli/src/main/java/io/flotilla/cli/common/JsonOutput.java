package io.flotilla.cli.common;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON. A mapper loads 500 classes, so it lives here, where only a command that prints JSON initializes it.
 * Thread-safe.
 */
public final class JsonOutput {
    private static final ObjectMapper JSON = new ObjectMapper();

    private JsonOutput() {}

    /** On one line, with maps in their own order. */
    public static String line(@Nullable Object value) throws JsonProcessingException {
        return JSON.writeValueAsString(value);
    }

    /** Indented, with maps sorted by key. */
    public static String document(Object value) throws JsonProcessingException {
        return JSON.writer(SerializationFeature.INDENT_OUTPUT, SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                .writeValueAsString(value);
    }
}
