package io.flotilla.gateway.queue.admin;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.FilterRules;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MinIsrWarning;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ResetShareState;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.CreateQueueResponse;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.NewTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Creates the parts that a queue lacks. The queue's topic follows the dead-letter topic and the group's configs, so
 * that no job can arrive while a failure would drop it. An existing topic is {@linkplain TopicAdoption adopted} at that
 * point instead. A {@linkplain QueueBinding source} is bound together with the group's configs.
 */
record QueueCreation(QueueCall call, GroupApi groups, CreateQueueRequest request) {
    CompletableFuture<CreateQueueResponse> start() {
        if (!call.allows(AclOperation.CREATE, Resource.CLUSTER)) {
            call.require(AclOperation.CREATE, Resource.topic(call.name()), Resource.topic(call.deadLetters()));
        }
        call.require(
                AclOperation.READ,
                Resource.topic(call.name()),
                Resource.group(call.name()),
                Resource.group(call.deadLetters()));
        call.require(AclOperation.WRITE, Resource.topic(call.deadLetters()));
        call.require(AclOperation.ALTER_CONFIGS, Resource.group(call.name()));
        if (binding().isPresent()) {
            call.require(AclOperation.READ, Resource.topic(request.getSource()));
        }
        request.getConfigsMap()
                .forEach((key, value) -> QueueConfigs.check(call.name(), request.getSource(), key, value));
        return call.confirmedImage()
                .thenAccept(this::checkMetadata)
                .thenCompose(
                        checked -> CompletableFuture.allOf(checkGroup(call.name()), checkGroup(call.deadLetters())))
                .thenCompose(checked -> adoption().map(TopicAdoption::check).orElseGet(QueueCall::done))
                .thenCompose(checked -> create());
    }

    private Optional<QueueBinding> binding() {
        return request.getSource().isEmpty() ? Optional.empty() : Optional.of(new QueueBinding(call, request));
    }

    /** Present while the topic exists, and is not a queue. */
    private Optional<TopicAdoption> adoption() {
        return call.image()
                .topics()
                .named(call.name())
                .filter(topic -> !Queues.isQueue(topic))
                .map(topic -> new TopicAdoption(call, groups, request, topic));
    }

    private void checkMetadata(MetadataImage image) {
        Optional<TopicImage> topic = image.topics().named(call.name());
        binding().ifPresent(binding -> binding.checkMetadata(image));
        adoption().ifPresent(TopicAdoption::checkMetadata);
        if (!request.getAdopt() && call.plainDeadLetterTopic().isPresent()) {
            String advice = Queues.adoptionAdvice(call.name()) + " (adopt in the API)";
            throw QueueCall.error(ErrorCode.TOPIC_ALREADY_EXISTS, advice + ", or give the queue another name");
        }
        checkGroupConfigs(image, topic);
        topic.filter(Queues::isQueue).ifPresent(existing -> checkSettings(existing, image));
    }

    /** A group with configs of its own becomes a queue's only together with its topic or its source. */
    private void checkGroupConfigs(MetadataImage image, Optional<TopicImage> topic) {
        String source = Queues.source(image, call.name());
        if (!source.isEmpty()
                && !source.equals(request.getSource())
                && topic.filter(Queues::isQueue).isEmpty()) {
            throw QueueCall.error(
                    ErrorCode.TOPIC_ALREADY_EXISTS,
                    "group '" + call.name() + "' is bound to another topic; repeat the request with that source, or"
                            + " run flotilla queues --delete first");
        }
        boolean bound = binding().isPresent() || !source.isEmpty();
        for (String group : bound ? List.of(call.deadLetters()) : List.of(call.name(), call.deadLetters())) {
            if (!image.shareGroupConfig(group).filter().isEmpty()) { // the controller would refuse only a later step
                throw QueueCall.error(ErrorCode.INVALID_CONFIG, FilterRules.refusalForQueue(group));
            }
        }
        Map<String, String> ofGroup = image.groupOverrides(call.name());
        String target = ofGroup.getOrDefault(QueueConfigs.DEAD_LETTER_TOPIC, "");
        if (!bound
                && !target.equals(call.deadLetters())
                && (topic.isPresent() ? !target.isEmpty() : !ofGroup.isEmpty())) {
            throw taken("group '" + call.name() + "' has configs that are not a queue's");
        }
    }

    private void checkSettings(TopicImage topic, MetadataImage image) {
        List<String> different = new ArrayList<>();
        if (request.getPartitions() != 0
                && request.getPartitions() != topic.partitions().size()) {
            different.add("partitions");
        }
        if (request.getReplicationFactor() != 0
                && request.getReplicationFactor() != QueueAdminApi.replicationFactor(topic)) {
            different.add("the replication factor");
        }
        Map<String, String> ofGroup = image.brokerConfigs().groupDefaults().plusAll(image.groupOverrides(call.name()));
        request.getConfigsMap().forEach((key, value) -> {
            boolean same = GroupConfigKey.named(key)
                    .map(known -> known.valueIn(ofGroup)
                            .equals(known.validValues().type().normalize(value)))
                    .or(() -> TopicConfigKey.named(key)
                            .map(known -> known.valueIn(topic.effectiveConfigs())
                                    .equals(known.validValues().type().normalize(value))))
                    .orElse(false);
            if (!same) {
                different.add(Ascii.truncate(key, 100, "..."));
            }
        });
        if (!different.isEmpty()) {
            throw QueueCall.error(
                    ErrorCode.TOPIC_ALREADY_EXISTS,
                    "queue '" + call.name() + "' exists, and differs in "
                            + String.join(", ", Iterables.limit(different, 10))
                            + "; see flotilla queues --describe --verbose, and --alter");
        }
    }

    /** A reset of no partitions changes nothing, but fails for a consumer group and at the coordinator's limits. */
    private CompletableFuture<Void> checkGroup(String group) {
        return call.toCoordinator(
                        group,
                        ShareRequest.newBuilder()
                                .setReset(ResetShareState.newBuilder()
                                        .setPrincipal(call.caller().principal())))
                .exceptionally(
                        failure -> switch (StatusErrors.ofFailure(failure).code()) {
                            case NON_EMPTY_GROUP -> ShareResponse.getDefaultInstance(); // workers may start first
                            case INCONSISTENT_GROUP_PROTOCOL -> throw taken("'" + group + "' is a consumer group");
                            default -> throw StatusErrors.ofFailure(failure).exception();
                        })
                .thenCompose(usable -> call.stored(group))
                .thenAccept(stored -> {
                    if (call.image()
                                    .topics()
                                    .named(group)
                                    .filter(topic -> Queues.isQueue(topic) || Queues.isDeadLetterTopic(topic))
                                    .isEmpty()
                            && call.readsOtherTopics(group, stored, request.getSource())) {
                        throw taken("share group '" + group + "' reads other topics");
                    } else if (group.equals(call.name())) {
                        binding().ifPresent(binding -> binding.checkGroup(stored));
                    }
                });
    }

    private CompletableFuture<CreateQueueResponse> create() {
        Optional<TopicImage> existing = call.image().topics().named(call.name());
        Map<String, String> configs = QueueConfigs.defaults(call.name());
        binding().ifPresent(binding -> configs.putAll(binding.inheritedConfigs()));
        existing.ifPresent(topic -> configs.putAll(topic.configs()));
        configs.putAll(request.getConfigsMap());
        NewTopic jobs = NewTopic.newBuilder()
                .setName(call.name())
                .setPartitions(binding().isPresent() && request.getPartitions() == 0 ? 1 : request.getPartitions())
                .setReplicationFactor(request.getReplicationFactor())
                .putAllConfigs(Maps.filterKeys(configs, key -> !QueueConfigs.isOfGroup(key)))
                .build();
        NewTopic letters = NewTopic.newBuilder()
                .setName(call.deadLetters())
                .setPartitions(1)
                .setReplicationFactor(
                        existing.map(QueueAdminApi::replicationFactor).orElse(request.getReplicationFactor()))
                .putAllConfigs(QueueConfigs.ofDeadLetterTopic(call.name(), configs, call.image()))
                .build();
        Map<String, String> ofGroup = Maps.filterKeys(configs, QueueConfigs::isOfGroup);
        // The dead-letter topic does not exist yet, so its name cannot be validated.
        ConfigAlteration trial = call.replaceGroupConfigs(
                call.name(), Maps.filterKeys(ofGroup, key -> !key.equals(QueueConfigs.DEAD_LETTER_TOPIC)));
        // Until it has its source, a group with a filter cannot be a queue's.
        NewTopic unlisted = jobs.toBuilder()
                .removeConfigs(TopicConfigKey.RETENTION_SHARE_GROUPS.key())
                .build();
        return call.alterConfigs(existing.filter(Queues::isQueue).isPresent() ? List.of() : List.of(trial), true)
                .thenCompose(valid -> createIfAbsent(binding().isPresent() ? unlisted : jobs, true))
                .thenCompose(valid -> createOrAdoptLetters(letters))
                .thenCompose(ofLetters -> QueueCall.partlyApplied(binding()
                        .map(QueueBinding::start)
                        .orElseGet(() -> CompletableFuture.completedFuture(List.of()))
                        .thenCompose(warnings -> createJobs(jobs, ofGroup, existing.isPresent())
                                .thenApply(response -> response.toBuilder()
                                        .addAllWarnings(warnings)
                                        .mergeFrom(ofLetters)
                                        .build()))));
    }

    /** Returns what the response says about the dead-letter topic. */
    private CompletableFuture<CreateQueueResponse> createOrAdoptLetters(NewTopic letters) {
        Optional<TopicImage> plain = call.plainDeadLetterTopic().filter(topic -> request.getAdopt());
        if (plain.isEmpty()) {
            return createIfAbsent(letters, false).thenApply(created -> CreateQueueResponse.getDefaultInstance());
        }
        var adoption = CreateQueueRequest.newBuilder()
                .setAdopt(true)
                .putAllConfigs(Maps.filterKeys(
                        letters.getConfigsMap(),
                        key -> QueueConfigs.isNeededByDeadLetters(key)
                                || (QueueConfigs.isOfBothTopics(key) && request.containsConfigs(key))));
        return adopt(new TopicAdoption(call, groups, adoption.build(), plain.get()));
    }

    private CompletableFuture<CreateQueueResponse> createJobs(
            NewTopic jobs, Map<String, String> ofGroup, boolean existed) {
        return configureGroup(ofGroup)
                .thenCompose(configured -> createIfAbsent(jobs, false))
                .thenCompose(created -> created
                        ? CompletableFuture.completedFuture(CreateQueueResponse.newBuilder()
                                .setCreated(true)
                                .build())
                        : adoptIfNeeded())
                .thenCompose(response ->
                        finish(existed || request.getAdopt()).thenApply(finished -> withMinIsrWarning(response)));
    }

    private CreateQueueResponse withMinIsrWarning(CreateQueueResponse response) {
        return call.image()
                .topics()
                .named(call.name())
                .flatMap(topic -> MinIsrWarning.of(
                        QueueAdminApi.replicationFactor(topic), topic.settings().minInsyncReplicas()))
                .map(warning -> response.toBuilder().addWarnings(warning).build())
                .orElse(response);
    }

    /** Checks again, because a producer may have auto-created the topic during this request. */
    private CompletableFuture<CreateQueueResponse> adoptIfNeeded() {
        return call.latestImage()
                .thenCompose(image -> adoption()
                        .map(this::adopt)
                        .orElseGet(() -> CompletableFuture.completedFuture(CreateQueueResponse.getDefaultInstance())));
    }

    private CompletableFuture<CreateQueueResponse> adopt(TopicAdoption adoption) {
        return adoption.check()
                .thenCompose(checked -> adoption.apply())
                .thenCompose(applied -> call.stored(adoption.topic().name()))
                .thenApply(group -> CreateQueueResponse.newBuilder()
                        .setCreated(!adoption.isOfDeadLetters())
                        .setAdopted(true)
                        .addAllWarnings(adoption.warnings(group))
                        .build());
    }

    /** An existing queue keeps its configs, and gains the defaults only if it would drop failed jobs. */
    private CompletableFuture<Void> configureGroup(Map<String, String> wanted) {
        return call.latestImage().thenCompose(image -> {
            checkMetadata(image);
            Map<String, String> configs = new TreeMap<>(wanted);
            boolean exists = image.topics().named(call.name()).isPresent();
            if (adoption().isPresent() || (binding().isPresent() && !exists)) {
                configs.putAll(Maps.filterKeys(
                        call.groupConfigs(call.name()),
                        key -> !QueueConfigs.isFixed(key) && !request.containsConfigs(key)));
            } else if (exists) {
                if (image.shareGroupConfig(call.name()).deadLetterTopic().equals(call.deadLetters())) {
                    return QueueCall.done();
                }
                configs.putAll(call.groupConfigs(call.name()));
                configs.put(QueueConfigs.DEAD_LETTER_TOPIC, call.deadLetters());
            }
            return call.alterConfigs(List.of(call.replaceGroupConfigs(call.name(), configs)), false);
        });
    }

    /** @param existed whether the topics may have deleted records, which must not count as lost jobs */
    private CompletableFuture<Void> finish(boolean existed) {
        return call.topic().thenCompose(topic -> {
            checkMetadata(call.image()); // a concurrent request may have won
            return CompletableFuture.allOf(Stream.of(topic, call.requireDeadLetterTopic())
                    .map(each -> existed
                            ? call.logStarts(each).thenCompose(starts -> call.createSharePartitions(each, starts))
                            : call.createSharePartitions(each))
                    .toArray(CompletableFuture<?>[]::new));
        });
    }

    private CompletableFuture<Boolean> createIfAbsent(NewTopic topic, boolean validateOnly) {
        if (call.image().topics().named(topic.getName()).isPresent()) {
            return CompletableFuture.completedFuture(false);
        }
        var create = CreateTopicsRequest.newBuilder().addTopics(topic).setValidateOnly(validateOnly);
        CompletableFuture<Boolean> created = call.admin()
                .createTopics(create.build(), call.caller())
                .thenApply(response -> {
                    QueueCall.throwIfSet(response.getResults(0).getError());
                    return true;
                });
        return QueueCall.recover(created, ErrorCode.TOPIC_ALREADY_EXISTS, false);
    }

    private static FlotillaException taken(String reason) {
        return QueueCall.error(ErrorCode.TOPIC_ALREADY_EXISTS, reason + "; give the queue another name");
    }
}
