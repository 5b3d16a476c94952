package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.ConfigMapping;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.ShareGroupComparison;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;

/** Copies the configs of share groups, and reports those that it may not change. */
record ShareGroupConfigCopier(Pass pass, ShareGroupComparison comparison) {
    /** @param keep whether the group's configs here must stay as they are */
    CompletableFuture<Void> copy(String group, Config source, boolean keep) {
        var image = pass.local().image();
        // An operator may have created the dead-letter topic here, and set it.
        Set<String> own = Sets.intersection(
                Set.of(image.shareGroupConfig(group).deadLetterTopic()),
                image.topics().byName().keySet());
        Map<String, String> wanted = ConfigMapping.shareGroup(
                group, source, Sets.union(mirrored(), own), image.featureLevel(), pass.findings());
        if (!pass.mirror().copiesSchemas()) {
            ConfigMapping.checkFilterWithoutSchemas(group, wanted, pass.findings());
        }
        if (keep || pass.mode() == Pass.Mode.VERIFY) {
            comparison.compareConfigs(group, wanted, image);
            return AsyncTask.done();
        }
        return pass.mode().applies() ? store(group, wanted) : AsyncTask.done();
    }

    /** Nothing ties such a group to the mirror's topics, so one that has configs or a state here is only compared. */
    CompletableFuture<Void> copyUnstarted(
            Predicate<String> unstarted, Function<String, CompletableFuture<Boolean>> hasState) {
        if (pass.mode() == Pass.Mode.SYNC) {
            return AsyncTask.done();
        }
        return pass.source()
                .configuredGroups()
                .thenCompose(all -> AsyncTask.forEach(
                        Iterables.partition(all.stream().filter(unstarted).toList(), OffsetCopier.GROUPS_PER_CALL),
                        batch -> withoutQueues(batch).thenCompose(ids -> copyBatch(ids, hasState))));
    }

    /** A queue's group is copied with its topic, or not at all. */
    private CompletableFuture<Set<String>> withoutQueues(List<String> groups) {
        Set<String> rest = new TreeSet<>(groups);
        comparison
                .groups()
                .progress()
                .topics()
                .values()
                .forEach(topic -> Queues.retainingGroups(topic.configs()).forEach(rest::remove));
        return pass.source()
                .configs(ConfigResource.Type.TOPIC, List.copyOf(rest))
                .thenApply(topics -> {
                    topics.values().forEach((name, config) -> {
                        var entry = config.get(TopicConfigKey.RETENTION_SHARE_GROUPS.key());
                        if (entry != null && entry.value() != null) {
                            Queues.retainingGroups(Map.of(entry.name(), entry.value()))
                                    .forEach(rest::remove);
                        }
                    });
                    return rest;
                });
    }

    private CompletableFuture<Void> copyBatch(
            Set<String> groups, Function<String, CompletableFuture<Boolean>> hasState) {
        return pass.source().configs(ConfigResource.Type.GROUP, groups).thenCompose(configs -> {
            configs.errors()
                    .forEach((id, error) -> pass.findings()
                            .difference(
                                    Difference.CONFIG.of(id),
                                    "group " + id,
                                    "its configs cannot be read: " + error,
                                    "allow the mirror's user DESCRIBE_CONFIGS on it, or exclude it with --groups"));
            var shares = Maps.filterValues(
                    configs.values(), config -> config.entries().stream().anyMatch(ConfigMapping::isShareOverride));
            return AsyncTask.forEach(shares.entrySet(), group -> {
                String id = group.getKey();
                boolean configured = !pass.local().image().groupOverrides(id).isEmpty();
                return pass.attempt(
                        Difference.CONFIG.of(id),
                        "group " + id,
                        hasState.apply(id).thenCompose(used -> copy(id, group.getValue(), used || configured)));
            });
        });
    }

    private Set<String> mirrored() {
        return comparison.groups().progress().topics().keySet();
    }

    private CompletableFuture<Void> store(String group, Map<String, String> configs) {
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
