package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.GroupComparison;
import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.ShareGroupComparison;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.Queues;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.ListedShareGroup;
import io.flotilla.proto.v1.SharePartitionDescription;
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

/** One pass over the source's share groups: copies their configs, and their states or start offsets. */
final class ShareGroupCopier {
    private final Pass pass;
    private final ShareGroupComparison comparison;
    private final Selection selection;
    private final Set<String> queueGroups = new TreeSet<>();
    private final Set<String> promotedQueueGroups = new TreeSet<>();

    /** The source's groups, less the share groups that turn out to have read no topic. */
    private final Set<String> started = new TreeSet<>();

    private final ShareGroupConfigCopier configCopier;

    ShareGroupCopier(Pass pass, GroupComparison groups) {
        this.pass = pass;
        this.comparison = new ShareGroupComparison(groups, pass.findings());
        this.configCopier = new ShareGroupConfigCopier(pass, comparison);
        this.selection = Selection.of(pass.mirror().settings());
        Maps.filterKeys(groups.progress().topics(), groups.topics()::contains)
                .values()
                .forEach(topic -> queueGroups.addAll(Queues.retainingGroups(topic.configs())));
        groups.progress().topics().values().stream()
                .filter(topic -> !topic.isMirrored())
                .forEach(topic -> promotedQueueGroups.addAll(Queues.retainingGroups(topic.configs())));
    }

    Set<String> queueGroups() {
        return queueGroups;
    }

    /** A queue's group is part of the queue, whatever the pattern says. */
    boolean isSelected(String group) {
        return selection.group(group) || queueGroups.contains(group);
    }

    CompletableFuture<Void> copy(Map<String, Source.Group> all) {
        started.addAll(all.keySet());
        Map<String, Source.Group> listed = Maps.filterValues(all, group -> group.type() == Source.GroupType.SHARE);
        Set<String> groups = Sets.union(Sets.filter(listed.keySet(), this::isSelected), queueGroups);
        return AsyncTask.forEach(
                        Iterables.partition(groups, OffsetCopier.GROUPS_PER_CALL),
                        batch -> pass.source()
                                .configs(ConfigResource.Type.GROUP, batch)
                                .thenCompose(configs -> AsyncTask.forEach(
                                        batch, id -> attempt(id, copyGroup(id, listed.get(id), configs)))))
                .thenCompose(done -> followDeletions(groups))
                .thenCompose(done -> configCopier.copyUnstarted(
                        id -> selection.group(id) && !started.contains(id),
                        id -> describe(id).thenApply(here -> !here.isEmpty())));
    }

    private CompletableFuture<Void> attempt(String id, CompletableFuture<Void> step) {
        return pass.attempt(Difference.JOBS.of(id), "group " + id, step);
    }

    private CompletableFuture<Void> copyGroup(
            String id, Source.@Nullable Group listed, Source.Results<Config> configs) {
        var states = new ShareStateCopier(pass, comparison, id);
        return states.readHeads().thenCompose(source -> {
            if (source.isEmpty()) {
                return copyStarts(id, listed, configs);
            }
            if (source.get().getSlicesCount() == 0) {
                started.remove(id);
            }
            return prepare(id, listed, comparison.heads(source.get()).keySet(), configs)
                    .thenCompose(done -> states.copy(source.get()))
                    .thenCompose(done -> describe(id))
                    .thenAccept(
                            here -> comparison.checkCopy(id, here, pass.mode().isPromotion()));
        });
    }

    private CompletableFuture<Void> copyStarts(
            String id, Source.@Nullable Group listed, Source.Results<Config> configs) {
        return pass.source().startOffsets(List.of(id)).thenCompose(starts -> {
            Map<PartitionName, Source.ShareStart> source = require(starts, id);
            if (source.isEmpty()) {
                started.remove(id);
            }
            return prepare(id, listed, source.keySet(), configs)
                    .thenCompose(done -> describe(id))
                    .thenCompose(here -> {
                        List<CopiedOffset> changes = comparison.compareStarts(
                                id, Maps.transformValues(here, SharePartitionDescription::getStartOffset), source);
                        return pass.mode().applies() && !changes.isEmpty()
                                ? OffsetWriter.store(pass, Map.of(id, changes), true)
                                : AsyncTask.done();
                    });
        });
    }

    /** Checks the members and copies the configs, if the group reads any of the topics in the source. */
    private CompletableFuture<Void> prepare(
            String id, Source.@Nullable Group listed, Set<PartitionName> read, Source.Results<Config> configs) {
        if (!queueGroups.contains(id) && read.stream().noneMatch(comparison.groups()::covers)) {
            return AsyncTask.done();
        }
        Config config = require(configs, id);
        if (listed != null && pass.mode().isPromotion()) {
            comparison.checkStopped(listed);
        }
        return describe(id).thenCompose(here -> configCopier.copy(id, config, isInUse(id, here.keySet())));
    }

    private static <T> T require(Source.Results<T> results, String id) {
        String error = results.errors().get(id);
        if (error != null) {
            throw SourceErrors.exception(error);
        }
        return Objects.requireNonNull(results.values().get(id));
    }

    /** Compares the copied groups that the source no longer lists. */
    private CompletableFuture<Void> followDeletions(Set<String> compared) {
        if (pass.mode() == Pass.Mode.SYNC || !pass.mode().applies()) {
            return AsyncTask.done();
        }
        return pass.task()
                .call(pass.local().shares().list(pass.task().caller()))
                .thenCompose(here -> {
                    here.getErrorsList()
                            .forEach(error -> pass.findings().failed("this cluster's groups", error.getMessage()));
                    return AsyncTask.forEach(
                            here.getGroupsList().stream()
                                    .map(ListedShareGroup::getGroup)
                                    .filter(id -> isSelected(id) && !compared.contains(id))
                                    .toList(),
                            id -> attempt(id, copyUnlisted(id)));
                });
    }

    private CompletableFuture<Void> copyUnlisted(String id) {
        if (!ShareStateCopier.isEnabled(pass)) {
            return describe(id).thenAccept(here -> comparison.checkOnlyHere(id, here.keySet()));
        }
        var states = new ShareStateCopier(pass, comparison, id);
        return states.readHere().thenApply(comparison::heads).thenCompose(here -> {
            CompletableFuture<Optional<ExportedShareState>> heads =
                    here.values().stream().anyMatch(ShareHead::hasOrigin)
                            ? states.readHeads()
                            : CompletableFuture.completedFuture(Optional.empty());
            return heads.thenCompose(source -> {
                if (source.isPresent()) {
                    return states.copy(source.get());
                }
                comparison.checkOnlyHere(id, here.keySet());
                return AsyncTask.done();
            });
        });
    }

    /** A group that is in use here keeps its configs. */
    private boolean isInUse(String group, Set<PartitionName> partitions) {
        return !partitions.stream().allMatch(comparison.groups()::isCopied) || promotedQueueGroups.contains(group);
    }

    private CompletableFuture<Map<PartitionName, SharePartitionDescription>> describe(String group) {
        var request = DescribeShareGroupRequest.newBuilder().setGroup(group).build();
        return pass.task()
                .call(pass.local().shares().describeStored(request, pass.task().caller()))
                .handle((response, failure) -> {
                    Map<PartitionName, SharePartitionDescription> partitions = new TreeMap<>();
                    if (failure == null) {
                        response.getPartitionsList()
                                .forEach(each ->
                                        partitions.put(new PartitionName(each.getTopic(), each.getPartition()), each));
                    } else if (StatusErrors.ofFailure(failure).code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                        throw StatusErrors.ofFailure(failure).exception();
                    }
                    return partitions;
                });
    }
}
