package io.flotilla.server.backup.topic;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.TrashAdmin;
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
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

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
        List<TrashAdmin.Entry> entries = choose(
                topic,
                topicId,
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
        List<TrashedPartition> partitions = partitions(entries, deleted, admin.trash()::read);
        if (partitions.stream().allMatch(partition -> partition.kept().isEmpty())) {
            throw new IOException("the trash has no record of topic '" + topic + "': "
                    + String.join("; ", withOmissions(omissions, topic, partitions)));
        }
        Set<TrashCause> suffered = listing.entries().stream()
                .map(TrashAdmin.Entry::entry)
                .filter(entry -> entry.getTopic().getId().equals(last.getId()))
                .map(TrashEntry::getCause)
                .collect(Collectors.toSet());
        copy(last, as, partitions, suffered);
        List<String> undone = entries.stream()
                .map(found -> nameOf(found.entry().getCause()))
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

    /** As the command prints it, such as {@code topic-deletion}. */
    public static String nameOf(TrashCause cause) {
        return cause.name().replace("TRASH_CAUSE_", "").replace('_', '-').toLowerCase(Locale.ROOT);
    }

    /** Whether any of the entries has, or had, an offset. */
    public static boolean hasRecords(List<TrashAdmin.Entry> entries) {
        return entries.stream()
                .flatMap(found -> found.entry().getLogsList().stream())
                .anyMatch(log -> log.getLogEndOffset() > log.getStartOffset()
                        || (log.getStartOffset() > 0
                                && entries.get(0).entry().getTopic().getTiered()));
    }

    private static List<TrashAdmin.Entry> choose(
            String topic, Optional<String> topicId, List<TrashAdmin.Entry> entries, List<String> failures)
            throws IOException {
        Map<String, List<TrashAdmin.Entry>> byId = entries.stream()
                .collect(Collectors.groupingBy(
                        found -> Ids.topic(found.entry().getTopic().getId()).toString(),
                        TreeMap::new,
                        Collectors.toList()));
        byId.values().removeIf(ofOneTopic -> !hasRecords(ofOneTopic));
        topicId.ifPresent(id -> byId.keySet().retainAll(List.of(id)));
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

    static List<TrashedPartition> partitions(
            List<TrashAdmin.Entry> entries, boolean deleted, Function<ReadTrashRequest, ReadTrashResponse> reader) {
        Map<Integer, List<TrashedReplica>> replicas = new HashMap<>();
        int count = 0;
        for (TrashAdmin.Entry found : entries) {
            count = Math.max(count, found.entry().getTopic().getPartitions());
            for (var log : found.entry().getLogsList()) {
                count = Math.max(count, log.getPartition() + 1);
                replicas.computeIfAbsent(log.getPartition(), first -> new ArrayList<>())
                        .add(new TrashedReplica(found.brokerId(), found.entry(), log, reader));
            }
        }
        boolean whole = deleted
                || entries.stream()
                        .anyMatch(found -> found.entry().getCause() == TrashCause.TRASH_CAUSE_TOPIC_DELETION);
        return IntStream.range(0, count)
                .mapToObj(number -> new TrashedPartition(number, replicas.getOrDefault(number, List.of()), whole))
                .toList();
    }

    /** @param causes of all the topic's removals, also those that are not undone */
    private void copy(TrashedTopic topic, String as, List<TrashedPartition> partitions, Set<TrashCause> causes)
            throws IOException, InterruptedException {
        Map<String, String> replaced = new TreeMap<>(topic.getConfigsMap());
        replaced.keySet().removeIf(key -> !removesRecords(key));
        Map<String, String> configs = new TreeMap<>(topic.getConfigsMap());
        configs.keySet().removeAll(replaced.keySet());
        var begin = BeginTopicRestoreRequest.newBuilder().setSource(source(topic, partitions));
        begin.getTopicBuilder()
                .setName(as)
                .setPartitions(partitions.size())
                .setReplicationFactor(topic.getReplicationFactor())
                .putAllConfigs(configs)
                .putAllConfigs(KEEPING);
        requireUnused(as, begin.getSource());
        ByteString id = admin.restores().begin(begin.build()).getTopicId();
        notes.accept("Restoring topic " + topic.getName() + " as " + as + ", which is read-only until it is complete.");
        long records;
        try {
            var copy = new RecordCopy(admin.restores(), id, partitions, clock, notes);
            copy.run();
            copy.run(); // an unclean election may have truncated a partition that was done early
            records = partitions.stream().mapToLong(TrashedPartition::records).sum();
            admin.restores().complete(id);
        } catch (RuntimeException e) {
            throw new IOException(
                    ErrorMessages.describe(e) + ". Topic '" + as
                            + "' may be incomplete and read-only: repeat this command, or delete the topic",
                    e);
        }
        notes.accept("Restored " + records + " records in " + partitions.size() + " partitions as topic " + as
                + ", at their original offsets. It is writable. No group has offsets or share state for it.");
        new ValidationCheck(admin, notes).run(as, configs);
        describeConfigs(replaced, causes);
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

    /** Names the ranges, because a restore cannot go back to fill a gap that it has passed. */
    private static RestoreSource source(TrashedTopic topic, List<TrashedPartition> partitions) {
        String ranges = partitions.stream().map(TrashedPartition::kept).toList().toString();
        return RestoreSource.newBuilder()
                .setTopicId(topic.getId())
                .setCheckpoint(TrashRules.SOURCE_PREFIX
                        + Hashing.farmHashFingerprint64().hashString(ranges, StandardCharsets.UTF_8))
                .build();
    }

    private void requireUnused(String as, RestoreSource source) throws IOException {
        Topic existing = admin.restores().describe(as).orElse(null);
        if (existing != null && !existing.getRestoring()) {
            throw new IOException("topic '" + as + "' already exists; give another name with --as");
        } else if (existing != null && !existing.getRestoredFrom().equals(source)) {
            throw new IOException("topic '" + as + "' is being restored from another source, or the trash has changed"
                    + " since that began; delete the topic, or give another name with --as");
        }
    }
}
