package io.flotilla.sim.source;

import io.flotilla.mirror.compare.GroupOffsets;
import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.Sources;
import io.flotilla.mirror.source.Task;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.config.ConfigResource;

/** One broker's admin client of the model source. A call may fail, as a whole or for one resource, or respond late. */
record ModelAdmin(ModelSource source, Links links, Random random, OsProcess process, Task task) implements SourceAdmin {
    private static final int FAULT_ONE_IN = 100;
    private static final int LATE_MS_MAX = 3_000;

    CompletableFuture<SourceAdmin> open() {
        return call(() -> this);
    }

    @Override
    public CompletableFuture<Source.Cluster> cluster() {
        return call(() -> new Source.Cluster(
                ModelSource.CLUSTER_ID, Sources.parse(ModelSource.BOOTSTRAP_SERVERS), Optional.of(true)));
    }

    @Override
    public CompletableFuture<SortedSet<String>> topicNames() {
        return call(() -> new TreeSet<>(source.listedTopics()));
    }

    @Override
    public CompletableFuture<SortedMap<String, Source.Topic>> topics(Collection<String> names) {
        return call(() -> {
            SortedMap<String, Source.Topic> topics = new TreeMap<>();
            int partitions = source.partitions().size();
            source.listedTopics().stream()
                    .filter(names::contains)
                    .forEach(name -> topics.put(name, new Source.Topic(name, Optional.empty(), partitions)));
            return topics;
        });
    }

    @Override
    public CompletableFuture<Source.Results<Config>> configs(ConfigResource.Type type, Collection<String> names) {
        List<ConfigEntry> entries =
                type == ConfigResource.Type.TOPIC ? List.of(new ConfigEntry("cleanup.policy", "delete")) : List.of();
        return call(() -> each(names, name -> new Config(entries)));
    }

    @Override
    public CompletableFuture<Map<PartitionName, Source.Log>> logs(Collection<PartitionName> partitions) {
        return call(() -> {
            Map<PartitionName, Source.Log> logs = new TreeMap<>();
            for (PartitionName partition : partitions) {
                SourceLog log = source.partitions().get(partition.number());
                logs.put(partition, new Source.Log(log.start(), log.stableEnd(), log.end()));
            }
            return logs;
        });
    }

    @Override
    public CompletableFuture<Source.Results<Source.Group>> groups() {
        return call(() -> each(
                source.groups().stream()
                        .filter(SourceGroup::exists)
                        .map(SourceGroup::id)
                        .toList(),
                id -> new Source.Group(
                        id,
                        Source.GroupType.CONSUMER,
                        Optional.of(source.group(id).hasMembers()))));
    }

    @Override
    public CompletableFuture<Source.Results<GroupOffsets>> offsets(
            Collection<Source.Group> groups, boolean withActivity) {
        return call(() ->
                each(groups.stream().map(Source.Group::id).toList(), id -> describe(source.group(id), withActivity)));
    }

    @Override
    public CompletableFuture<Collection<String>> configuredGroups() {
        return CompletableFuture.completedFuture(List.of());
    }

    private GroupOffsets describe(SourceGroup group, boolean withActivity) {
        Map<PartitionName, GroupOffsets.Offset> offsets = new TreeMap<>();
        Set<PartitionName> all = new TreeSet<>();
        Set<PartitionName> pending = new TreeSet<>();
        for (int number = 0; number < source.partitions().size(); number++) {
            var partition = new PartitionName(ModelSource.TOPIC, number);
            all.add(partition);
            group.offset(number)
                    .ifPresent(commit ->
                            offsets.put(partition, new GroupOffsets.Offset(commit.offset(), commit.metadata(), false)));
            if (withActivity && group.isPending(number)) {
                pending.add(partition);
            }
        }
        boolean hasMembers = withActivity && group.hasMembers();
        return new GroupOffsets(offsets, hasMembers, hasMembers ? all : Set.of(), pending);
    }

    /** The model has no share groups. */
    @Override
    public CompletableFuture<Source.Results<Map<PartitionName, Source.ShareStart>>> startOffsets(
            Collection<String> groups) {
        return call(() -> each(groups, id -> Map.of()));
    }

    @Override
    public CompletableFuture<Optional<ExportedShareState>> shareState(String clusterId, ExportShareState request) {
        return call(Optional::empty);
    }

    @Override
    public CompletableFuture<Collection<AclBinding>> acls() {
        return call(List::of);
    }

    @Override
    public void close() {}

    private <T> Source.Results<T> each(Collection<String> names, Function<String, T> read) {
        var results = new Source.Results<T>();
        for (String name : names) {
            if (drawFault()) {
                results.errors().put(name, "its broker is not available");
            } else {
                results.values().put(name, read.apply(name));
            }
        }
        return results;
    }

    /** Reads when the request arrives, so the response can be outdated. */
    private <T> CompletableFuture<T> call(Supplier<T> read) {
        var response = new CompletableFuture<T>();
        process.at(links.delayNanos(process.node(), ModelSource.HOST), () -> {
            T value = read.get();
            long lateNanos = drawFault() ? random.nextInt(LATE_MS_MAX) * World.MS : 0;
            process.at(lateNanos + links.delayNanos(ModelSource.HOST, process.node()), () -> response.complete(value));
        });
        return response.thenApply(value -> {
            task.checkCancelled();
            if (!links.isOpenBothWays(ModelSource.HOST, process.node()) || drawFault()) {
                throw SourceErrors.exception("the connection was closed");
            }
            return value;
        });
    }

    private boolean drawFault() {
        return !source.isHealed() && random.nextInt(FAULT_ONE_IN) == 0;
    }
}
