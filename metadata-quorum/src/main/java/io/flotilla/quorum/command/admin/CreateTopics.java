package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsResponse;
import io.flotilla.proto.internal.v1.CreateTopicsCommand;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.Topic;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Creates topics, each independently: an invalid one does not fail the others. */
public final class CreateTopics {
    private CreateTopics() {}

    /** @param seed randomizes replica placement */
    public static Decision decide(MetadataImage image, CreateTopicsCommand command, long seed) {
        ResponseCache cache = new ResponseCache(command.getRequestId());
        Optional<byte[]> cached = command.getValidateOnly() ? Optional.empty() : cache.response(image);
        if (cached.isPresent()) {
            return Decision.response(
                    result(complete(ResponseCache.read(CreateTopicsResponse.parser(), cached.get()), image)));
        }
        RequestBounds.check(command.getTopicsCount());
        Draft draft = new Draft(image);
        CreateTopicsResponse.Builder response = CreateTopicsResponse.newBuilder();
        TopicDefaults defaults = BrokerConfigs.topicDefaults(image.brokerConfigs(), command.getDefaults());
        Set<String> names = new TreeSet<>();
        PartitionLimit limit = new PartitionLimit(image);
        int partitions = 0;
        for (int i = 0; i < command.getTopicsCount(); i++) {
            TopicToCreate topic = command.getTopics(i);
            NewTopic plan = new NewTopic(draft.image(), topic, defaults);
            Optional<FlotillaError> invalid =
                    names.add(topic.getName()) ? plan.validate() : Optional.of(NewTopic.duplicateName(topic.getName()));
            if (invalid.isEmpty()) {
                partitions += plan.partitionCount();
                invalid = place(draft, plan, limit, partitions, seed + i);
            }
            CreateTopicResult.Builder result = CreateTopicResult.newBuilder().setName(topic.getName());
            if (invalid.isPresent()) {
                result.setError(Errors.toStoredMessage(invalid.get()));
            } else {
                result.setTopic(Topic.newBuilder().setName(topic.getName()).setId(topic.getId()));
            }
            response.addResults(result);
        }
        if (command.getValidateOnly()) {
            return Decision.response(
                    result(complete(response.setRevision(image.revision()).build(), draft.image())));
        }
        response.setRevision(draft.revision());
        CreateTopicsResponse named = response.build();
        cache.put(draft, named);
        MetadataImage created = draft.image();
        return draft.accept(() -> result(complete(named, created)));
    }

    /**
     * Creates a valid topic, unless it exceeds a limit.
     *
     * @param partitions those of the request so far, including this topic's
     */
    static Optional<FlotillaError> place(Draft draft, NewTopic plan, PartitionLimit limit, int partitions, long seed) {
        if (partitions > NewTopic.PARTITIONS_PER_REQUEST_MAX) {
            return Optional.of(NewTopic.tooManyPartitions());
        }
        List<List<Integer>> assignments = plan.assignments(seed);
        boolean exempt = draft.image().isInternalTopic(plan.name()); // so that coordinators keep working
        Optional<FlotillaError> exceeded = exempt ? Optional.empty() : limit.reserveNew(plan.name(), assignments);
        if (exceeded.isEmpty()) {
            create(draft, plan, assignments);
        }
        return exceeded;
    }

    private static void create(Draft draft, NewTopic plan, List<List<Integer>> assignments) {
        TopicId id = plan.id();
        draft.add(new TopicCreated(plan.name(), id, plan.isAutoCreated()));
        List<MetadataRecord> configs = new ArrayList<>();
        plan.configs().forEach((key, value) -> configs.add(new TopicConfigSet(id, key, Optional.of(value))));
        draft.add(configs);
        AlterTopicConfigs.updateTiering(draft, id);
        TopicSettings settings = draft.image().topics().withId(id).orElseThrow().settings();
        List<MetadataRecord> partitions = new ArrayList<>();
        for (int number = 0; number < assignments.size(); number++) {
            partitions.add(new PartitionSet(id, number, newPartition(draft, settings, assignments.get(number))));
        }
        draft.add(partitions);
    }

    /**
     * Returns the initial state of a partition, led by the first replica whose broker is in service. Below min ISR it
     * commits nothing, so the empty logs of the other replicas are complete, and they form the ELR.
     */
    static PartitionState newPartition(Draft draft, TopicSettings settings, List<Integer> replicas) {
        List<Replica> logs = new ArrayList<>(replicas.size()); // no streams: this is a hot path
        List<Integer> isr = new ArrayList<>(replicas.size());
        for (int id : replicas) {
            logs.add(new Replica(id, draft.nextRevision()));
            if (draft.brokers().eligible(id)) {
                isr.add(id);
            }
        }
        boolean hasElr = isr.size() < settings.minInsyncReplicas(replicas.size())
                && draft.image().featureLevel() >= FeatureRange.INITIAL_ELR;
        List<Integer> elr =
                hasElr ? replicas.stream().filter(id -> !isr.contains(id)).toList() : List.of();
        return new PartitionState(logs, isr, elr, isr.get(0), 0, 0, PartitionState.NO_LEADER, PartitionPlan.NONE);
    }

    /** Fills in the topics' current descriptions; a cached response holds only their names and ids. */
    private static CreateTopicsResponse complete(CreateTopicsResponse response, MetadataImage image) {
        CreateTopicsResponse.Builder complete = response.toBuilder();
        for (CreateTopicResult.Builder result : complete.getResultsBuilderList()) {
            if (result.hasTopic()) {
                Optional<TopicImage> topic =
                        image.topics().withId(Ids.topic(result.getTopic().getId()));
                topic.map(ClusterViews::topic).ifPresent(result::setTopic);
            }
        }
        return complete.build();
    }

    private static CommandResult result(CreateTopicsResponse response) {
        return CommandResult.newBuilder()
                .setCreateTopics(
                        ControllerServiceCreateTopicsResponse.newBuilder().setResponse(response))
                .build();
    }
}
