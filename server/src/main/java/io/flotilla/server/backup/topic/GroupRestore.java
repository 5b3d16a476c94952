package io.flotilla.server.backup.topic;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.Queues;
import io.flotilla.proto.internal.v1.SavedGroupState;
import io.flotilla.proto.v1.RestoreGroupRequest;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Gives the groups of a topic that is being restored what its deletion took from them. Can be repeated. One thread. */
record GroupRestore(
        Admin admin,
        SavedTopic topic,
        ByteString topicId,
        Set<String> skipped,
        BindingRestore bindings,
        Consumer<String> notes) {

    /** Tries every group, and then throws if one has failed. */
    void run(SortedMap<String, List<SavedGroupState>> states) throws IOException {
        List<String> failures = new ArrayList<>();
        for (String group : groupsOf(topic, states.keySet())) {
            if (skipped.contains(group)) {
                notes.accept("Skipped group " + group + ": it may get finished records again, or miss unread ones.");
                continue;
            }
            try {
                if (isOfQueue(topic) && group.equals(topic.image().name())) {
                    restoreConfigs(group);
                } else {
                    if (BindingRestore.boundQueues(topic).contains(group)) {
                        restoreConfigs(group);
                    }
                    restoreFilter(group);
                }
                restoreState(group, states.getOrDefault(group, List.of()));
            } catch (FlotillaException e) {
                failures.add("group '" + group + "': " + e.error().message());
            }
        }
        if (!failures.isEmpty()) {
            throw new IOException("cannot restore " + String.join("; ", failures)
                    + ". Remove the cause, or leave out a group with --skip-group");
        }
    }

    /** A queue's group has configs to restore, even if it has no state. */
    static SortedSet<String> groupsOf(SavedTopic topic, Set<String> withState) {
        SortedSet<String> groups = new TreeSet<>(withState);
        groups.addAll(BindingRestore.boundQueues(topic));
        if (isOfQueue(topic)) {
            groups.add(topic.image().name());
        }
        return groups;
    }

    private static boolean isOfQueue(SavedTopic topic) {
        return Queues.isQueue(topic.image()) || Queues.isDeadLetterTopic(topic.image());
    }

    /** Deleting a queue deletes the configs of its groups. */
    private void restoreConfigs(String group) throws IOException {
        Map<String, String> saved = topic.checkpoint().image().groupOverrides(group);
        if (saved.isEmpty()) {
            return;
        }
        Map<String, String> current = overrides(admin, group);
        String source = GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(saved);
        if (current.isEmpty()) {
            bindings.start(group);
            List<ConfigChange> changes = saved.entrySet().stream()
                    .map(config -> ConfigChange.set(config.getKey(), config.getValue()))
                    .toList();
            admin.alterConfigs(Map.of(ConfigResource.group(group), changes))
                    .get(0)
                    .orThrow();
        } else if (!source.isEmpty() && !source.equals(GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(current))) {
            notes.accept("Warning: group " + group + " keeps its own configs, so it is not bound to topic " + source
                    + ". To bind it, delete the queue and restore it again.");
        }
    }

    /** The configs that are set on the group in the cluster. */
    static Map<String, String> overrides(Admin admin, String group) {
        return admin.describeConfigs(ConfigResource.group(group)).stream()
                .filter(entry -> entry.source() == ConfigEntry.Source.DYNAMIC_GROUP_CONFIG)
                .collect(Collectors.toMap(ConfigEntry::key, ConfigEntry::value));
    }

    /**
     * Without its filter, as in another cluster, the group would get the records that it has not scanned yet. A group
     * that reads other topics is not given one, because it would apply to those too.
     */
    private void restoreFilter(String group) {
        String key = GroupConfigKey.SHARE_FILTER.key();
        String saved = topic.checkpoint().image().shareGroupConfig(group).filter();
        if (saved.isEmpty()) {
            return;
        }
        var resource = ConfigResource.group(group);
        String current = admin.describeConfigs(resource).stream()
                .filter(entry -> entry.key().equals(key))
                .map(ConfigEntry::value)
                .findFirst()
                .orElse("");
        if (current.isEmpty() && !isInUse(group)) {
            admin.alterConfigs(Map.of(resource, List.of(ConfigChange.set(key, saved))))
                    .get(0)
                    .orThrow();
            notes.accept("Restored the filter of share group " + group + ": " + ErrorMessages.escape(saved));
        } else if (!current.equals(saved)) {
            notes.accept("Share group " + group + (current.isEmpty() ? " has no filter" : " keeps its filter")
                    + ", but in the checkpoint it had: " + ErrorMessages.escape(saved));
        }
    }

    private boolean isInUse(String group) {
        try {
            var found = admin.shareGroups().describeShareGroup(group);
            return found.partitions().keySet().stream()
                    .anyMatch(
                            partition -> !partition.topic().equals(topic.image().name()));
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                throw e;
            }
            return false;
        }
    }

    private void restoreState(String group, List<SavedGroupState> parts) {
        List<Integer> kept = new ArrayList<>();
        for (SavedGroupState part : parts) {
            kept.addAll(admin.restores()
                    .restoreGroup(RestoreGroupRequest.newBuilder()
                            .setTopicId(topicId)
                            .setGroup(group)
                            .setState(part.toByteString())
                            .build())
                    .getKeptPartitionsList());
        }
        if (!parts.isEmpty()) {
            notes.accept("Restored the "
                    + (parts.get(0).getOffsetsCount() > 0 ? "offsets of group " : "state of share group ") + group
                    + (kept.isEmpty() ? "." : ", except that it keeps its own for the partitions " + kept + "."));
        }
    }
}
