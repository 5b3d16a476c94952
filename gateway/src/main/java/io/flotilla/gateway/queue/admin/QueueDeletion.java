package io.flotilla.gateway.queue.admin;

import com.google.common.collect.Maps;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.share.ShareWorkers;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.DeleteQueueResponse;
import io.flotilla.proto.v1.DeleteShareGroupRequest;
import io.flotilla.proto.v1.DeleteShareGroupResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.QueueWorker;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Deletes what is left of a queue. Its topic goes first, so that no finished job is delivered again. The dead-letter
 * topic goes last, because it shows a repeated request that the groups belonged to a queue. Clearing the group's
 * configs unbinds it from its source, which stays.
 */
record QueueDeletion(QueueCall call) {
    CompletableFuture<DeleteQueueResponse> start() {
        for (String part : List.of(call.name(), call.deadLetters())) {
            call.require(AclOperation.DELETE, Resource.topic(part), Resource.group(part));
        }
        return call.confirmedImage()
                .thenCompose(this::delete)
                .thenApply(deleted ->
                        DeleteQueueResponse.newBuilder().setDeleted(deleted).build());
    }

    private CompletableFuture<Boolean> delete(MetadataImage image) {
        Optional<TopicImage> jobs = image.topics().named(call.name());
        Optional<TopicImage> letters = call.deadLetterTopic();
        if (jobs.isPresent() && !Queues.isQueue(jobs.get())) {
            throw QueueCall.error(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "topic '" + call.name() + "' is not a queue; use flotilla topics --delete");
        } else if (jobs.isEmpty() && letters.isEmpty() && call.source().isEmpty()) {
            return CompletableFuture.completedFuture(false);
        } else if (letters.isPresent()) {
            checkDeadLettersAreOwn(image);
        }
        checkNoBoundQueues(image);
        List<String> groups = letters.isPresent() ? List.of(call.name(), call.deadLetters()) : List.of(call.name());
        // The controller keeps a queue bound for as long as its topic exists.
        List<ConfigAlteration> trial = groups.stream()
                .map(group -> call.replaceGroupConfigs(
                        group, Maps.filterKeys(call.groupConfigs(group), QueueConfigs.SOURCE::equals)))
                .toList();
        return CompletableFutures.allAsList(
                        groups.stream().map(this::checkGroup).toList())
                .thenCompose(unused -> jobs.map(this::checkWorkers).orElseGet(QueueCall::done))
                .thenCompose(unused -> call.alterConfigs(trial, true))
                .thenCompose(allowed -> deleteTopic(jobs))
                .thenCompose(first -> QueueCall.partlyApplied(CompletableFutures.allAsList(
                                groups.stream().map(this::deleteGroup).toList())
                        .thenCompose(deleted -> clearConfigs(groups))
                        .thenCompose(altered -> deleteTopic(letters))))
                .thenApply(deleted -> true);
    }

    /** Includes the configs that were set during the deletion. */
    private CompletableFuture<Void> clearConfigs(List<String> groups) {
        return call.latestImage()
                .thenCompose(image -> call.alterConfigs(
                        groups.stream()
                                .map(group -> call.replaceGroupConfigs(group, Map.of()))
                                .toList(),
                        false));
    }

    private void checkNoBoundQueues(MetadataImage image) {
        for (String group : image.groupConfigs().keySet()) {
            String source = Queues.source(image, group);
            if (List.of(call.name(), call.deadLetters()).contains(source)
                    && image.topics().named(source).isPresent()) {
                throw QueueCall.error(
                        ErrorCode.POLICY_VIOLATION,
                        describe(group) + " is bound to topic '" + source
                                + "', and would lose its jobs; delete that queue first");
            }
        }
    }

    private String describe(String group) {
        return call.allows(AclOperation.DESCRIBE, Resource.group(group)) ? "group '" + group + "'" : "another group";
    }

    private void checkDeadLettersAreOwn(MetadataImage image) {
        image.groupConfigs().forEach((group, configs) -> {
            if (!group.equals(call.name()) && call.deadLetters().equals(configs.get(QueueConfigs.DEAD_LETTER_TOPIC))) {
                throw QueueCall.error(
                        ErrorCode.POLICY_VIOLATION,
                        describe(group) + " also sends dead letters to '" + call.deadLetters() + "'; change its "
                                + QueueConfigs.DEAD_LETTER_TOPIC + " first");
            }
        });
    }

    /** Such a worker would create the group again, and get every record of the source, without the filter. */
    CompletableFuture<Void> checkWorkers(TopicImage jobs) {
        if (call.source().isEmpty()) {
            return QueueCall.done();
        }
        return new QueueDetails(call)
                .allWorkers(jobs)
                .thenAccept(workers -> workers.stream()
                        .filter(QueueWorker::getNamesSource)
                        .findFirst()
                        .ifPresent(worker -> {
                            long listedMs = TimeUnit.NANOSECONDS.toMillis(ShareWorkers.EXPIRY_NANOS)
                                    - worker.getLastRequestAgeMs();
                            throw QueueCall.error(
                                    ErrorCode.NON_EMPTY_GROUP,
                                    "a worker on " + worker.getHost() + " names the source of queue '" + call.name()
                                            + "', and would then get all of its records; stop it, and retry after "
                                            + Math.ceilDiv(listedMs, 1_000) + " s");
                        }));
    }

    private CompletableFuture<StoredShareGroup> checkGroup(String group) {
        return call.stored(group).thenApply(stored -> {
            if (stored.getMembersCount() > 0) {
                throw QueueCall.error(
                        ErrorCode.NON_EMPTY_GROUP,
                        "share group '" + group + "' has " + stored.getMembersCount() + " members; stop them first");
            } else if (call.readsOtherTopics(group, stored, call.source())) {
                throw QueueCall.error(
                        ErrorCode.POLICY_VIOLATION,
                        "share group '" + group
                                + "' also reads other topics; run flotilla share-groups --delete-offsets first");
            }
            return stored;
        });
    }

    private CompletableFuture<DeleteShareGroupResponse> deleteGroup(String group) {
        var request = DeleteShareGroupRequest.newBuilder().setGroup(group).build();
        return QueueCall.recover(
                call.retry(
                        "the coordinator of group '" + group + "'",
                        () -> call.shares().deleteWithQueue(request, call.caller())),
                ErrorCode.GROUP_ID_NOT_FOUND,
                DeleteShareGroupResponse.getDefaultInstance());
    }

    /** By id, so that a topic that has taken the name since the checks stays. */
    private CompletableFuture<Void> deleteTopic(Optional<TopicImage> topic) {
        if (topic.isEmpty()) {
            return QueueCall.done();
        }
        DeleteTopicsRequest.Builder request = DeleteTopicsRequest.newBuilder();
        request.addTopicsBuilder()
                .setName(topic.get().name())
                .setId(Ids.bytes(topic.get().id()));
        return call.admin()
                .deleteTopics(request.build(), call.caller())
                .thenAccept(
                        response -> QueueCall.throwIfSet(response.getResults(0).getError()));
    }
}
