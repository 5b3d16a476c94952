package io.flotilla.server.http.api;

import io.flotilla.gateway.queue.admin.QueueAdminApi;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.proto.v1.AlterQueueRequest;
import io.flotilla.proto.v1.CancelJobRequest;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.DeleteQueueRequest;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.RedriveDeadLetterRequest;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.server.http.HttpException;
import java.util.List;

/** The routes under /v1/queues, which call the RPCs of queues.proto. */
final class QueueAdminRoutes {
    private QueueAdminRoutes() {}

    static void create(ApiCall call) {
        CreateQueueRequest.Builder body = CreateQueueRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of(
                        "name",
                        "partitions",
                        "replication_factor",
                        "configs",
                        "adopt",
                        "source",
                        "filter",
                        "from_beginning"),
                () -> call.respondWith(() -> api(call).create(body.build(), call.caller())));
    }

    static void list(ApiCall call) {
        call.respondWith(() -> api(call).list(call.lookup()));
    }

    static void describe(ApiCall call) {
        String details = call.parameters().getOrDefault("details", "false");
        if (!List.of("true", "false").contains(details)) {
            throw HttpException.invalid(400, "query parameter details is '" + details + "'; use true or false");
        }
        var request = DescribeQueueRequest.newBuilder()
                .setDetails(details.equals("true"))
                .setName(call.resource());
        call.respondWith(() -> api(call).describe(request.build(), call.lookup()));
    }

    static void alter(ApiCall call) {
        AlterQueueRequest.Builder body = AlterQueueRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of("changes", "partitions"),
                () -> call.respondWith(
                        () -> api(call).alter(body.setName(call.resource()).build(), call.caller())));
    }

    static void setPaused(ApiCall call, boolean paused) {
        var request = AlterQueueRequest.newBuilder().setName(call.resource());
        var change = request.addChangesBuilder().setKey(GroupConfigKey.SHARE_PAUSED.key());
        if (paused) {
            change.setValue("true");
        }
        call.respondWith(() -> api(call).alter(request.build(), call.caller()));
    }

    static void purge(ApiCall call) {
        PurgeQueueRequest.Builder body = PurgeQueueRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of("dead_letters", "dry_run", "end_offsets", "topic_id", "source_end_offsets", "source_topic_id"),
                () -> call.respondWith(
                        () -> api(call).purge(body.setName(call.resource()).build(), call.caller())));
    }

    static void redrive(ApiCall call) {
        RedriveQueueRequest.Builder body = RedriveQueueRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of("end_offsets", "topic_id"),
                () -> call.respondWith(
                        () -> api(call).redrive(body.setName(call.resource()).build(), call.caller())));
    }

    static void redriveOne(ApiCall call) {
        RedriveDeadLetterRequest.Builder body = RedriveDeadLetterRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of("partition", "offset", "topic_id"),
                () -> call.respondWith(
                        () -> api(call).redriveOne(body.setName(call.resource()).build(), call.caller())));
    }

    static void cancel(ApiCall call) {
        CancelJobRequest.Builder body = CancelJobRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of("partition", "offset", "dead_letter", "topic", "topic_id"),
                () -> call.respondWith(
                        () -> api(call).cancel(body.setName(call.resource()).build(), call.caller())));
    }

    static void delete(ApiCall call) {
        var request = DeleteQueueRequest.newBuilder().setName(call.resource());
        call.respondWith(() -> api(call).delete(request.build(), call.caller()));
    }

    private static QueueAdminApi api(ApiCall call) {
        return call.backend().queueAdmin();
    }
}
