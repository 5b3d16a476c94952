package io.flotilla.server.backup.topic;

import com.google.common.collect.Range;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.trash.TrashEntries;
import io.flotilla.client.Admin;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.BeginTopicRestoreRequest;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.RestoreSource;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.retention.TrashContents;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Restores what the brokers' trashes have of one topic, as a new topic. The cluster holds all progress, so an
 * interrupted run can be repeated. One thread; the caller closes the admin client.
 *
 * @param notes receives the lines for the operator, from any thread
 */
public record TrashRestorer(Admin admin, Clock clock, Consumer<String> notes) {
    /** With these, nothing removes a record. */
    private static final Map<String, String> KEEPING = Map.of(
            TopicConfigKey.CLEANUP_POLICY.key(), "delete",
            TopicConfigKey.RETENTION_MS.key(), "-1",
            TopicConfigKey.RETENTION_BYTES.key(), "-1");

    /**
     * Returns once the topic is writable, with a line for each thing that it lacks or may lack.
     *
     * @param topicId chooses among the topics that have had the name
     * @param causes only these removals are undone; all if it is empty
     */
    public List<String> run(String topic, Optional<String> topicId, Set<TrashCause> causes, String as)
            throws IOException, InterruptedException {
        for (String name : List.of(topic, as)) {
            Optional<String> invalid = TopicName.validate(name);
            if (invalid.isPresent()) {
                throw new IOException(invalid.get());
            }
        }
        TrashAdmin.Listing listing = admin.trash().list(topic);
        List<String> omissions = new ArrayList<>();
        listing.failures().forEach((broker, reason) -> omissions.add("broker " + broker + " may have more: " + reason));
        Topic resumed =
                admin.restores().describe(as).filter(Topic::getRestoring).orElse(Topic.getDefaultInstance());
        if (moves(resumed.getRestoredFrom()) && !omissions.isEmpty()) {
            throw new IOException("the restore of topic '" + as + "' moves records from the trash, which needs every"
                    + " broker; repeat this command once they are back: " + String.join("; ", omissions));
        }
        List<TrashAdmin.Entry> entries = choose(
                topic,
                topicId,
                resumed.getRestoredFrom().getTopicId(),
                listing.entries().stream()
                        .filter(found -> causes.isEmpty()
                                || causes.contains(found.entry().getCause()))
                        .toList(),
                omissions);
        TrashedTopic last = entries.stream()
                .map(TrashAdmin.Entry::entry)
                .max(Comparator.comparingLong(TrashEntry::getRemovedMs))
                .orElseThrow()
                .getTopic();
        boolean deleted = (causes.isEmpty() || causes.contains(TrashCause.TRASH_CAUSE_TOPIC_DELETION))
                && admin.restores()
                        .describe(topic)
                        .filter(live -> live.getId().equals(last.getId()))
                        .isEmpty();
        var space = new TrashSpace(admin.trash());
        List<TrashedPartition> partitions = partitions(entries, deleted, resumed.getId(), space);
        if (partitions.stream().allMatch(partition -> partition.kept().isEmpty())) {
            throw new IOException("the trash has no record of topic '" + topic + "': "
                    + String.join("; ", withOmissions(omissions, topic, partitions)));
        }
        Set<TrashCause> suffered = listing.entries().stream()
                .map(TrashAdmin.Entry::entry)
                .filter(entry -> entry.getTopic().getId().equals(last.getId()))
                .map(TrashEntry::getCause)
                .collect(Collectors.toSet());
        long records = copy(last, as, partitions, space, listing.failures().keySet());
        describeResult(last, as, records, partitions.size(), suffered);
        List<String> undone = entries.stream()
                .map(found -> TrashContents.nameOf(found.entry().getCause()))
                .distinct()
                .sorted()
                .toList();
        if (undone.size() > 1) {
            notes.accept("It has the records of all of " + undone + "; to undo only some, restore with --cause.");
        }
        return withOmissions(omissions, as, partitions);
    }

    private static List<String> withOmissions(List<String> general, String topic, List<TrashedPartition> partitions) {
        List<String> all = new ArrayList<>(general);
        partitions.forEach(partition ->
                partition.omissions().forEach(line -> all.add(topic + "-" + partition.number() + ": " + line)));
        return all;
    }

    /** @param resumed the id of the topic that an earlier run has chosen, or empty */
    private static List<TrashAdmin.Entry> choose(
            String topic,
            Optional<String> topicId,
            ByteString resumed,
            List<TrashAdmin.Entry> entries,
            List<String> failures)
            throws IOException {
        Map<String, List<TrashAdmin.Entry>> byId = entries.stream()
                .collect(Collectors.groupingBy(
                        found -> Ids.topic(found.entry().getTopic().getId()).toString(),
                        TreeMap::new,
                        Collectors.toList()));
        topicId.ifPresent(id -> byId.keySet().retainAll(List.of(id)));
        if (!resumed.isEmpty() && byId.get(Ids.topic(resumed).toString()) instanceof List<TrashAdmin.Entry> chosen) {
            return chosen;
        }
        byId.values().removeIf(ofOneTopic -> !TrashContents.hasRecords(ofOneTopic));
        if (byId.isEmpty()) {
            throw new IOException("the trash has nothing of topic '" + topic + "'"
                    + topicId.map(id -> " with id " + ErrorMessages.excerpt(id)).orElse("")
                    + "; flotilla trash --list shows what it has. It keeps records for trash.retention.ms, and no"
                    + " tiered objects or purged jobs"
                    + failures.stream().map(line -> "; " + line).collect(Collectors.joining()));
        } else if (byId.size() > 1) {
            throw new IOException("the trash has " + byId.size() + " topics named '" + topic + "'; choose one with "
                    + byId.entrySet().stream()
                            .map(one -> "--topic-id " + one.getKey() + " (removed "
                                    + Instant.ofEpochMilli(
                                            one.getValue().get(0).entry().getRemovedMs()) + ")")
                            .collect(Collectors.joining(" or ")));
        }
        return byId.values().iterator().next();
    }

    private List<TrashedPartition> partitions(
            List<TrashAdmin.Entry> entries, boolean deleted, ByteString resumed, TrashSpace space) {
        Function<ReadTrashRequest, ReadTrashResponse> reader = admin.trash()::read;
        Map<Integer, List<TrashedReplica>> replicas = new HashMap<>();
        int count = 0;
        for (TrashAdmin.Entry found : entries) {
            count = Math.max(count, found.entry().getTopic().getPartitions());
            for (var log : TrashEntries.allLogs(found.entry())) {
                count = Math.max(count, log.getPartition() + 1);
                replicas.computeIfAbsent(log.getPartition(), first -> new ArrayList<>())
                        .add(new TrashedReplica(found.brokerId(), found.entry(), log, reader));
            }
        }
        boolean whole = deleted
                || entries.stream()
                        .anyMatch(found -> found.entry().getCause() == TrashCause.TRASH_CAUSE_TOPIC_DELETION);
        return IntStream.range(0, count)
                .mapToObj(number ->
                        new TrashedPartition(number, replicas.getOrDefault(number, List.of()), whole, resumed, space))
                .toList();
    }

    private static boolean moves(RestoreSource source) {
        return source.getCheckpoint().startsWith(TrashRules.MOVE_PREFIX);
    }

    /** Returns the number of records. */
    private long copy(
            TrashedTopic topic, String as, List<TrashedPartition> partitions, TrashSpace space, Set<Integer> silent)
            throws IOException, InterruptedException {
        Topic existing = admin.restores().describe(as).orElse(null);
        List<Integer> brokers = admin.describeCluster().brokers().stream()
                .map(broker -> broker.id())
                .toList();
        boolean moves = existing != null
                ? moves(existing.getRestoredFrom())
                : silent.isEmpty() && space.shouldMove(brokers, partitions);
        var begin = BeginTopicRestoreRequest.newBuilder().setSource(source(topic, partitions, moves));
        begin.getTopicBuilder().setName(as).putAllConfigs(configs(topic, false)).putAllConfigs(KEEPING);
        requireUnused(as, existing, begin.getSource());
        if (existing == null) {
            space.checkInodes(
                    brokers.stream().filter(broker -> !silent.contains(broker)).toList(), partitions);
        }
        ByteString id = existing != null ? existing.getId() : create(begin.build(), topic, partitions);
        notes.accept("Restoring topic " + topic.getName() + " as " + as + ", which is read-only until it is complete."
                + (moves ? " To save space, the records leave the trash as the topic commits them." : ""));
        try {
            Topic created = admin.restores()
                    .describe(as)
                    .filter(found -> found.getId().equals(id))
                    .orElseThrow(() -> new CancellationException("the topic was deleted"));
            space.begin(created, moves, partitions, silent);
            if (existing == null || (moves && partitions.stream().noneMatch(TrashedPartition::hasMoved))) {
                space.checkPlan(created, partitions);
            }
            // A run that was interrupted may have freed too little for the next step.
            partitions.forEach(TrashedPartition::repeatMove);
            space.nextStep();
            var copy = new RecordCopy(admin.restores(), id, partitions, clock, notes);
            int parallel = moves ? 1 : RecordCopy.PARALLEL_PARTITIONS; // each needs room for a segment
            copy.run(parallel);
            space.release();
            // An unclean election may have truncated a partition that was done early.
            List<Long> starts = copy.run(parallel);
            admin.restores().complete(id, starts);
            return partitions.stream().mapToLong(TrashedPartition::records).sum();
        } catch (RuntimeException e) {
            throw new IOException(
                    ErrorMessages.describe(e) + ". Topic '" + as
                            + "' may be incomplete and read-only: repeat this command"
                            + (partitions.stream().anyMatch(TrashedPartition::hasMoved)
                                    ? ". It has records that have left the trash"
                                    : ", or delete the topic"),
                    e);
        }
    }

    /**
     * A moving restore puts each replica on a broker where it frees as much as it takes, if the cluster allows that.
     */
    private ByteString create(BeginTopicRestoreRequest begin, TrashedTopic topic, List<TrashedPartition> partitions) {
        var inPlace = begin.toBuilder();
        for (TrashedPartition partition : partitions) {
            List<Integer> brokers = partition.replicas().stream()
                    .map(replica -> replica.brokerId)
                    .distinct()
                    .sorted()
                    .collect(Collectors.toCollection(ArrayList::new));
            Collections.rotate(brokers, partition.number()); // spreads the leaders
            if (brokers.size() == topic.getReplicationFactor()) {
                inPlace.getTopicBuilder()
                        .addAssignmentsBuilder()
                        .setPartition(partition.number())
                        .addAllBrokerIds(brokers);
            }
        }
        if (moves(begin.getSource()) && inPlace.getTopic().getAssignmentsCount() == partitions.size()) {
            try {
                return admin.restores().begin(inPlace.build()).getTopicId();
            } catch (FlotillaException e) {
                if (e.error().code() != ErrorCode.INVALID_REPLICA_ASSIGNMENT) {
                    throw e;
                }
            }
        }
        var anywhere = begin.toBuilder();
        anywhere.getTopicBuilder().setPartitions(partitions.size()).setReplicationFactor(topic.getReplicationFactor());
        return admin.restores().begin(anywhere.build()).getTopicId();
    }

    /** @param removing true for the configs that remove records, false for the others */
    private static Map<String, String> configs(TrashedTopic topic, boolean removing) {
        Map<String, String> configs = new TreeMap<>(topic.getConfigsMap());
        configs.keySet().removeIf(key -> removesRecords(key) != removing);
        return configs;
    }

    /** @param causes of all the topic's removals, also those that are not undone */
    private void describeResult(TrashedTopic topic, String as, long records, int partitions, Set<TrashCause> causes) {
        notes.accept("Restored " + records + " records in " + partitions + " partitions as topic " + as
                + ", at their original offsets. It is writable. No offsets or share state were restored.");
        new ValidationCheck(admin, notes).run(as, configs(topic, false));
        describeConfigs(configs(topic, true), causes);
        describeBoundQueues(as);
        int placed = admin.restores()
                .describe(as)
                .map(created -> created.getPartitions(0).getReplicasCount())
                .orElse(topic.getReplicationFactor());
        if (placed < topic.getReplicationFactor()) {
            notes.accept("Its replication factor is " + placed + " instead of " + topic.getReplicationFactor()
                    + ", for lack of brokers.");
        }
    }

    /** The controller retains a topic for the queues that are bound to its name. */
    private void describeBoundQueues(String topic) {
        String effect = "start at its beginning, so their finished jobs run again. To skip all of them, use"
                + " flotilla queues --purge.";
        try {
            List<String> queues = BindingRestore.retainingGroups(admin, topic);
            if (!queues.isEmpty()) {
                notes.accept("Warning: the queues " + queues + " are bound to it and " + effect);
            }
        } catch (FlotillaException e) {
            notes.accept("Its configs were not read (" + e.error().message() + "). Any queues that are bound to it "
                    + effect);
        }
    }

    /** The trash has the configs as of a removal or later, and not those before the mistake. */
    private void describeConfigs(Map<String, String> original, Set<TrashCause> causes) {
        List<String> suspects = new ArrayList<>();
        if (causes.contains(TrashCause.TRASH_CAUSE_RETENTION_CHANGE)) {
            suspects.addAll(List.of(TopicConfigKey.RETENTION_MS.key(), TopicConfigKey.RETENTION_BYTES.key()));
        }
        if (causes.contains(TrashCause.TRASH_CAUSE_COMPACTION_CHANGE)) {
            suspects.add(TopicConfigKey.CLEANUP_POLICY.key());
        }
        Map<String, String> marked = new TreeMap<>(original);
        marked.replaceAll((key, value) ->
                suspects.contains(key) && !value.equals(KEEPING.get(key)) ? value + " (may be the mistake)" : value);
        notes.accept("It keeps every record: it has " + new TreeMap<>(KEEPING) + ", where the original had "
                + (marked.isEmpty() ? "the cluster's defaults" : marked)
                + ". Change that with flotilla configs --alter.");
        if (!suspects.isEmpty()) {
            String keys = String.join(" or ", suspects);
            notes.accept("A config change made " + keys + " remove records of the original. Do not set that value"
                    + " again, or inherit it from the cluster's defaults: it would remove them again.");
        }
    }

    /** A queue's groups would run its finished jobs again, and then delete them. */
    private static boolean removesRecords(String name) {
        return KEEPING.containsKey(name)
                || TopicConfigKey.named(name)
                        .filter(key -> key.isTiering()
                                || key == TopicConfigKey.RETENTION_SHARE_GROUPS
                                || key == TopicConfigKey.PARTITION_MAX_BYTES)
                        .isPresent();
    }

    /**
     * Names the ranges, because a restore cannot go back to fill a gap that it has passed. A moving restore cannot
     * start over, so its ranges may grow at their ends.
     */
    private static RestoreSource source(TrashedTopic topic, List<TrashedPartition> partitions, boolean moves) {
        String ranges = partitions.stream()
                .map(partition -> moves && !partition.kept().isEmpty()
                        ? partition
                                .kept()
                                .complement()
                                .subRangeSet(
                                        Range.lessThan(partition.kept().span().upperEndpoint()))
                        : partition.kept())
                .toList()
                .toString();
        return RestoreSource.newBuilder()
                .setTopicId(topic.getId())
                .setCheckpoint((moves ? TrashRules.MOVE_PREFIX : TrashRules.SOURCE_PREFIX)
                        + Hashing.farmHashFingerprint64().hashString(ranges, StandardCharsets.UTF_8))
                .build();
    }

    private static void requireUnused(String as, @Nullable Topic existing, RestoreSource source) throws IOException {
        if (existing != null && !existing.getRestoring()) {
            throw new IOException("topic '" + as + "' already exists; give another name with --as");
        } else if (existing != null && !existing.getRestoredFrom().equals(source)) {
            throw new IOException("topic '" + as + "' is being restored from another source, or the trash has changed"
                    + " since that began; "
                    + (moves(existing.getRestoredFrom())
                            ? "delete the topic, which returns the records that it has to the trash, and restore both"
                            : "delete the topic, or give another name with --as"));
        }
    }
}
