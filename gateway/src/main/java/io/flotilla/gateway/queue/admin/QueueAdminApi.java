package io.flotilla.gateway.queue.admin;

import com.google.protobuf.Message;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.proto.v1.AlterQueueRequest;
import io.flotilla.proto.v1.AlterQueueResponse;
import io.flotilla.proto.v1.CancelJobRequest;
import io.flotilla.proto.v1.CancelJobResponse;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.CreateQueueResponse;
import io.flotilla.proto.v1.DeleteQueueRequest;
import io.flotilla.proto.v1.DeleteQueueResponse;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.DescribeQueueResponse;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupResponse;
import io.flotilla.proto.v1.ListQueuesResponse;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.PurgeQueueResponse;
import io.flotilla.proto.v1.RedriveDeadLetterRequest;
import io.flotilla.proto.v1.RedriveDeadLetterResponse;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.proto.v1.RedriveQueueResponse;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Administers queues through any broker, with the caller's identity; queues.proto describes the requests. An invalid or
 * denied request may throw a FlotillaException, and futures fail with one. Thread-safe; never blocks.
 */
public final class QueueAdminApi {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(25);

    private final GatewayContext context;
    private final AdminApi admin;
    private final GroupApi groups;
    private final ShareAdminApi shares;
    private final QueueApi queues;
    private final PublishApi publish;
    private final MemoryPool redrives;

    public QueueAdminApi(
            GatewayContext context,
            AdminApi admin,
            GroupApi groups,
            ShareAdminApi shares,
            QueueApi queues,
            PublishApi publish) {
        this.context = context;
        this.admin = admin;
        this.groups = groups;
        this.shares = shares;
        this.queues = queues;
        this.publish = publish;
        this.redrives = new MemoryPool(context.budget().limitBytes() / 16, context.budget()::addPooled);
    }

    public CompletableFuture<CreateQueueResponse> create(CreateQueueRequest request, CallContext caller) {
        return audited(
                request,
                caller,
                new QueueCreation(call(request.getName(), caller), groups, QueueBinding.normalize(request)).start());
    }

    public CompletableFuture<DeleteQueueResponse> delete(DeleteQueueRequest request, CallContext caller) {
        return audited(request, caller, new QueueDeletion(call(request.getName(), caller)).start());
    }

    /** Without a controller, lists the queues that this broker knows. */
    public CompletableFuture<ListQueuesResponse> list(CallContext caller) {
        return context.topics().latestImage(withDeadline(caller)).handle((latest, failure) -> {
            MetadataImage image = context.image().get();
            if (failure != null && image.revision() <= 0) {
                throw StatusErrors.ofFailure(failure).exception();
            }
            ListQueuesResponse.Builder response = ListQueuesResponse.newBuilder();
            for (TopicImage topic : image.topics().byName().values()) {
                if (Queues.isQueue(topic) && shares.authorizer().mayDescribeTopic(caller, topic.name())) {
                    response.addQueuesBuilder()
                            .setName(topic.name())
                            .setPartitions(topic.partitions().size())
                            .setSource(visibleSource(image, topic.name(), caller))
                            .setPaused(image.shareGroupConfig(topic.name()).paused());
                }
            }
            return response.build();
        });
    }

    private String visibleSource(MetadataImage image, String queue, CallContext caller) {
        String source = Queues.source(image, queue);
        return !source.isEmpty() && shares.authorizer().mayDescribeTopic(caller, source) ? source : "";
    }

    public CompletableFuture<DescribeQueueResponse> describe(DescribeQueueRequest request, CallContext caller) {
        QueueCall call = call(request.getName(), caller);
        call.require(AclOperation.DESCRIBE, Resource.topic(call.name()), Resource.group(call.name()));
        return call.topic()
                .thenCompose(topic -> CompletableFutures.allAsList(
                                List.of(group(call, topic.name()), group(call, call.deadLetters())))
                        .thenCompose(both -> {
                            DescribeShareGroupResponse letters = both.get(1);
                            DescribeQueueResponse queue = description(call, topic, both.get(0), letters);
                            return request.getDetails()
                                    ? withDetails(call, topic, letters, queue)
                                    : CompletableFuture.completedFuture(queue);
                        }));
    }

    private static CompletableFuture<DescribeQueueResponse> withDetails(
            QueueCall call, TopicImage topic, DescribeShareGroupResponse letters, DescribeQueueResponse queue) {
        var details = new QueueDetails(call);
        return details.workers(topic)
                .thenCombine(
                        details.oldestLetters(letters),
                        (workers, oldest) -> queue.toBuilder()
                                .addAllWorkers(workers)
                                .addAllOldestDeadLetters(oldest)
                                .build());
    }

    private DescribeQueueResponse description(
            QueueCall call, TopicImage topic, DescribeShareGroupResponse jobs, DescribeShareGroupResponse letters) {
        DescribeQueueResponse.Builder queue = settings(call, topic)
                .addAllWarnings(jobs.getWarningsList())
                .addAllWarnings(ShareAdminApi.fullWarnings(letters.getPartitionsList()));
        List<TopicImage> topics =
                Stream.concat(call.sourceTopic().stream(), Stream.of(topic)).toList();
        for (SharePartitionDescription partition : partitions(topics, jobs)) {
            queue.addSharePartitions(partition)
                    .setLocked(queue.getLocked() + partition.getLocked())
                    .setWaiting(queue.getWaiting() + partition.getWaiting())
                    .setDeadLettering(queue.getDeadLettering() + partition.getDeadLettering())
                    .setOldestAgeMs(Math.max(queue.getOldestAgeMs(), partition.getOldestAgeMs()));
        }
        depth(topics, jobs).ifPresentOrElse(queue::setDepth, queue::clearOldestAgeMs);
        call.deadLetterTopic().ifPresent(found -> depth(List.of(found), letters).ifPresent(queue::setDeadLetters));
        if (call.plainDeadLetterTopic().isPresent()
                && call.allows(AclOperation.DESCRIBE, Resource.topic(call.deadLetters()))) {
            queue.addWarnings(Queues.adoptionAdvice(call.name()));
        }
        if (call.image().shareGroupConfig(topic.name()).deadLetterTopic().isEmpty()) {
            queue.addWarnings(
                    "failed jobs stay in the queue; repeat flotilla queues --create to add a dead-letter topic");
        }
        if (!call.source().isEmpty() && call.sourceTopic().isEmpty()) {
            queue.addWarnings("its source topic was deleted; create that topic again, or delete the queue");
        }
        return queue.setSource(visibleSource(call.image(), call.name(), call.caller()))
                .setFilter(jobs.getFilter())
                .setPaused(call.image().shareGroupConfig(call.name()).paused())
                .build();
    }

    private static DescribeQueueResponse.Builder settings(QueueCall call, TopicImage topic) {
        var queue = DescribeQueueResponse.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions().size())
                .setTopicId(topic.id().toString())
                .setReplicationFactor(replicationFactor(topic));
        call.deadLetterTopic()
                .filter(letters -> call.allows(AclOperation.DESCRIBE, Resource.topic(letters.name())))
                .ifPresent(letters -> queue.setDeadLetterTopicId(letters.id().toString()));
        if (call.allows(AclOperation.DESCRIBE_CONFIGS, Resource.topic(topic.name()))) {
            queue.putAllConfigs(topic.configs());
        }
        if (call.allows(AclOperation.DESCRIBE_CONFIGS, Resource.group(topic.name()))) {
            queue.putAllConfigs(call.groupConfigs(topic.name()));
        }
        return queue;
    }

    /** The lowest, since a reassignment adds replicas for a while. */
    static int replicationFactor(TopicImage topic) {
        return topic.partitions().stream()
                .mapToInt(partition -> partition.replicas().size())
                .min()
                .orElseThrow();
    }

    /** Empty if the group does not exist, or the caller may not describe it. */
    private CompletableFuture<DescribeShareGroupResponse> group(QueueCall call, String group) {
        if (!call.allows(AclOperation.DESCRIBE, Resource.group(group))) {
            return CompletableFuture.completedFuture(DescribeShareGroupResponse.getDefaultInstance());
        }
        var request = DescribeShareGroupRequest.newBuilder().setGroup(group).build();
        return QueueCall.recover(
                call.retry("the coordinator of group '" + group + "'", () -> shares.describe(request, call.caller())),
                ErrorCode.GROUP_ID_NOT_FOUND,
                DescribeShareGroupResponse.getDefaultInstance());
    }

    private static List<SharePartitionDescription> partitions(
            List<TopicImage> topics, DescribeShareGroupResponse group) {
        return group.getPartitionsList().stream()
                .filter(partition ->
                        topics.stream().anyMatch(topic -> topic.name().equals(partition.getTopic())))
                .toList();
    }

    /** Empty unless the depth of every partition is known. */
    private static OptionalLong depth(List<TopicImage> topics, DescribeShareGroupResponse group) {
        var known = partitions(topics, group).stream()
                .filter(SharePartitionDescription::hasDepth)
                .mapToLong(SharePartitionDescription::getDepth)
                .summaryStatistics();
        int count = topics.stream().mapToInt(topic -> topic.partitions().size()).sum();
        return known.getCount() < count ? OptionalLong.empty() : OptionalLong.of(known.getSum());
    }

    public CompletableFuture<AlterQueueResponse> alter(AlterQueueRequest request, CallContext caller) {
        QueueCall call = call(request.getName(), caller);
        call.require(AclOperation.DESCRIBE, Resource.topic(call.name()));
        if (request.getPartitions() != 0) {
            call.require(AclOperation.ALTER, Resource.topic(call.name()));
        } else if (request.getChangesCount() == 0) {
            throw QueueCall.error(ErrorCode.INVALID_REQUEST, "the request changes nothing; set changes or partitions");
        }
        CompletableFuture<?> altered = call.topic().thenCompose(topic -> {
            List<ConfigAlteration> alterations = alterations(call, request.getChangesList());
            return call.alterConfigs(alterations, true)
                    .thenCompose(valid -> grow(call, topic, request.getPartitions()))
                    .thenCompose(grown -> QueueCall.partlyApplied(call.alterConfigs(alterations, false)));
        });
        return audited(request, caller, altered.thenApply(done -> AlterQueueResponse.getDefaultInstance()));
    }

    private static List<ConfigAlteration> alterations(QueueCall call, List<ConfigChange> changes) {
        var group = QueueCall.alteration(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP, call.name());
        var jobs = QueueCall.alteration(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, call.name());
        var letters = QueueCall.alteration(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, call.deadLetters());
        Map<String, String> defaults = QueueConfigs.defaults(call.name());
        for (ConfigChange given : changes) {
            String key = given.getKey();
            ConfigChange.Builder change = given.toBuilder();
            if (given.hasValue()) {
                QueueConfigs.check(call.name(), call.source(), key, given.getValue());
            } else if (defaults.containsKey(key)) {
                change.setValue(defaults.get(key));
            }
            (QueueConfigs.isOfGroup(key) ? group : jobs).addChanges(change);
            if (QueueConfigs.isOfBothTopics(key) && call.deadLetterTopic().isPresent()) {
                letters.addChanges(change);
            }
        }
        return List.of(group.build(), jobs.build(), letters.build());
    }

    private static CompletableFuture<?> grow(QueueCall call, TopicImage topic, int partitions) {
        if (partitions == 0) {
            return QueueCall.done();
        } else if (partitions == topic.partitions().size()) {
            return call.createSharePartitions(topic);
        }
        return call.addPartitions(partitions)
                .thenCompose(grown -> QueueCall.partlyApplied(call.topic().thenCompose(call::createSharePartitions)));
    }

    public CompletableFuture<PurgeQueueResponse> purge(PurgeQueueRequest request, CallContext caller) {
        QueueCall call = call(request.getName(), caller);
        var purged = new QueuePurge(call, request).start();
        return request.getDryRun() ? purged : audited(request, caller, purged);
    }

    public CompletableFuture<RedriveQueueResponse> redrive(RedriveQueueRequest request, CallContext caller) {
        QueueCall call = call(request.getName(), caller);
        call.require(AclOperation.READ, Resource.topic(call.deadLetters()), Resource.group(call.deadLetters()));
        call.require(AclOperation.WRITE, Resource.topic(call.name()));
        return audited(request, caller, call.topic().thenCompose(topic -> {
            topic.requireWritable();
            return new QueueRedrive(call, queues, publish, redrives, topic).start(request);
        }));
    }

    public CompletableFuture<RedriveDeadLetterResponse> redriveOne(
            RedriveDeadLetterRequest request, CallContext caller) {
        QueueCall call = call(request.getName(), caller);
        call.require(AclOperation.READ, Resource.topic(call.deadLetters()), Resource.group(call.deadLetters()));
        call.require(AclOperation.WRITE, Resource.topic(call.name()));
        return audited(request, caller, call.topic().thenCompose(topic -> {
            topic.requireWritable();
            var letter = QueueRecord.of(
                    call,
                    QueueCall.checkId(call.requireDeadLetterTopic(), request.getTopicId()),
                    request.hasPartition() ? request.getPartition() : null,
                    request.hasOffset() ? request.getOffset() : null);
            return new QueueRedrive(call, queues, publish, redrives, topic)
                    .moveOne(letter)
                    .thenApply(moved -> RedriveDeadLetterResponse.newBuilder()
                            .setRedriven(moved)
                            .build());
        }));
    }

    public CompletableFuture<CancelJobResponse> cancel(CancelJobRequest request, CallContext caller) {
        QueueCall call = call(request.getName(), caller);
        String target = request.getDeadLetter() ? call.deadLetters() : call.name();
        call.require(AclOperation.READ, Resource.topic(target), Resource.group(target));
        CompletableFuture<CancelJobResponse> cancelled = call.topic()
                .thenCompose(jobs -> request.getDeadLetter()
                        ? CompletableFuture.completedFuture(call.requireDeadLetterTopic())
                        : topicOfJob(call, jobs, request))
                .thenApply(topic -> QueueRecord.of(
                        call,
                        QueueCall.checkId(topic, request.getTopicId()),
                        request.hasPartition() ? request.getPartition() : null,
                        request.hasOffset() ? request.getOffset() : null))
                .thenCompose(QueueRecord::cancel)
                .thenApply(state -> CancelJobResponse.newBuilder()
                        .setCancelled(state != ShareState.SHARE_STATE_UNSPECIFIED)
                        .setLocked(state == ShareState.SHARE_STATE_LOCKED)
                        .build());
        return audited(request, caller, cancelled);
    }

    /** A cancellation cannot be undone, so an id that fits both topics of a bound queue must name one. */
    private static CompletableFuture<TopicImage> topicOfJob(QueueCall call, TopicImage own, CancelJobRequest request) {
        Optional<TopicImage> source = call.sourceTopic();
        if (request.getTopic().equals(own.name())
                || (request.getTopic().isEmpty() && call.source().isEmpty())) {
            return CompletableFuture.completedFuture(own);
        } else if (source.isEmpty() || !List.of("", call.source()).contains(request.getTopic())) {
            throw QueueCall.error(
                    ErrorCode.INVALID_REQUEST,
                    "queue '" + own.name() + "' has no jobs in that topic; name its source, or topic '" + own.name()
                            + "'");
        }
        call.require(AclOperation.READ, Resource.topic(call.source()));
        if (!request.getTopic().isEmpty()
                || own.partition(request.getPartition()).isEmpty()) {
            return CompletableFuture.completedFuture(source.get());
        }
        return call.logEnds(own).thenApply(logs -> {
            if (request.hasOffset()
                    && request.getOffset() < logs.get(request.getPartition()).getLogEndOffset()) {
                throw QueueCall.error(
                        ErrorCode.INVALID_REQUEST,
                        "offset " + request.getOffset() + " can be a job of topic '" + call.source() + "' or of topic '"
                                + own.name() + "'; name one with --topic (topic in the API)");
            }
            return source.get();
        });
    }

    private QueueCall call(String name, CallContext caller) {
        QueueConfigs.checkName(name);
        return new QueueCall(context, admin, shares, name, withDeadline(caller));
    }

    /** Earlier than the caller's own, so that it learns which step timed out. */
    private CallContext withDeadline(CallContext caller) {
        long nowNanos = context.clock().nanos();
        return caller.until(nowNanos + (caller.until(nowNanos + TIMEOUT_NANOS).deadlineNanos() - nowNanos) / 10 * 9);
    }

    private <R> CompletableFuture<R> audited(Message request, CallContext caller, CompletableFuture<R> result) {
        return shares.authorizer().audit().change(caller, request, result);
    }
}
