package io.flotilla.server.http;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import java.util.Map;
import java.util.regex.Pattern;

/** A failed request to the schema registry's REST API, with the {@code error_code} that Confluent documents. */
public final class RegistryException extends RuntimeException {
    public static final int SUBJECT_NOT_FOUND = 40401;
    public static final int SCHEMA_NOT_FOUND = 40403;
    public static final int NO_SUBJECT_COMPATIBILITY = 40408;
    public static final int NO_SUBJECT_MODE = 40409;
    public static final int INVALID_SCHEMA = 42201;
    public static final int INVALID_VERSION = 42202;
    public static final int INVALID_COMPATIBILITY = 42203;
    public static final int INVALID_MODE = 42204;
    public static final int NOT_PERMITTED = 42205;
    public static final int INVALID_SUBJECT = 42208;

    private static final long serialVersionUID = 1L;
    private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
    private static final Pattern PATHS = Pattern.compile(
            "(?i:https?://[^/?]*)?/(subjects|schemas|compatibility|config|mode|contexts|associations|v1/metadata)"
                    + "([/?]|$)");
    private static final Pattern VERSION_PATH = Pattern.compile("/subjects/[^/?]+/versions/");

    final int code;
    final int status;
    private final transient Map<String, String> headers;

    /** @param code an HTTP status, with or without two more digits */
    public RegistryException(int code, String message) {
        this(code, code < 1_000 ? code : code / 100, message, Map.of());
    }

    private RegistryException(int code, int status, String message, Map<String, String> headers) {
        super(message, null, false, false);
        this.code = code;
        this.status = status;
        this.headers = headers;
    }

    /** Whether a request's target belongs to the registry, even if no route serves it. */
    static boolean appliesTo(String uri) {
        return PATHS.matcher(uri).lookingAt();
    }

    /** The content type of the registry's responses: its own, unless the client accepts only plain JSON. */
    public static String contentType(Exchange exchange) {
        String accepted = String.join(",", exchange.headers().getAll("Accept"));
        return accepted.contains(Json.CONTENT_TYPE) && !accepted.contains(CONTENT_TYPE)
                ? Json.CONTENT_TYPE
                : CONTENT_TYPE;
    }

    static RegistryException of(Throwable thrown, String uri) {
        if (StatusErrors.unwrap(thrown) instanceof RegistryException known) {
            return known;
        }
        HttpException failure = HttpException.of(thrown);
        String message = failure.error().message();
        boolean oneVersion = VERSION_PATH.matcher(uri).find();
        return switch (failure.error().code()) {
            case SUBJECT_NOT_FOUND -> new RegistryException(SUBJECT_NOT_FOUND, message);
            case SCHEMA_VERSION_NOT_FOUND -> new RegistryException(40402, message);
            case SCHEMA_NOT_FOUND -> new RegistryException(SCHEMA_NOT_FOUND, message);
            case SCHEMA_SOFT_DELETED -> new RegistryException(oneVersion ? 40406 : 40404, message);
            case SCHEMA_NOT_SOFT_DELETED -> new RegistryException(oneVersion ? 40407 : 40405, message);
            case INCOMPATIBLE_SCHEMA -> new RegistryException(409, message);
            case INVALID_SCHEMA -> new RegistryException(INVALID_SCHEMA, message);
            case SCHEMA_REFERENCED -> new RegistryException(42206, message);
            default -> ofStatus(failure);
        };
    }

    /** Every client retries 500 and 503, and most of them 429. They take 409 for an incompatible schema. */
    private static RegistryException ofStatus(HttpException failure) {
        ErrorCode cause = failure.error().code();
        String message = failure.error().message();
        int status = failure.status();
        if (status == 503 || cause == ErrorCode.OVERLOADED) {
            int code = cause == ErrorCode.REQUEST_TIMED_OUT ? 50002 : 50003;
            return new RegistryException(code, 503, message, failure.headers());
        } else if (status == 409 || (status == 429 && !Errors.isRetriable(cause))) {
            return new RegistryException(NOT_PERMITTED, message);
        }
        return new RegistryException(status == 500 ? 50001 : status, status, message, failure.headers());
    }

    void sendTo(Exchange exchange) {
        exchange.respond(status, contentType(exchange), headers, body(code, String.valueOf(getMessage())));
    }

    static ByteString body(int code, String message) {
        return Json.object(json -> {
            json.writeNumberField("error_code", code);
            json.writeStringField("message", ErrorText.abbreviate(message));
        });
    }
}
