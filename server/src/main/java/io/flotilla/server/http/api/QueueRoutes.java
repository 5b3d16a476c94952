package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.flotilla.gateway.consume.EncodedRecord;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import io.flotilla.server.http.RequestBody;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Receives and acknowledges the records of share groups. */
final class QueueRoutes {
    static final List<String> PARAMETERS = List.of("encoding", "decode");

    private static final String RECEIVE_EXAMPLE = "{\"topics\":[\"jobs\"],\"wait_ms\":20000}";
    private static final String JOBS_EXAMPLE = "{\"queues\":[\"high\",\"low\"],\"wait_ms\":20000}";
    private static final String ACK_EXAMPLE = "{\"receipt\":\"...\",\"type\":\"ACCEPT\"}";
    private static final String ACKS_EXAMPLE = "{\"acknowledgements\":[" + ACK_EXAMPLE + "]}";
    private static final List<String> RECEIVE_FIELDS = List.of("topics", "max_records", "wait_ms", "lock_ms");
    private static final List<String> JOBS_FIELDS = List.of("queues", "max_records", "wait_ms", "lock_ms");
    private static final List<String> ACK_FIELDS = List.of("receipt", "type", "delay_ms", "reason");
    private static final List<String> TYPES = List.of("ACCEPT", "RELEASE", "REJECT", "RENEW", "POSTPONE");

    /** Bounds the parser's memory; QueueApi checks the limit of each array. */
    private static final int ELEMENTS_MAX = 10_000;

    /** The approximate heap of one acknowledgement in flight, with its result. */
    private static final int ACK_BYTES = 256;

    private QueueRoutes() {}

    static void receive(ApiCall call, LongRequests longRequests) {
        boolean base64 = call.base64();
        boolean decode = call.decode();
        PublishRoutes.requireUncompressed(call);
        call.exchange()
                .readBody(
                        call.backend().budget(),
                        body -> call.then(
                                CompletableFuture.completedFuture(body)
                                        .thenApplyAsync(
                                                read -> parseReceive(
                                                        read, call.resource().isEmpty()),
                                                call.workers())
                                        .whenComplete((request, failure) -> body.release()),
                                request -> {
                                    if (request.getWaitMs() > 0) {
                                        longRequests.add(call.exchange());
                                    }
                                    CompletableFuture<ReceiveResponse> pending = call.backend()
                                            .queues()
                                            .receive(
                                                    request.setGroup(call.resource())
                                                            .setDecode(decode)
                                                            .build(),
                                                    call.caller());
                                    call.exchange().onFinished(() -> pending.cancel(false));
                                    call.then(pending, response -> respond(call, response, base64));
                                }));
    }

    /** @param ofQueues whether the path lacks a group */
    private static ReceiveRequest.Builder parseReceive(RequestBody body, boolean ofQueues) {
        ReceiveRequest.Builder request = ReceiveRequest.newBuilder().setMaxMessageBytes(Integer.MAX_VALUE);
        String example = ofQueues ? JOBS_EXAMPLE : RECEIVE_EXAMPLE;
        var unused = BodyParser.parse(
                body.take(),
                example,
                parser -> parser.object(ofQueues ? JOBS_FIELDS : RECEIVE_FIELDS, example, name -> {
                    switch (name) {
                        case "queues" -> parser.array(name, ELEMENTS_MAX, element -> request.addQueues(parser.text()));
                        case "topics" -> parser.array(name, ELEMENTS_MAX, element -> request.addTopics(parser.text()));
                        case "max_records" -> request.setMaxRecords((int) parser.integer(Integer.MAX_VALUE));
                        case "wait_ms" -> request.setWaitMs((int) parser.integer(Integer.MAX_VALUE));
                        default -> request.setLockMs((int) parser.integer(Integer.MAX_VALUE));
                    }
                }));
        if (ofQueues && request.getQueuesCount() == 0) {
            throw HttpException.invalid(400, "queues is missing; send JSON such as " + example);
        }
        return request;
    }

    /** A large record is the only one of its response. */
    private static void respond(ApiCall call, ReceiveResponse response, boolean base64) {
        List<ReceivedRecord> records = response.getRecordsList();
        String warnings = warningsField(response.getWarningsList());
        if (records.size() == 1 && LargeRecordJson.isLarge(records.get(0).getRecord())) {
            ReceivedRecord only = records.get(0);
            Exchange exchange = call.exchange();
            exchange.startStream(Json.CONTENT_TYPE, () -> {}, responseIsComplete -> {});
            exchange.send(RecordJson.START);
            new LargeRecordJson(EncodedRecord.of(only.getRecord()), deliveryFields(only), base64).sendTo(exchange);
            exchange.send(ByteString.copyFromUtf8("]" + warnings + "}\n"));
            exchange.endStream();
            return;
        }
        call.respond(json -> {
            json.writeArrayFieldStart("records");
            for (ReceivedRecord record : records) {
                RecordJson.write(json, record.getRecord(), deliveryFields(record), base64);
            }
            json.writeEndArray();
            json.writeRaw(warnings);
        });
    }

    /** As text, since the response with a large record has no generator. */
    private static String warningsField(List<String> warnings) {
        return warnings.isEmpty()
                ? ""
                : warnings.stream()
                        .map(warning ->
                                new String(JsonStringEncoder.getInstance().quoteAsString(warning)))
                        .collect(Collectors.joining("\",\"", ",\"warnings\":[\"", "\"]"));
    }

    private static Json.Content deliveryFields(ReceivedRecord record) {
        String receipt = record.getReceipt();
        int deliveryCount = record.getDeliveryCount();
        String topic = record.getRecord().getTopic();
        return json -> { // must not keep the record alive
            json.writeStringField("receipt", receipt);
            json.writeNumberField("delivery_count", deliveryCount);
            json.writeStringField("topic", topic);
        };
    }

    static void acknowledge(ApiCall call) {
        PublishRoutes.requireUncompressed(call);
        call.exchange()
                .readBody(
                        call.backend().budget(),
                        length -> Math.min(length / PublishRoutes.RECORD_BYTES_MIN, ELEMENTS_MAX) * ACK_BYTES,
                        body -> call.then(
                                CompletableFuture.completedFuture(body)
                                        .thenComposeAsync(read -> send(call, read), call.workers())
                                        .whenComplete((response, failure) -> body.keepForResponse(
                                                failure == null ? (long) response.getResultsCount() * ACK_BYTES : 0)),
                                response -> respond(call, response)));
    }

    private static CompletableFuture<AcknowledgeResponse> send(ApiCall call, RequestBody body) {
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setGroup(call.resource());
        var unused = BodyParser.parse(
                body.take(),
                ACKS_EXAMPLE,
                parser -> parser.object(
                        List.of("acknowledgements"),
                        ACKS_EXAMPLE,
                        name -> parser.array(
                                name,
                                ELEMENTS_MAX,
                                element -> request.addAcknowledgements(parseAcknowledgement(parser)))));
        return call.backend().queues().acknowledge(request.build(), call.caller());
    }

    private static Acknowledgement parseAcknowledgement(BodyParser parser) throws IOException {
        Acknowledgement.Builder ack = Acknowledgement.newBuilder();
        parser.object(ACK_FIELDS, ACK_EXAMPLE, name -> {
            switch (name) {
                case "receipt" -> ack.setReceipt(parser.text());
                case "type" -> ack.setType(parseType(parser));
                case "delay_ms" -> ack.setDelayMs((int) parser.integer(Integer.MAX_VALUE));
                default -> ack.setReason(parser.text());
            }
        });
        return ack.build();
    }

    private static AcknowledgeType parseType(BodyParser parser) throws IOException {
        String type = Ascii.toUpperCase(parser.text());
        if (!TYPES.contains(type)) {
            throw parser.invalid(
                    "unknown type " + HttpException.quote(parser.text()) + "; use " + String.join(", ", TYPES));
        }
        return AcknowledgeType.valueOf("ACKNOWLEDGE_TYPE_" + type);
    }

    /** As for a publish, the status is 200 only if every entry succeeded. An error that a retry can fix comes first. */
    private static void respond(ApiCall call, AcknowledgeResponse response) {
        Json.Content results = json -> ProtoJson.writeArray(json, "results", response.getResultsList());
        response.getResultsList().stream()
                .filter(AcknowledgeResult::hasError)
                .map(result -> Errors.ofMessage(result.getError()))
                .min(Comparator.comparing(error -> !error.code().mayPass()))
                .ifPresentOrElse(
                        error -> call.respond(error, json -> {
                            Json.writeError(json, "error", error);
                            results.writeTo(json);
                        }),
                        () -> call.respond(results));
    }
}
