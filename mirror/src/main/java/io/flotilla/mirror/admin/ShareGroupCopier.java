package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.ConfigMapping;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.GroupComparison;
import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.ShareGroupComparison;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.Queues;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** One pass over the source's share groups: copies their start offsets and configs. */
final class ShareGroupCopier {
    private final Pass pass;
    private final ShareGroupComparison comparison;
    private final Selection selection;
    private final Set<String> queueGroups = new TreeSet<>();

    ShareGroupCopier(Pass pass, GroupComparison groups) {
        this.pass = pass;
        this.comparison = new ShareGroupComparison(groups);
        this.selection = Selection.of(pass.mirror().settings());
        Maps.filterKeys(groups.progress().topics(), groups.topics()::contains)
                .values()
                .forEach(topic -> queueGroups.addAll(Queues.retainingGroups(topic.configs())));
    }

    Set<String> queueGroups() {
        return queueGroups;
    }

    /** A queue's group is part of the queue, whatever the pattern says. */
    boolean isSelected(String group) {
        return selection.group(group) || queueGroups.contains(group);
    }

    CompletableFuture<Void> copy(Map<String, Source.Group> listed) {
        Set<String> groups = Sets.union(Sets.filter(listed.keySet(), this::isSelected), queueGroups);
        return AsyncTask.forEach(
                Iterables.partition(groups, OffsetCopier.GROUPS_PER_CALL),
                batch -> pass.source()
                        .startOffsets(batch.stream().filter(listed::containsKey).toList())
                        .thenCompose(starts -> pass.source()
                                .configs(ConfigResource.Type.GROUP, batch)
                                .thenCompose(configs -> AsyncTask.forEach(
                                        batch,
                                        id -> pass.attempt(
                                                Difference.JOBS.of(id),
                                                "group " + id,
                                                copyGroup(id, listed.get(id), starts, configs))))));
    }

    private CompletableFuture<Void> copyGroup(
            String id,
            Source.@Nullable Group listed,
            Source.Results<Map<PartitionName, Long>> starts,
            Source.Results<Config> configs) {
        Map<PartitionName, Long> source = starts.values().getOrDefault(id, Map.of());
        if (!starts.errors().containsKey(id)
                && !queueGroups.contains(id)
                && source.keySet().stream().noneMatch(comparison.groups()::covers)) {
            return AsyncTask.done();
        }
        String error = starts.errors().getOrDefault(id, configs.errors().get(id));
        if (error != null) {
            return CompletableFuture.failedFuture(SourceErrors.exception(error));
        }
        if (listed != null && pass.mode().isPromotion()) {
            comparison.checkStopped(listed, pass.findings());
        }
        return startOffsets(id).thenCompose(here -> {
            List<CopiedOffset> changes = comparison.compare(id, here, source, pass.findings());
            if (!pass.mode().applies()) {
                return AsyncTask.done();
            }
            return (isInUse(id, here.keySet())
                            ? AsyncTask.done()
                            : configure(
                                    id, Objects.requireNonNull(configs.values().get(id))))
                    .thenCompose(done -> OffsetWriter.store(pass, Map.of(id, changes), true));
        });
    }

    /** A group that is in use here keeps its configs. */
    private boolean isInUse(String group, Set<PartitionName> partitions) {
        return !partitions.stream().allMatch(comparison.groups()::isCopied)
                || comparison.groups().progress().topics().values().stream()
                        .anyMatch(topic -> !topic.isMirrored()
                                && Queues.retainingGroups(topic.configs()).contains(group));
    }

    private CompletableFuture<Map<PartitionName, Long>> startOffsets(String group) {
        var request = DescribeShareGroupRequest.newBuilder().setGroup(group).build();
        return pass.task()
                .call(pass.local().shares().describeStored(request, pass.task().caller()))
                .handle((response, failure) -> {
                    Map<PartitionName, Long> offsets = new TreeMap<>();
                    if (failure == null) {
                        response.getPartitionsList()
                                .forEach(each -> offsets.put(
                                        new PartitionName(each.getTopic(), each.getPartition()),
                                        each.getStartOffset()));
                    } else if (StatusErrors.ofFailure(failure).code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                        throw StatusErrors.ofFailure(failure).exception();
                    }
                    return offsets;
                });
    }

    private CompletableFuture<Void> configure(String group, Config source) {
        Map<String, String> configs = ConfigMapping.shareGroup(
                group, source, comparison.groups().progress().topics().keySet(), pass.findings());
        Map<String, String> current = pass.local().image().groupOverrides(group);
        var request = AlterConfigsRequest.newBuilder();
        var alteration = request.addAlterationsBuilder();
        alteration
                .getResourceBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(group);
        for (GroupConfigKey key : GroupConfigKey.values()) {
            if (!Objects.equals(configs.get(key.key()), current.get(key.key()))) {
                var change = alteration.addChangesBuilder().setKey(key.key());
                Optional.ofNullable(configs.get(key.key())).ifPresent(change::setValue);
            }
        }
        if (alteration.getChangesCount() == 0) {
            return AsyncTask.done();
        }
        return pass.task()
                .call(pass.local()
                        .admin()
                        .alterConfigs(request.build(), pass.task().caller()))
                .thenAccept(response -> {
                    var result = response.getResults(0);
                    if (result.hasError()) {
                        pass.findings()
                                .difference(
                                        Difference.CONFIG.of(group),
                                        "group " + group,
                                        result.getError().getMessage(),
                                        "set its configs after the promotion");
                    }
                });
    }
}
