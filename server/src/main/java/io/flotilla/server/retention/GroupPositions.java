package io.flotilla.server.retention;

import com.google.common.base.Suppliers;
import com.google.common.collect.Maps;
import io.flotilla.client.Admin;
import io.flotilla.client.ConsumerGroupListings;
import io.flotilla.client.ShareGroupDescription;
import io.flotilla.client.ShareGroupListings;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The first offsets that consumer groups and share groups have not finished. Read once, when first needed. */
final class GroupPositions {
    private final Admin admin;
    private final Consumer<String> notes;
    private final Set<String> problems = new LinkedHashSet<>();
    private final Supplier<SortedMap<String, Map<TopicPartition, Long>>> byGroup = Suppliers.memoize(this::read);

    GroupPositions(Admin admin, Consumer<String> notes) {
        this.admin = admin;
        this.notes = notes;
    }

    /** The groups that have a position in any partition of the topic. */
    Map<String, Map<TopicPartition, Long>> readersOf(String topic) {
        return Maps.filterValues(
                byGroup.get(),
                positions -> positions.keySet().stream()
                        .anyMatch(partition -> partition.topic().equals(topic)));
    }

    /** The lowest known position of these groups; Long.MAX_VALUE if there is none. */
    long firstUnfinished(List<String> groups, TopicPartition partition) {
        return groups.stream()
                .mapToLong(group -> byGroup.get().getOrDefault(group, Map.of()).getOrDefault(partition, Long.MAX_VALUE))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private SortedMap<String, Map<TopicPartition, Long>> read() {
        SortedMap<String, Map<TopicPartition, Long>> positions = new TreeMap<>();
        attempt(() -> {
            ConsumerGroupListings consumers = admin.groups().listConsumerGroups(List.of());
            consumers.errors().forEach(error -> problems.add(error.code().name()));
            consumers
                    .groups()
                    .forEach(listed -> attempt(() -> positions.put(
                            listed.group(),
                            Maps.transformValues(
                                    admin.groups().listConsumerGroupOffsets(listed.group()),
                                    commit -> commit.offset()))));
        });
        attempt(() -> {
            ShareGroupListings shares = admin.shareGroups().listShareGroups();
            shares.errors().forEach(error -> problems.add(error.code().name()));
            shares.memberCounts()
                    .keySet()
                    .forEach(group -> attempt(() -> positions.put(
                            group,
                            Maps.transformValues(
                                    admin.shareGroups()
                                            .describeShareGroup(group)
                                            .partitions(),
                                    ShareGroupDescription.Partition::startOffset))));
        });
        if (!problems.isEmpty()) {
            notes.accept("more groups may not have read these records, because some cannot be described: "
                    + String.join(", ", problems));
        }
        return positions;
    }

    private void attempt(Runnable request) {
        try {
            request.run();
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.UNSUPPORTED_VERSION) { // a feature level without share groups
                problems.add(e.error().code().name());
            }
        }
    }
}
