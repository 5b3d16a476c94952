package io.flotilla.server.backup.topic;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.flotilla.broker.remote.backup.Pins;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.StoredTransaction;
import io.flotilla.proto.v1.BeginTopicRestoreRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.BucketBackup.Entry;
import io.flotilla.server.backup.BucketBackup.Loaded;
import io.flotilla.server.backup.topic.LossSearch.Loss;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.retention.ConfigLayers;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Restores one topic from a checkpoint. The cluster holds all progress, so an interrupted run can be repeated, from any
 * host. One thread; the caller closes the bucket's store and the admin client.
 *
 * <p>The values that the original inherited are not copied into the topic, which would then miss a later rise of the
 * default.
 *
 * @param notes receives the lines for the operator, from any thread
 */
public record TopicRestorer(BucketBackup bucket, Admin admin, Clock clock, Consumer<String> notes) {

    /**
     * @param topic its name in the checkpoint
     * @param as its name in the cluster
     * @param checkpoint as for {@link BucketBackup#select}; empty for the newest that has the topic
     * @param configs replace those in the checkpoint
     * @param skippedGroups get no state
     * @param skipsSchemas whether no schema is imported
     */
    public record Request(
            String topic,
            String as,
            Optional<String> checkpoint,
            Map<String, String> configs,
            Set<String> skippedGroups,
            boolean skipsSchemas) {
        boolean keepsName() {
            return topic.equals(as);
        }

        /** A pin's name is part of a file name, so it is shorter than the longest topic name. */
        String pinOwner() {
            return "restore-topic-"
                    + (as.length() <= 160 ? as : as.substring(0, 160) + "-" + Integer.toHexString(as.hashCode()));
        }
    }

    private void validate(Request request) throws IOException {
        for (String name : List.of(request.topic(), request.as())) {
            Optional<String> invalid = TopicName.validate(name)
                    .or(() -> InternalTopic.named(name)
                            .map(internal -> "topic '" + name
                                    + "' is internal, so only a restore of the whole cluster restores it"));
            if (invalid.isPresent()) {
                throw new IOException(invalid.get());
            }
        }
        String selector = request.checkpoint().orElse("latest");
        Instant now = Instant.ofEpochMilli(clock.wallMs());
        if (BucketBackup.timeOf(selector)
                .filter(time -> time.truncatedTo(ChronoUnit.MILLIS).isAfter(now))
                .isPresent()) {
            throw new IOException("--checkpoint " + selector + " is in the future: it is now " + now
                    + ". Check the date and the time zone, or give latest");
        }
        if (!request.keepsName() && !request.skippedGroups().isEmpty()) {
            throw new IOException("with --as no group is restored, so leave out --skip-group");
        }
    }

    /** Returns once the topic is complete and writable. */
    public void run(Request request) throws IOException, InterruptedException {
        validate(request);
        Topic existing = admin.restores().describe(request.as()).orElse(null);
        if (existing == null) {
            restore(
                    request,
                    new CheckpointChoice(bucket, request.topic(), Optional.empty()).choose(request.checkpoint()),
                    false,
                    new HashSet<>());
        } else if (existing.getRestoring()) {
            Loaded saved = interrupted(request, existing);
            requireConfigs(request, existing);
            restore(request, saved, true, new HashSet<>());
        } else {
            unpin(request);
            requireRestored(request, existing);
            requireConfigs(request, existing);
            notes.accept("Topic '" + request.as() + "' was already restored from checkpoint "
                    + existing.getRestoredFrom().getCheckpoint() + "; nothing was changed.");
        }
    }

    /** Only the creation of the topic applies them. */
    private void requireConfigs(Request request, Topic existing) throws IOException {
        if (request.configs().isEmpty()) {
            return;
        }
        Map<String, String> unapplied = new TreeMap<>(request.configs());
        admin.describeConfigs(ConfigResource.topic(request.as()))
                .forEach(entry -> unapplied.remove(entry.key(), entry.value()));
        if (!unapplied.isEmpty()) {
            throw new IOException("topic '" + request.as() + "' "
                    + (existing.getRestoring() ? "is being" : "was already")
                    + " restored without " + unapplied + ". Set that with flotilla configs --alter; if retention has"
                    + " deleted records meanwhile, delete the topic and restore it again");
        }
    }

    /** The checkpoint of the restore that has created the topic. */
    private Loaded interrupted(Request request, Topic existing) throws IOException {
        String id = existing.getRestoredFrom().getCheckpoint();
        String cancel = "topic '" + request.as() + "' is being restored from checkpoint " + id;
        Entry entry = bucket.list().stream()
                .filter(listed -> listed.id().equals(id))
                .findFirst()
                .orElseThrow(() ->
                        new IOException(cancel + ", which this bucket does not have; delete the topic to cancel that"));
        Loaded saved = bucket.load(entry);
        String selector = request.checkpoint().orElse("latest");
        if (!isSource(saved, request, existing)
                || !(selector.equals("latest") || bucket.select(selector).equals(entry))) {
            throw new IOException(cancel
                    + ", with another --topic or --checkpoint; repeat that command, or delete the topic to cancel it");
        }
        return saved;
    }

    private static boolean isSource(Loaded saved, Request request, Topic restored) {
        return saved.entry().id().equals(restored.getRestoredFrom().getCheckpoint())
                && saved.image()
                        .topics()
                        .named(request.topic())
                        .filter(topic -> Ids.bytes(topic.id())
                                .equals(restored.getRestoredFrom().getTopicId()))
                        .isPresent();
    }

    /** Throws unless the topic is what this request would create. */
    private void requireRestored(Request request, Topic existing) throws IOException {
        String remedy = "Restore under another name with --as, or delete it first";
        if (!existing.hasRestoredFrom()) {
            throw new IOException(
                    "topic '" + request.as() + "' already exists. " + remedy + ". If a producer has created"
                            + " it again, stop the producer before that; deleting the topic loses"
                            + " what it has written since");
        }
        String done = "'" + request.as() + "' was already restored from checkpoint "
                + existing.getRestoredFrom().getCheckpoint();
        var choice = new CheckpointChoice(bucket, request.topic(), Optional.of(Ids.topic(existing.getId())));
        try {
            if (isSource(choice.choose(request.checkpoint()), request, existing)) {
                return;
            }
        } catch (IOException e) {
            throw new IOException("topic " + done + ". " + remedy, e);
        }
        throw new IOException("topic " + done + ". " + remedy);
    }

    private void restore(Request request, Loaded saved, boolean resumed, Set<String> begun)
            throws IOException, InterruptedException {
        begun.add(request.as());
        TopicImage image = saved.image().topics().named(request.topic()).orElseThrow();
        long ageSeconds = Math.max(0, clock.wallMs() - saved.entry().key().timeMs()) / 1_000;
        notes.accept((resumed ? "Continuing" : "Beginning") + " the restore of topic " + request.topic()
                + (request.keepsName() ? "" : " as " + request.as()) + " from checkpoint " + saved.entry()
                + ", which is "
                + Duration.ofSeconds(ageSeconds).toString().substring(2).toLowerCase(Locale.ROOT) + " old.");
        if (!saved.entry().keys().generation().equals(bucket.generation())) {
            notes.accept("That checkpoint is of another cluster, or from before a restore or recovery of this one.");
        }
        FeatureRange.check(
                        "restoring a topic needs",
                        FeatureRange.TOPIC_RESTORE,
                        admin.describeFeatures().level())
                .ifPresent(error -> {
                    throw error.exception();
                });
        new Pins(bucket.store(), saved.entry().keys())
                .pin(saved.entry().key(), request.pinOwner())
                .join();
        try {
            var topic = new SavedTopic(bucket, saved, image, request.keepsName());
            requireSaved(
                    topic,
                    resumed
                            || request.checkpoint()
                                    .equals(Optional.of(saved.entry().id())));
            copy(request, topic, resumed, begun);
        } catch (IOException | RuntimeException e) {
            if (isAbandoned(request, e)) {
                unpin(request);
                throw e;
            }
            throw new IOException(
                    ErrorMessages.describe(e) + ". Topic '" + request.as()
                            + "' may be incomplete and read-only, and the"
                            + " checkpoint stays pinned: repeat this command, or delete the topic and unpin "
                            + request.pinOwner(),
                    e);
        }
        unpin(request);
    }

    /** Whether the cluster is known to have no restore to continue. */
    private boolean isAbandoned(Request request, Exception failure) {
        try {
            return admin.restores()
                    .describe(request.as())
                    .filter(Topic::getRestoring)
                    .isEmpty();
        } catch (FlotillaException unknown) {
            failure.addSuppressed(unknown);
            return false;
        }
    }

    private void requireSaved(SavedTopic topic, boolean mayBeStale) throws IOException {
        Entry entry = topic.checkpoint().entry();
        if (topic.logs(topic.image().name()).stream().anyMatch(SavedLog::getExcluded)) {
            throw new IOException("checkpoint " + entry + " lacks the records of topic '"
                    + topic.image().name()
                    + "', which had backup.enable=false; give --checkpoint an earlier one, if it has them");
        }
        List<String> stale = topic.stale();
        if (!stale.isEmpty() && !mayBeStale) {
            throw new IOException("checkpoint " + entry + " has only stale logs of " + stale + "; give --checkpoint "
                    + entry.id() + " to restore them anyway, or an earlier id from flotilla backup list");
        }
        stale.forEach(log -> notes.accept("Stale: " + log));
    }

    private void copy(Request request, SavedTopic topic, boolean resumed, Set<String> begun)
            throws IOException, InterruptedException {
        Map<Long, StoredTransaction> decided = topic.decidedTransactions();
        List<SavedPartition> partitions = topic.partitions(decided);
        var groups = new SavedGroups(topic, decided);
        Set<String> skippedOfDeadLetters = checkSkippedGroups(request, topic, groups);
        var bindings = new BindingRestore(bucket, admin, topic, notes);
        Set<String> detached = bindings.detachedQueues(request);
        Map<String, String> configs = bindings.configs(detached);
        configs.putAll(request.configs());
        ByteString id = begin(request, topic, configs, partitions, resumed);
        if (request.keepsName()) {
            if (resumed) {
                bindings.detach(request.as(), detached);
            }
            restoreQueueTopics(request, topic, detached, skippedOfDeadLetters, begun);
        }
        var records = new RecordCopy(admin.restores(), id, partitions, clock, notes);
        records.run();
        List<Long> starts = records.run(); // an unclean election may have truncated a partition that was done early
        if (request.keepsName()) {
            new GroupRestore(admin, topic, id, Sets.union(request.skippedGroups(), detached), bindings, notes)
                    .run(groups.parts(
                            partitions.stream().map(SavedPartition::end).toList()));
        } else {
            notes.accept("Under a new name, no offsets or share state are restored, so finished jobs would run again."
                    + (detached.isEmpty() ? "" : " The topic is not retained for the queues " + detached + "."));
        }
        admin.restores().complete(id, starts);
        for (SavedPartition partition : partitions) {
            String name = request.as() + "-" + partition.number();
            partition
                    .gap()
                    .ifPresent(offsets ->
                            notes.accept("Warning: the checkpoint lacks the offsets " + offsets + " of " + name + "."));
            if (starts.get(partition.number()) > partition.start()) {
                notes.accept("Warning: retention has deleted the offsets " + partition.start() + " to "
                        + (starts.get(partition.number()) - 1) + " of " + name + ".");
            }
        }
        long offsets = partitions.stream()
                .mapToLong(partition -> partition.end() - partition.start())
                .sum();
        if (offsets == 0) {
            notes.accept("Warning: the checkpoint has no records of this topic.");
        } else {
            notes.accept("Copied " + records.describeCopied()
                    + (resumed ? " in this run; with earlier runs, the topic has " + offsets + " offsets." : "."));
        }
        notes.accept("Restored topic " + request.as() + ", with " + partitions.size() + " partitions. It is writable.");
        new ValidationCheck(admin, notes).run(request.as(), configs);
        new TrashCheck(admin, notes).run(topic.image(), partitions);
    }

    /** Throws if a skipped group is unknown. Returns those that a queue's dead-letter topic has. */
    private Set<String> checkSkippedGroups(Request request, SavedTopic topic, SavedGroups groups) throws IOException {
        if (request.skippedGroups().isEmpty()) {
            return Set.of();
        }
        Set<String> ofDeadLetters = Set.of();
        Optional<TopicImage> deadLetters = topic.checkpoint()
                .image()
                .topics()
                .named(Queues.deadLetters(request.topic()))
                .filter(Queues::isDeadLetterTopic);
        if (Queues.isQueue(topic.image()) && deadLetters.isPresent()) {
            var saved = new SavedTopic(bucket, topic.checkpoint(), deadLetters.get(), true);
            ofDeadLetters = GroupRestore.groupsOf(saved, new SavedGroups(saved, saved.decidedTransactions()).names());
        }
        Set<String> known = Sets.union(GroupRestore.groupsOf(topic, groups.names()), ofDeadLetters);
        Set<String> unknown = Sets.difference(request.skippedGroups(), known);
        if (!unknown.isEmpty()) {
            throw new IOException(
                    "--skip-group names " + ErrorMessages.excerpt(unknown.toString()) + ", but in checkpoint "
                            + topic.checkpoint().entry().id() + " topic '" + request.topic() + "' has the groups "
                            + ErrorMessages.excerpt(known.toString()) + "; correct the name, or leave it out");
        }
        return Sets.intersection(request.skippedGroups(), ofDeadLetters);
    }

    /** Returns the id of the topic in the cluster. */
    private ByteString begin(
            Request request,
            SavedTopic topic,
            Map<String, String> configs,
            List<SavedPartition> partitions,
            boolean resumed)
            throws IOException {
        int replicas = topic.image().partitions().get(0).replicationFactor();
        var begin = BeginTopicRestoreRequest.newBuilder();
        begin.getSourceBuilder()
                .setCheckpoint(topic.checkpoint().entry().id())
                .setTopicId(Ids.bytes(topic.image().id()));
        begin.getTopicBuilder()
                .setName(request.as())
                .setPartitions(partitions.size())
                .setReplicationFactor(replicas)
                .putAllConfigs(configs);
        if (!resumed) {
            check(
                    request,
                    topic,
                    partitions,
                    begin.clone().setValidateOnly(true).build());
        }
        restoreSchemas(request, topic.checkpoint(), partitions);
        ByteString id = admin.restores().begin(begin.build()).getTopicId();
        if (resumed && !request.configs().isEmpty()) {
            List<ConfigChange> changes = request.configs().entrySet().stream()
                    .map(config -> ConfigChange.set(config.getKey(), config.getValue()))
                    .toList();
            admin.alterConfigs(Map.of(ConfigResource.topic(request.as()), changes))
                    .get(0)
                    .orThrow();
        }
        int placed = admin.restores()
                .describe(request.as())
                .map(created -> created.getPartitions(0).getReplicasCount())
                .orElse(replicas);
        notes.accept("Topic " + request.as() + " is read-only until it is complete."
                + (placed < replicas
                        ? " Its replication factor is " + placed + " instead of " + replicas + ", for lack of brokers."
                        : ""));
        return id;
    }

    /** Runs before the topic is created, so that no consumer sees a record without its schema. */
    private void restoreSchemas(Request request, Loaded saved, List<SavedPartition> partitions) throws IOException {
        Optional<TopicImage> registry = InternalTopic.SCHEMAS.in(saved.image());
        if (registry.isPresent() && !request.skipsSchemas()) {
            var schemas = new SavedSchemas(new SavedTopic(bucket, saved, registry.get(), false));
            new SchemaRestore(admin, schemas, request, notes).run(partitions);
        }
    }

    /** Throws if the restored topic would have fewer records than the operator expects, now or once it is complete. */
    private void check(
            Request request, SavedTopic topic, List<SavedPartition> partitions, BeginTopicRestoreRequest trial)
            throws IOException {
        Map<String, String> effective = admin.restores().begin(trial).getEffectiveConfigsMap();
        Optional<Loss> deletion = Optional.empty();
        Optional<Loss> compaction = Optional.empty();
        try {
            var search = new LossSearch(bucket, topic);
            compaction = search.compaction();
            deletion = search.deletion();
        } catch (ObjectStoreException | CompletionException e) {
            notes.accept(
                    "Warning: cannot tell whether earlier checkpoints have more records: " + ErrorMessages.describe(e));
        }
        Stream.concat(deletion.stream(), compaction.stream())
                .forEach(loss -> notes.accept("Warning: this checkpoint " + loss.missing()
                        + ". The last checkpoint before the loss is " + loss.before()
                        + "; to get them, give --checkpoint "
                        + loss.before().id() + ", with --as if the topic exists by then."));
        String id = topic.checkpoint().entry().id();
        if (deletion.isPresent()
                && request.checkpoint().isEmpty()
                && partitions.stream().allMatch(partition -> partition.start() == partition.end())) {
            throw new IOException("checkpoint " + id + " has no records of topic '" + request.topic()
                    + "'. Give --checkpoint " + deletion.get().before().id() + " to restore the lost ones, or"
                    + " --checkpoint " + id + " to restore the empty topic");
        }
        // Any broker can get a replica, and apply its own defaults.
        Set<Map<String, String>> onBrokers = new LinkedHashSet<>(List.of(effective));
        for (ConfigLayers broker : ConfigLayers.ofBrokers(admin).values()) {
            Map<String, String> configs = new TreeMap<>(effective);
            configs.putAll(
                    Maps.filterKeys(broker.values(), key -> !trial.getTopic().containsConfigs(key)));
            onBrokers.add(configs);
        }
        Set<String> warnings = new LinkedHashSet<>();
        for (Map<String, String> configs : onBrokers) {
            warnings.addAll(new ConfigChecks(partitions, configs, request.configs())
                    .run(clock.wallMs(), topic.rules().compacts() && compaction.isEmpty()));
        }
        warnings.forEach(notes);
    }

    /**
     * Deleting a queue deletes its dead-letter topic too, without which its jobs cannot fail. A source's queues are
     * restored while it is read-only, so that none reads it before its state is back.
     */
    private void restoreQueueTopics(
            Request request,
            SavedTopic topic,
            Set<String> detached,
            Set<String> skippedOfDeadLetters,
            Set<String> begun)
            throws IOException, InterruptedException {
        Loaded saved = topic.checkpoint();
        if (Queues.isQueue(topic.image())) {
            restoreIfMissing(request, saved, Queues.deadLetters(request.topic()), skippedOfDeadLetters, begun);
        }
        for (String queue : BindingRestore.boundQueues(topic)) {
            if (detached.contains(queue)) {
                continue;
            }
            restoreIfMissing(request, saved, queue, Set.of(), begun);
            restoreIfMissing(request, saved, Queues.deadLetters(queue), Set.of(), begun);
            if (saved.image().topics().named(queue).isEmpty()) {
                notes.accept("The checkpoint lacks the topic of queue " + queue + ". If it is missing, repeat flotilla"
                        + " queues --create --from " + request.topic() + ", or delete the queue.");
            }
        }
    }

    /** @param begun the topics that this run has begun to restore; queues can be bound to each other's dead letters */
    private void restoreIfMissing(
            Request parent, Loaded saved, String name, Set<String> skippedGroups, Set<String> begun)
            throws IOException, InterruptedException {
        var request = new Request(name, name, parent.checkpoint(), Map.of(), skippedGroups, parent.skipsSchemas());
        if (!begun.contains(name)
                && saved.image()
                        .topics()
                        .named(name)
                        .filter(found -> Queues.isQueue(found) || Queues.isDeadLetterTopic(found))
                        .isPresent()) {
            Optional<Topic> existing = admin.restores().describe(name);
            if (existing.isEmpty()) {
                restore(request, saved, false, begun);
            } else if (existing.get().getRestoring()) {
                restore(request, interrupted(request, existing.get()), true, begun);
            } else {
                unpin(request);
                Queues.ownerOfDeadLetters(name).ifPresent(this::checkDeadLetterTopic);
            }
        }
    }

    /** The trash, for one, restores a dead-letter topic as a plain topic. */
    private void checkDeadLetterTopic(String queue) {
        String name = Queues.deadLetters(queue);
        try {
            if (!BindingRestore.retainingGroups(admin, name).contains(name)) {
                notes.accept("Warning: " + Queues.adoptionAdvice(queue)
                        + " after this restore. The checkpoint's dead letters are not restored.");
            }
        } catch (FlotillaException e) {
            notes.accept("Warning: cannot tell whether the existing topic '" + name + "' belongs to the queue ("
                    + e.error().message() + "); see flotilla queues --describe.");
        }
    }

    /** Also removes the pin of an attempt that was cancelled, or killed before it created the topic. */
    private void unpin(Request request) {
        bucket.list().stream().map(Entry::keys).distinct().forEach(generation -> {
            var pins = new Pins(bucket.store(), generation);
            for (Pins.Pin pin : pins.list().join()) {
                if (pin.owner().equals(request.pinOwner())) {
                    pins.unpin(pin.checkpoint(), pin.owner()).join();
                }
            }
        });
    }
}
