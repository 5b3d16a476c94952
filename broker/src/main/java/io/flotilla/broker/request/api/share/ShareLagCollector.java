package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Measures, on demand, the backlog of the share groups that this broker coordinates. It loads no share partition, and
 * so needs no consumer. Thread-safe.
 */
public record ShareLagCollector(
        GroupCoordinatorService coordinator,
        PartitionLagClient leaders,
        Supplier<MetadataImage> image,
        Authorizer authorizer) {
    /** No quota bounds partitions without state. Past this many, further groups report only those that have state. */
    private static final int UNREAD_MAX = 10_000;

    private record Group(String name, StoredShareGroup stored) {}

    /** Never fails. Omits the groups of offsets partitions that are loading. */
    public CompletableFuture<List<ShareLag>> measure() {
        var stored = new CompletableFuture<List<Group>>();
        coordinator.<Group>queryShares(
                (groups, now) -> groups.describeAll(now).stream()
                        .map(summary -> new Group(summary.group(), ShareAdminHandler.stored(groups, summary, now)))
                        .toList(),
                (groups, errors) -> stored.complete(groups));
        return stored.thenCompose(groups -> measure(groups, image.get()));
    }

    private CompletableFuture<List<ShareLag>> measure(List<Group> groups, MetadataImage metadata) {
        Map<String, Set<TopicId>> retained = groups.isEmpty() ? Map.of() : ShareBacklog.retainedTopics(metadata);
        Map<String, ShareBacklog> backlogs = new TreeMap<>();
        int unread = 0;
        for (Group group : groups) {
            var backlog = new ShareBacklog(metadata, group.name(), group.stored());
            if (unread < UNREAD_MAX) {
                unread += backlog.addUnread(retained.getOrDefault(group.name(), Set.of()));
            }
            backlogs.put(group.name(), backlog);
        }
        var queries = backlogs.values().stream()
                .flatMap(backlog -> backlog.queries().stream())
                .toList();
        return leaders.measure(queries).thenApply(logs -> {
            List<ShareLag> lags = new ArrayList<>();
            backlogs.forEach((group, backlog) -> {
                var policy = new DeadLetterPolicy(authorizer, metadata, group);
                for (SharePartitionDescription partition : backlog.describe(logs)) {
                    lags.add(new ShareLag(
                            group,
                            partition,
                            policy.problem(List.of(partition.getTopic())).isPresent()));
                }
            });
            return lags;
        });
    }
}
