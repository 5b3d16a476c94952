package io.flotilla.server.backup.topic;

import com.google.common.collect.Maps;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.Topic;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.topic.TopicRestorer.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Decides which queues a restored topic is retained for, and where a restored queue starts in its source. One thread.
 */
record BindingRestore(BucketBackup bucket, Admin admin, SavedTopic topic, Consumer<String> notes) {
    private static final String RETAINED_FOR = TopicConfigKey.RETENTION_SHARE_GROUPS.key();
    private static final String SOURCE = GroupConfigKey.SHARE_SOURCE_TOPIC.key();

    /** The queues that were bound to the topic in the checkpoint. */
    static List<String> boundQueues(SavedTopic topic) {
        return Queues.retainingGroups(topic.image().configs()).stream()
                .filter(group -> Queues.source(topic.checkpoint().image(), group)
                        .equals(topic.image().name()))
                .toList();
    }

    /** The queues that the topic was retained for, and that will not read the restored one. */
    Set<String> detachedQueues(Request request) {
        String name = topic.image().name();
        List<String> retaining = Queues.retainingGroups(topic.image().configs());
        List<String> bound = boundQueues(topic);
        Set<String> detached = new TreeSet<>();
        if (request.keepsName()) {
            for (String queue : bound) {
                if (request.skippedGroups().contains(queue)) {
                    detached.add(queue);
                } else if (isTaken(queue)) {
                    detached.add(queue);
                    notes.accept("Queue " + queue + " is not restored, because another topic or group has its name."
                            + " Bind a new queue with flotilla queues --create --from " + name + " --from-beginning.");
                }
            }
        } else if (!retaining.isEmpty()) {
            List<String> queues = admin.queues().listQueues(); // a group may have become one since the checkpoint
            retaining.stream()
                    .filter(group -> group.equals(name) || bound.contains(group) || queues.contains(group))
                    .forEach(detached::add);
        }
        return detached;
    }

    private boolean isTaken(String queue) {
        Map<String, String> configs = GroupRestore.overrides(admin, queue);
        return configs.isEmpty()
                ? admin.restores()
                        .describe(queue)
                        .filter(found -> !found.getRestoring())
                        .isPresent()
                : !topic.image().name().equals(configs.get(SOURCE));
    }

    /** The topic's saved configs, without the detached queues. */
    Map<String, String> configs(Set<String> detached) {
        Map<String, String> configs = new TreeMap<>(topic.image().configs());
        List<String> groups = new ArrayList<>(Queues.retainingGroups(configs));
        if (groups.removeAll(detached)) {
            configs.compute(RETAINED_FOR, (key, old) -> groups.isEmpty() ? null : String.join(",", groups));
        }
        if (detached.contains(topic.image().name())) { // a queue's retention is meant for finished jobs
            configs.put(TopicConfigKey.RETENTION_MS.key(), "-1");
        }
        return configs;
    }

    /** For a topic that an earlier run has created. The controller refuses to remove a queue that is still bound. */
    void detach(String name, Set<String> detached) {
        var resource = ConfigResource.topic(name);
        for (String queue : detached) {
            List<String> groups = new ArrayList<>(retainingGroups(admin, name));
            if (groups.remove(queue)) {
                var change = ConfigChange.set(RETAINED_FOR, String.join(",", groups));
                admin.alterConfigs(Map.of(resource, List.of(change)))
                        .getFirst()
                        .error()
                        .ifPresent(error -> notes.accept(
                                "Topic " + name + " stays retained for " + queue + ": " + error.message()));
            }
        }
    }

    /** In the cluster. */
    static List<String> retainingGroups(Admin admin, String name) {
        return admin.describeConfigs(ConfigResource.topic(name)).stream()
                .filter(entry -> entry.key().equals(RETAINED_FOR))
                .map(ConfigEntry::value)
                .flatMap(list -> Queues.retainingGroups(Map.of(RETAINED_FOR, list)).stream())
                .toList();
    }

    /**
     * Gives a queue's group its place in the source, if it had one. Must precede the binding, after which a group
     * without state starts at the beginning. Only a topic that is being restored takes the state of single jobs.
     */
    void start(String queue) throws IOException {
        String name = Queues.source(topic.checkpoint().image(), queue);
        if (name.isEmpty()) {
            return;
        }
        Topic source = admin.restores().describe(name).orElse(null);
        String bound = "Queue " + queue + " is bound to topic " + name;
        if (source == null) {
            notes.accept(bound + ", which is missing. To get its jobs, run flotilla backup restore-topic --topic "
                    + name + ".");
        } else if (!source.getRestoring()) {
            Optional<TopicImage> saved =
                    topic.checkpoint().image().topics().named(name).filter(image -> hasSameOffsets(source, image));
            if (saved.isPresent()) {
                resume(queue, source, new SavedTopic(bucket, topic.checkpoint(), saved.get(), true));
                notes.accept(bound + ", and resumes at the first unfinished job of each partition. Later jobs run"
                        + " again, also if they were finished or are dead letters, and delivery counts start again.");
            } else {
                notes.accept(bound + ", which may have other records than in the checkpoint. The queue starts at its"
                        + " beginning, so finished jobs may run again. To get missing ones, restore " + name
                        + " with --as.");
            }
        }
    }

    /** A restore of the cluster keeps a topic's id, but writes other records at the offsets that it has lost. */
    private boolean hasSameOffsets(Topic live, TopicImage saved) {
        var entry = topic.checkpoint().entry();
        return live.getId().equals(Ids.bytes(saved.id()))
                ? entry.keys().generation().equals(bucket.generation())
                : live.getRestoredFrom().getTopicId().equals(Ids.bytes(saved.id()))
                        && live.getRestoredFrom().getCheckpoint().equals(entry.id());
    }

    private void resume(String queue, Topic source, SavedTopic saved) throws IOException {
        Map<Integer, Long> unfinished = new SavedGroups(saved, saved.decidedTransactions()).startOffsets(queue);
        List<TopicPartition> partitions = IntStream.range(0, source.getPartitionsCount())
                .mapToObj(number -> new TopicPartition(source.getName(), number))
                .toList();
        Map<TopicPartition, Long> starts = new TreeMap<>();
        admin.listOffsets(Maps.toMap(partitions, any -> OffsetSpec.earliest())).forEach((partition, logStart) -> {
            long first = unfinished.getOrDefault(partition.partition(), 0L);
            starts.put(partition, Math.max(first, logStart));
            if (first < logStart) {
                notes.accept("Warning: the offsets " + first + " to " + (logStart - 1) + " of " + partition
                        + " are deleted, and may have held jobs of queue " + queue + ". To get them, restore "
                        + source.getName() + " with --as.");
            }
        });
        admin.shareGroups().alterShareGroupOffsets(queue, starts).forEach(OperationResult::orThrow);
    }
}
