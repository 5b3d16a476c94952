package io.flotilla.server.http.api;

import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupResponse;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ListedGroup;
import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.server.http.HttpException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Lists, describes and deletes consumer groups and share groups, and redrives dead letters. */
final class GroupRoutes {
    private GroupRoutes() {}

    static void list(ApiCall call) {
        DescribeRoutes.afterMetadata(
                call,
                () -> call.then(listGroups(call), list -> {
                    List<ListedGroup> groups = list.getGroupsList().stream()
                            .sorted(Comparator.comparing(ListedGroup::getGroup))
                            .toList();
                    call.respondPartial(list.getErrorsList(), json -> ProtoJson.writeArray(json, "groups", groups));
                }));
    }

    static CompletionStage<ListGroupsResponse> listGroups(ApiCall call) {
        return call.backend().groups().listGroups(ListGroupsRequest.getDefaultInstance(), call.lookup());
    }

    static void describe(ApiCall call) {
        var request = DescribeGroupsRequest.newBuilder()
                .addGroups(call.resource())
                .setWithLag(true)
                .build();
        DescribeRoutes.afterMetadata(
                call,
                () -> call.then(call.backend().groups().describeGroups(request, call.lookup()), response -> {
                    GroupDescription group = response.getGroups(0);
                    HttpException.throwIfSet(group.getError());
                    call.respond(json -> ProtoJson.writeFields(json, group));
                }));
    }

    static void delete(ApiCall call) {
        var request =
                DeleteGroupsRequest.newBuilder().addGroups(call.resource()).build();
        DescribeRoutes.afterMetadata(
                call,
                () -> call.then(call.backend().groups().deleteGroups(request, call.lookup()), response -> {
                    HttpException.throwIfSet(response.getResults(0).getError());
                    call.respond(json -> json.writeStringField("name", call.resource()));
                }));
    }

    static void listShareGroups(ApiCall call) {
        DescribeRoutes.afterMetadata(
                call,
                () -> call.then(
                        call.backend().shares().list(call.lookup()),
                        list -> call.respondPartial(
                                list.getErrorsList(),
                                json -> ProtoJson.writeArray(json, "groups", list.getGroupsList()))));
    }

    static void describeShareGroup(ApiCall call) {
        DescribeRoutes.afterMetadata(
                call,
                () -> call.then(
                        shareGroup(call, call.resource()),
                        group -> call.then(
                                deadLetterTopic(call),
                                topic -> call.respond(json -> {
                                    ProtoJson.writeFields(json, group);
                                    if (topic.isPresent()) {
                                        json.writeStringField("dead_letter_topic", topic.get());
                                    }
                                }))));
    }

    static CompletableFuture<DescribeShareGroupResponse> shareGroup(ApiCall call, String group) {
        var request = DescribeShareGroupRequest.newBuilder().setGroup(group).build();
        return call.backend().shares().describe(request, call.lookup());
    }

    /** Absent if the caller may not read the group's configs. */
    private static CompletionStage<Optional<String>> deadLetterTopic(ApiCall call) {
        if (!call.allows(AclOperation.DESCRIBE_CONFIGS, Resource.group(call.resource()))) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        DescribeConfigsRequest.Builder request = DescribeConfigsRequest.newBuilder();
        request.addResourcesBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(call.resource());
        return call.backend()
                .admin()
                .describeConfigs(request.build(), call.lookup())
                .thenApply(response -> response.getResults(0).getEntriesList().stream()
                        .filter(entry -> entry.getKey().equals(GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key()))
                        .map(ConfigEntry::getValue)
                        .findFirst());
    }

    static void redrive(ApiCall call) {
        RedriveRequest.Builder body = RedriveRequest.newBuilder();
        AdminRoutes.readBody(
                call,
                body,
                List.of("topic", "partition", "offset", "max_records", "dry_run"),
                () -> call.respondWith(() -> call.backend()
                        .shares()
                        .redrive(body.setGroup(call.resource()).build(), call.lookup())));
    }
}
