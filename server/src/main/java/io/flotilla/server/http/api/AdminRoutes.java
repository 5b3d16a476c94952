package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.flotilla.model.image.MinIsrWarning;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Creates, changes and deletes topics, and resets offsets. */
final class AdminRoutes {
    /** Low because the parser builds a tree many times this size, outside the memory budget. Fits 10,000 offsets. */
    private static final int BODY_BYTES_MAX = 512 << 10;

    /** Validates the body first, because protobuf's JSON parser ignores duplicate keys and trailing data. */
    private static final JsonFactory STRICT = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private AdminRoutes() {}

    static void createTopic(ApiCall call) {
        NewTopic.Builder topic = NewTopic.newBuilder();
        readBody(call, topic, () -> {
            var request = CreateTopicsRequest.newBuilder().addTopics(topic).build();
            call.then(call.backend().admin().createTopics(request, call.lookup()), response -> {
                CreateTopicResult result = response.getResults(0);
                HttpException.throwIfSet(result.getError());
                Topic created = result.getTopic();
                int replicas = created.getPartitionsList().stream()
                        .mapToInt(Partition::getReplicasCount)
                        .max()
                        .orElse(0);
                Optional<String> warning = MinIsrWarning.of(replicas, created.getMinInsyncReplicas());
                call.respond(json -> {
                    ProtoJson.writeFields(json, created);
                    if (warning.isPresent()) {
                        json.writeArrayFieldStart("warnings");
                        json.writeString(warning.get());
                        json.writeEndArray();
                    }
                });
            });
        });
    }

    static void deleteTopic(ApiCall call) {
        DeleteTopicsRequest.Builder request = DeleteTopicsRequest.newBuilder();
        request.addTopicsBuilder().setName(call.resource());
        call.execute(() -> call.then(call.backend().admin().deleteTopics(request.build(), call.lookup()), response -> {
            HttpException.throwIfSet(response.getResults(0).getError());
            call.respond(json -> json.writeStringField("name", call.resource()));
        }));
    }

    static void alterConfigs(ApiCall call, ConfigResourceType type) {
        ConfigAlteration.Builder body = ConfigAlteration.newBuilder();
        readBody(call, body, List.of("changes"), () -> {
            body.getResourceBuilder().setType(type).setName(call.resource());
            var request = AlterConfigsRequest.newBuilder().addAlterations(body).build();
            call.then(call.backend().admin().alterConfigs(request, call.lookup()), response -> {
                HttpException.throwIfSet(response.getResults(0).getError());
                call.respond(json -> json.writeStringField("name", call.resource()));
            });
        });
    }

    static void addPartitions(ApiCall call) {
        NewPartitions.Builder body = NewPartitions.newBuilder();
        readBody(call, body, List.of("count"), () -> {
            var request = CreatePartitionsRequest.newBuilder()
                    .addTopics(body.setTopic(call.resource()))
                    .build();
            call.then(call.backend().admin().createPartitions(request, call.lookup()), response -> {
                HttpException.throwIfSet(response.getResults(0).getError());
                call.respond(json -> json.writeStringField("name", call.resource()));
            });
        });
    }

    /** The body has the shape that {@link OffsetsRoute} returns, so a client can preview a reset there. */
    static void resetOffsets(ApiCall call) {
        ReadRequest.Builder body = ReadRequest.newBuilder();
        readBody(call, body, () -> {
            if (body.getTopic().isEmpty()
                    || body.getOffsetsCount() == 0
                    || body.getAllFields().size() != 2) {
                throw HttpException.invalid(
                        400,
                        "the body must have only topic and offsets, as in {\"topic\":\"t\",\"offsets\":{\"0\":5}}");
            }
            ResetOffsetsRequest.Builder request =
                    ResetOffsetsRequest.newBuilder().setGroup(call.resource());
            body.getOffsetsMap()
                    .forEach((partition, offset) -> request.addOffsetsBuilder()
                            .setTopic(TopicRef.newBuilder().setName(body.getTopic()))
                            .setPartition(partition)
                            .setOffset(offset));
            call.then(call.backend().groups().resetOffsets(request.build(), call.lookup()), response -> {
                response.getResultsList().forEach(result -> HttpException.throwIfSet(result.getError()));
                call.respond(json -> OffsetsRoute.write(json, body.getTopic(), body.getOffsetsMap()));
            });
        });
    }

    /** As the other {@code readBody}, for a route that takes only some of the message's fields. */
    static void readBody(ApiCall call, Message.Builder message, List<String> fields, Runnable next) {
        readBody(call, message, () -> {
            for (var field : message.getAllFields().keySet()) {
                if (!fields.contains(field.getName())) {
                    throw invalidBody("unknown field " + field.getName() + "; use " + String.join(", ", fields));
                }
            }
            next.run();
        });
    }

    /** Parses the body into the message, then continues on a worker thread. */
    private static void readBody(ApiCall call, Message.Builder message, Runnable next) {
        call.exchange()
                .readBody(
                        call.backend().budget(),
                        body -> call.then(
                                CompletableFuture.completedFuture(body)
                                        .thenApplyAsync(read -> parse(read.take(), message), call.workers())
                                        .whenComplete((parsed, failure) -> body.release()),
                                parsed -> next.run()));
    }

    private static Message.Builder parse(ByteString body, Message.Builder message) {
        if (body.size() > BODY_BYTES_MAX) {
            throw HttpException.invalid(
                    413, "the body has " + body.size() + " bytes; this route takes at most " + BODY_BYTES_MAX);
        }
        try (JsonParser strict = STRICT.createParser(body.newInput())) {
            strict.nextToken();
            strict.skipChildren();
            if (strict.nextToken() != null) {
                throw invalidBody("it has more than one JSON value");
            }
            JsonFormat.parser().merge(body.toStringUtf8(), message);
            return message;
        } catch (IOException e) {
            throw invalidBody(HttpException.quote(String.valueOf(e.getMessage())));
        }
    }

    private static HttpException invalidBody(String reason) {
        return HttpException.invalid(400, "invalid body: " + reason + "; see /v1/openapi.yaml");
    }
}
