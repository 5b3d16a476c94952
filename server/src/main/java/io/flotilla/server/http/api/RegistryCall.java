package io.flotilla.server.http.api;

import static io.flotilla.server.http.HttpException.quote;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.flotilla.gateway.schema.ConfluentClient;
import io.flotilla.gateway.schema.SchemaApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import io.flotilla.server.http.RegistryException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** A request to the schema registry's REST API. The variables of its path are among its parameters. */
record RegistryCall(ApiCall api) {
    static final int LATEST = -1;

    /** Leaves room for the escapes in a schema of 1 MiB. */
    private static final int BODY_BYTES_MAX = 4 << 20;

    /** Jackson's buffer of chars, and two copies of the string. */
    private static final int PARSER_BYTES_PER_BYTE = 4;

    SchemaApi schemas() {
        return api.backend().schemas();
    }

    CallContext caller() {
        return api.lookup();
    }

    /** Empty for the registry's defaults. */
    String subject() {
        String subject = withoutContext(api.resource());
        if (subject.isEmpty() && !api.resource().isEmpty()) {
            throw contextsRefused(api.resource());
        }
        return subject;
    }

    /** ":*:" selects all contexts. */
    String subjectPrefix() {
        return withoutContext(text("subjectPrefix").replaceFirst("^:\\*:", ""));
    }

    /** Accepts ":.:", the explicit name of the default context. */
    static String withoutContext(String subject) {
        String name = subject.startsWith(":.:") ? subject.substring(3) : subject;
        if (name.startsWith(":.")) {
            throw contextsRefused(subject);
        }
        return name;
    }

    private static RegistryException contextsRefused(String subject) {
        return new RegistryException(
                RegistryException.INVALID_SUBJECT,
                "subject " + quote(subject) + " names a context, and contexts are not supported; use a plain name");
    }

    int version() {
        String text = text("version");
        Integer version = text.equalsIgnoreCase("latest") ? Integer.valueOf(LATEST) : Ints.tryParse(text);
        if (version == null || (version < 1 && version != LATEST)) {
            throw new RegistryException(
                    RegistryException.INVALID_VERSION,
                    "The specified version " + quote(text) + " is not a valid version id; use 1 to " + Integer.MAX_VALUE
                            + ", or latest");
        }
        return version;
    }

    String text(String name) {
        return api.parameters().getOrDefault(name, "");
    }

    boolean flag(String name) {
        String value = text(name);
        if (!value.isEmpty() && !value.equalsIgnoreCase("true") && !value.equalsIgnoreCase("false")) {
            throw HttpException.invalid(400, "query parameter " + name + " is " + quote(value) + "; use true or false");
        }
        return value.equalsIgnoreCase("true");
    }

    ConfluentClient client() {
        return new ConfluentClient(api.exchange().headers().get("Confluent-Client-Version", ""), flag("normalize"));
    }

    boolean serialized() {
        return text("format").equalsIgnoreCase("serialized");
    }

    /** Whether a listing has an entry that is, or is not, soft-deleted. */
    boolean lists(boolean deleted) {
        return flag("deletedOnly") ? deleted : !deleted || flag("deleted");
    }

    long offset() {
        return api.number("offset", 0, Integer.MAX_VALUE).orElse(0);
    }

    /** A negative limit means none. */
    long limit() {
        long limit = api.number("limit", Integer.MIN_VALUE, Integer.MAX_VALUE).orElse(-1);
        return limit < 0 ? Long.MAX_VALUE : limit;
    }

    /** Parses the body on a worker thread, and keeps its memory reserved until the request made of it has ended. */
    <T> void withBody(String example, Function<RegistryBody, CompletableFuture<T>> request, Consumer<T> next) {
        PublishRoutes.requireUncompressed(api);
        api.exchange()
                .readBody(
                        api.backend().budget(),
                        length -> PARSER_BYTES_PER_BYTE * Math.min(length, BODY_BYTES_MAX),
                        body -> api.thenCharged(
                                CompletableFuture.completedFuture(body)
                                        .thenComposeAsync(
                                                read -> request.apply(parse(read.take(), example)), api.workers())
                                        .whenComplete((response, failure) -> body.release()),
                                next));
    }

    private static RegistryBody parse(ByteString body, String example) {
        if (body.size() > BODY_BYTES_MAX) {
            throw HttpException.invalid(
                    413,
                    "the request body has " + body.size() + " bytes, and the limit is " + BODY_BYTES_MAX
                            + "; split the schema, and use references");
        }
        return RegistryBody.parse(body, example);
    }

    void respond(Json.Content fields) {
        send(Json.object(fields));
    }

    /** Responds with an array of strings or numbers. */
    void respond(List<?> values) {
        respondWithPage(values.stream().map(value -> json -> json.writeObject(value)));
    }

    /** Responds with the array of the elements that offset and limit select. */
    void respondWithPage(Stream<Json.Content> elements) {
        List<Json.Content> page = elements.skip(offset()).limit(limit()).toList();
        send(Json.values(json -> {
            json.writeStartArray();
            for (Json.Content element : page) {
                element.writeTo(json);
            }
            json.writeEndArray();
            json.writeRaw('\n');
        }));
    }

    void send(ByteString content) {
        api.exchange().respond(200, RegistryException.contentType(api.exchange()), Map.of(), content);
    }
}
