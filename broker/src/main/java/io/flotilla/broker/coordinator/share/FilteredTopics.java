package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ShareRequest;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Knows which topics the groups with a filter have read. The metadata does not list them, so it asks the groups'
 * coordinators in turn. One thread at a time.
 */
final class FilteredTopics {
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int REQUESTS_PER_POLL_MAX = 100;

    private final SharePorts ports;
    private final Map<String, Group> groups = new TreeMap<>();
    private long revision = -1;

    private static final class Group {
        volatile Set<TopicId> topics = Set.of();
        CompletableFuture<?> request = CompletableFuture.completedFuture(null);
        long dueNanos;

        Group(long dueNanos) {
            this.dueNanos = dueNanos;
        }
    }

    FilteredTopics(SharePorts ports) {
        this.ports = ports;
    }

    static boolean hasFilter(MetadataImage image, String group) {
        return !GroupConfigKey.SHARE_FILTER.valueIn(image.groupOverrides(group)).isEmpty();
    }

    /** Call it every second. A group keeps its last known topics while its coordinator does not respond. */
    void poll(MetadataImage image) {
        long nowNanos = ports.clock().nanos();
        if (revision != image.revision()) {
            revision = image.revision();
            groups.keySet().removeIf(group -> !hasFilter(image, group));
            image.groupConfigs().keySet().stream()
                    .filter(group -> hasFilter(image, group))
                    .forEach(group -> groups.putIfAbsent(group, new Group(nowNanos)));
        }
        groups.entrySet().stream()
                .filter(entry -> entry.getValue().request.isDone() && entry.getValue().dueNanos <= nowNanos)
                .sorted(Comparator.comparingLong(entry -> entry.getValue().dueNanos))
                .limit(REQUESTS_PER_POLL_MAX)
                .toList()
                .forEach(entry -> refresh(entry.getKey(), entry.getValue(), nowNanos));
    }

    private void refresh(String name, Group group, long nowNanos) {
        group.dueNanos = nowNanos + REFRESH_NANOS;
        group.request = ports.coordinator()
                .apply(ShareRequest.newBuilder().setGroup(name).setExportState(ExportShareState.getDefaultInstance()))
                .thenAccept(response -> group.topics = response.getExported().getSlicesList().stream()
                        .map(head -> ShareGroups.partitionId(head.getFrom()).topic())
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    void forEach(BiConsumer<String, TopicId> action) {
        groups.forEach((name, group) -> group.topics.forEach(topic -> action.accept(name, topic)));
    }
}
