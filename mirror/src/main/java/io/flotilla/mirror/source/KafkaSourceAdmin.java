package io.flotilla.mirror.source;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.GroupOffsets;
import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Source;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;

/** Describes a source through Kafka's admin client. Each call blocks one of the threads. */
public record KafkaSourceAdmin(SourceCluster source, Executor threads) implements SourceAdmin {
    @Override
    public CompletableFuture<Source.Cluster> cluster() {
        return call(source::cluster);
    }

    @Override
    public CompletableFuture<SortedSet<String>> topicNames() {
        return call(source::topicNames);
    }

    @Override
    public CompletableFuture<SortedMap<String, Source.Topic>> topics(Collection<String> names) {
        return call(() -> new TreeMap<>(Maps.transformValues(source.describe(names), SourceCluster::topic)));
    }

    @Override
    public CompletableFuture<Source.Results<Config>> configs(ConfigResource.Type type, Collection<String> names) {
        return call(() -> {
            var calls = source.configs(type, names);
            return each(names, name -> source.get(Objects.requireNonNull(calls.get(name))));
        });
    }

    @Override
    public CompletableFuture<Map<PartitionName, Source.Log>> logs(Collection<PartitionName> partitions) {
        return call(() -> {
            var wanted = partitions.stream()
                    .map(each -> new TopicPartition(each.topic(), each.number()))
                    .toList();
            var starts = source.offsets(wanted, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
            // In this order, a record that is written meanwhile does not look like an open transaction.
            var ends = source.offsets(wanted, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
            Map<PartitionName, Source.Log> logs = new TreeMap<>();
            source.offsets(wanted, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED)
                    .forEach((partition, stable) -> logs.put(
                            name(partition),
                            new Source.Log(
                                    Objects.requireNonNull(starts.get(partition)),
                                    stable,
                                    Math.max(stable, Objects.requireNonNull(ends.get(partition))))));
            return logs;
        });
    }

    @Override
    public CompletableFuture<Source.Results<Source.Group>> groups() {
        return call(() -> {
            var listing = source.admin().listGroups();
            var groups = new Source.Results<Source.Group>();
            for (GroupListing group : source.get(listing.valid())) {
                var hasMembers = group.groupState().map(state -> state != GroupState.EMPTY && state != GroupState.DEAD);
                groups.values().put(group.groupId(), new Source.Group(group.groupId(), type(group), hasMembers));
            }
            try {
                source.get(listing.all());
            } catch (FlotillaException e) {
                groups.errors().put("the source's groups", e.error().message());
            }
            return groups;
        });
    }

    @Override
    public CompletableFuture<Collection<String>> configuredGroups() {
        return call(source::configuredGroups);
    }

    private static Source.GroupType type(GroupListing group) {
        return switch (group.type().orElse(GroupType.CLASSIC)) {
            case SHARE -> Source.GroupType.SHARE;
            case STREAMS -> Source.GroupType.STREAMS;
            default ->
                group.protocol().equals("consumer") || group.protocol().isEmpty()
                        ? Source.GroupType.CONSUMER
                        : Source.GroupType.OTHER;
        };
    }

    @Override
    public CompletableFuture<Source.Results<GroupOffsets>> offsets(
            Collection<Source.Group> groups, boolean withActivity) {
        return call(() -> {
            Map<String, Source.Group> byId = Maps.uniqueIndex(groups, Source.Group::id);
            var specs = Maps.toMap(byId.keySet(), id -> new ListConsumerGroupOffsetsSpec());
            var committed = source.admin().listConsumerGroupOffsets(specs);
            if (!withActivity) {
                return each(byId.keySet(), id -> new GroupOffsets(read(committed, id), false, Set.of(), Set.of()));
            }
            var stable = source.admin()
                    .listConsumerGroupOffsets(specs, new ListConsumerGroupOffsetsOptions().requireStable(true));
            // A running group may not have committed yet.
            var running = source.admin()
                    .describeConsumerGroups(Maps.filterValues(
                                    byId,
                                    group -> group.type() == Source.GroupType.CONSUMER
                                            && group.hasMembers().orElse(true))
                            .keySet())
                    .describedGroups();
            return each(byId.keySet(), id -> {
                var offsets = read(committed, id);
                var members =
                        Optional.ofNullable(running.get(id)).map(source::get).map(ConsumerGroupDescription::members);
                return new GroupOffsets(
                        offsets,
                        members.map(all -> !all.isEmpty())
                                .or(Objects.requireNonNull(byId.get(id))::hasMembers)
                                .orElse(false),
                        members.orElse(List.of()).stream()
                                .flatMap(member -> member.assignment().topicPartitions().stream())
                                .map(KafkaSourceAdmin::name)
                                .collect(Collectors.toSet()),
                        // Kafka's client omits an unstable offset.
                        Sets.symmetricDifference(
                                        offsets.entrySet(), read(stable, id).entrySet())
                                .stream()
                                .map(Map.Entry::getKey)
                                .collect(Collectors.toSet()));
            });
        });
    }

    private Map<PartitionName, GroupOffsets.Offset> read(ListConsumerGroupOffsetsResult result, String group) {
        Map<PartitionName, GroupOffsets.Offset> offsets = new TreeMap<>();
        source.get(result.partitionsToOffsetAndMetadata(group)).forEach((partition, offset) -> {
            if (offset != null) {
                offsets.put(name(partition), new GroupOffsets.Offset(offset.offset(), offset.metadata(), false));
            }
        });
        return offsets;
    }

    @Override
    public CompletableFuture<Source.Results<Map<PartitionName, Source.ShareStart>>> startOffsets(
            Collection<String> groups) {
        return call(() -> {
            var result =
                    source.admin().listShareGroupOffsets(Maps.toMap(groups, id -> new ListShareGroupOffsetsSpec()));
            return each(groups, id -> {
                Map<PartitionName, Source.ShareStart> offsets = new TreeMap<>();
                source.get(result.partitionsToOffsetInfo(id)).forEach((partition, start) -> {
                    if (start != null && start.startOffset() >= 0) {
                        offsets.put(name(partition), new Source.ShareStart(start.startOffset(), start.lag()));
                    }
                });
                return offsets;
            });
        });
    }

    @Override
    public CompletableFuture<Optional<ExportedShareState>> shareState(String clusterId, ExportShareState request) {
        return call(() -> source.shareState(clusterId, request));
    }

    @Override
    public CompletableFuture<Collection<AclBinding>> acls() {
        return call(() ->
                source.get(source.admin().describeAcls(AclBindingFilter.ANY).values()));
    }

    @Override
    public void close() {
        source.close();
    }

    private <T> CompletableFuture<T> call(Supplier<T> blocking) {
        return CompletableFuture.supplyAsync(blocking, threads);
    }

    private static <T> Source.Results<T> each(Collection<String> names, Function<String, T> read) {
        var results = new Source.Results<T>();
        for (String name : names) {
            try {
                results.values().put(name, read.apply(name));
            } catch (FlotillaException e) {
                results.errors().put(name, e.error().message());
            }
        }
        return results;
    }

    private static PartitionName name(TopicPartition partition) {
        return new PartitionName(partition.topic(), partition.partition());
    }
}
