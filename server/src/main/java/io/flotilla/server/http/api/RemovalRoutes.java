package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.Queues;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.retention.ConfigLayers;
import io.flotilla.server.retention.CostOfChange;
import io.flotilla.server.retention.DeletionPreview;
import io.flotilla.server.retention.TrashContents;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Says which records a change would remove, and which removed records the trash has. No route changes anything. */
final class RemovalRoutes {
    private RemovalRoutes() {}

    static void topicCost(ApiCall call) {
        cost(call, (admin, changes) -> new CostOfChange(admin, ConfigResource.topic(call.resource()), changes));
    }

    static void queueCost(ApiCall call) {
        cost(call, (admin, changes) -> CostOfChange.ofQueue(admin, call.resource(), changes));
    }

    private static void cost(ApiCall call, BiFunction<Admin, List<ConfigChange>, CostOfChange> costOf) {
        ConfigAlteration.Builder body = ConfigAlteration.newBuilder();
        AdminRoutes.readBody(call, body, List.of("changes"), () -> {
            List<ConfigChange> changes = body.getChangesList().stream()
                    .map(change -> change.hasValue()
                            ? ConfigChange.set(change.getKey(), change.getValue())
                            : ConfigChange.delete(change.getKey()))
                    .toList();
            call.withAdmin(
                    admin -> costOf.apply(admin, changes)
                            .estimate(
                                    CostOfChange.BRIEF,
                                    () -> ConfigLayers.ofBrokers(
                                            call.backend().image().get())),
                    cost -> call.respond(json -> {
                        writeStrings(json, "losses", cost.losses());
                        writeStrings(json, "gaps", cost.gaps());
                    }));
        });
    }

    static void deletion(ApiCall call) {
        Backend backend = call.backend();
        boolean seesDisks = call.allows(AclOperation.DESCRIBE, Resource.CLUSTER);
        call.then(
                backend.topics().resolve(call.resource(), 0, AclOperation.DESCRIBE_CONFIGS, call.lookup()),
                topic -> call.withAdmin(
                        admin -> DeletionPreview.of(
                                backend.image().get(),
                                topic,
                                seesDisks ? Optional.of(admin.trash()) : Optional.empty()),
                        preview -> call.respond(json -> {
                            json.writeNumberField("trash_retention_ms", preview.retentionMs());
                            json.writeStringField("room", preview.room().name());
                            json.writeBooleanField("tiered", preview.tiered());
                        })));
    }

    static void trash(ApiCall call) {
        Optional<String> topic = Optional.ofNullable(call.parameters().get("topic"));
        topic.flatMap(TopicName::validate).ifPresent(defect -> {
            throw HttpException.invalid(400, "query parameter topic: " + defect);
        });
        call.withAdmin(
                admin -> admin.trash().list(topic.orElse("")),
                listing -> call.respond(json -> writeTrash(json, listing)));
    }

    private static void writeTrash(JsonGenerator json, TrashAdmin.Listing listing) throws IOException {
        json.writeArrayFieldStart("removals");
        for (TrashContents.Removal removal : TrashContents.removals(listing)) {
            writeRemoval(json, removal);
        }
        json.writeEndArray();
        List<String> gaps = listing.failures().entrySet().stream()
                .map(failure -> "broker " + failure.getKey() + " may have more: " + failure.getValue())
                .toList();
        writeStrings(json, "gaps", gaps);
    }

    private static void writeRemoval(JsonGenerator json, TrashContents.Removal removal) throws IOException {
        TrashEntry first = removal.first();
        json.writeStartObject();
        json.writeStringField("topic", removal.topic());
        json.writeStringField("topic_id", removal.topicId());
        json.writeBooleanField(
                "queue",
                Queues.retainingGroups(first.getTopic().getConfigsMap()).contains(removal.topic()));
        json.writeStringField("cause", removal.cause());
        json.writeNumberField("removed_ms", first.getRemovedMs());
        json.writeNumberField("expires_ms", first.getExpiresMs());
        json.writeNumberField("offsets", removal.offsets());
        json.writeNumberField("evicted_offsets", removal.evictedOffsets());
        json.writeEndObject();
    }

    private static void writeStrings(JsonGenerator json, String field, List<String> values) throws IOException {
        json.writeFieldName(field);
        json.writeArray(values.toArray(String[]::new), 0, values.size());
    }
}
