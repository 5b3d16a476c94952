package io.flotilla.server.http.api;

import io.flotilla.gateway.publish.PublishSession;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import java.util.concurrent.CompletableFuture;

/** Publishes records and creates producer tokens. */
final class PublishRoutes {
    /** The heap that a parsed record or header takes beyond its bytes. */
    private static final int OBJECT_BYTES = 128;

    private PublishRoutes() {}

    static void publish(ApiCall call) {
        boolean base64 = call.base64();
        String coding = call.exchange().headers().get("Content-Encoding", "identity");
        if (!coding.equalsIgnoreCase("identity")) {
            throw HttpException.invalid(
                    415,
                    "Content-Encoding " + HttpException.quote(coding) + " is not supported; send uncompressed JSON");
        }
        call.exchange()
                .readBody(
                        call.backend().budget(),
                        body -> call.then(
                                CompletableFuture.completedFuture(body)
                                        .thenComposeAsync(
                                                read -> send(
                                                        call,
                                                        PublishParser.parse(call.resource(), read.take(), base64)),
                                                call.workers())
                                        .whenComplete((response, failure) -> body.release()),
                                response -> respond(call, response)));
    }

    private static CompletableFuture<PublishResponse> send(ApiCall call, PublishRequest request) {
        long objects = request.getRecordsList().stream()
                .mapToLong(record -> 1L + record.getHeadersCount())
                .sum();
        call.exchange()
                .security()
                .quotas()
                .record(call.caller(), QuotaKey.Type.PRODUCER_BYTE_RATE, request.getSerializedSize());
        PublishSession session = call.backend().publish().open(call.caller());
        call.memory().charge(objects * OBJECT_BYTES + session.overheadBytes(request));
        CompletableFuture<PublishResponse> response = session.publish(request);
        call.exchange().onFinished(session::cancel);
        return response;
    }

    private static void respond(ApiCall call, PublishResponse response) {
        Json.Content fields = json -> {
            if (response.hasError()) {
                Json.writeError(json, "error", Errors.ofMessage(response.getError()));
            }
            if (response.getResultsCount() > 0) {
                ProtoJson.writeArray(json, "results", response.getResultsList());
            }
            if (!response.getNextProducerToken().isEmpty()) {
                json.writeStringField("next_producer_token", response.getNextProducerToken());
            }
        };
        if (response.hasError()) {
            call.respond(Errors.ofMessage(response.getError()), fields);
        } else {
            call.respond(fields);
        }
    }

    static void createToken(ApiCall call) {
        var request = CreateProducerTokenRequest.newBuilder()
                .setTopic(call.resource())
                .build();
        call.then(
                call.backend().publish().createToken(request, call.lookup()),
                token -> call.respond(json -> ProtoJson.writeFields(json, token)));
    }
}
