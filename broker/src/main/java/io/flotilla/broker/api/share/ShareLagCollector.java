package io.flotilla.broker.api.share;

import io.flotilla.broker.api.group.PartitionLagClient;
import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.security.Authorizer;
import io.flotilla.broker.security.DeadLetterPolicy;
import io.flotilla.broker.share.ShareGroupSummary;
import io.flotilla.broker.share.ShareGroups;
import io.flotilla.broker.share.SharePartitionSummary;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.LagResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures, on demand, the backlog of the share groups that this broker coordinates. It loads no share partition, and
 * so needs no consumer. Thread-safe.
 */
public record ShareLagCollector(
        GroupCoordinatorService coordinator,
        PartitionLagClient leaders,
        Supplier<MetadataImage> image,
        Clock clock,
        Authorizer authorizer) {
    /** Never fails. Omits the groups of offsets partitions that are loading. */
    public CompletableFuture<List<ShareLag>> measure() {
        var stored = new CompletableFuture<List<ShareGroupSummary>>();
        coordinator.queryShares(ShareGroups::describeAll, (groups, errors) -> stored.complete(groups));
        return stored.thenCompose(groups -> leaders.measure(groups.stream()
                        .flatMap(group -> group.partitions().stream())
                        .flatMap(partition -> Stream.of(start(partition), next(partition)))
                        .toList())
                .thenApply(logs -> lags(groups, logs)));
    }

    private List<ShareLag> lags(
            List<ShareGroupSummary> groups, Map<PartitionLagClient.PartitionOffset, LagResult> logs) {
        MetadataImage metadata = image.get();
        List<ShareLag> lags = new ArrayList<>();
        for (ShareGroupSummary group : groups) {
            var policy = new DeadLetterPolicy(authorizer, metadata, group.group());
            long delayMs = Math.max(0, metadata.shareGroupConfig(group.group()).delayMs());
            for (SharePartitionSummary stored : group.partitions()) {
                LagResult atStart = logs.get(start(stored));
                LagResult atNext = logs.get(next(stored));
                Optional<ShareLag.Backlog> backlog = atStart == null || atNext == null
                        ? Optional.empty()
                        : Optional.of(backlog(stored, atStart.getLogStartOffset(), atNext, delayMs));
                metadata.topics()
                        .withId(stored.id().topic())
                        .ifPresent(topic -> lags.add(new ShareLag(
                                group.group(),
                                topic.name(),
                                stored,
                                backlog,
                                policy.problem(List.of(topic.name())).isPresent())));
            }
        }
        return lags;
    }

    /** The due time of an unscanned record is unknown, and is estimated as its append time plus the group's delay. */
    private ShareLag.Backlog backlog(SharePartitionSummary stored, long logStart, LagResult unscanned, long delayMs) {
        long nowMs = clock.wallMs();
        // The summary cannot tell how many unfinished records are deleted unless all are. Locked ones are not lost.
        int deleted = logStart >= stored.nextOffset() ? stored.unfinished() - stored.locked() : 0;
        int unfinished = stored.unfinished() - deleted;
        long firstUnscanned = Math.max(logStart, stored.nextOffset());
        long scannedAgeMs = unfinished == 0 ? 0 : nowMs - stored.oldestSinceMs().orElse(nowMs);
        return new ShareLag.Backlog(
                unfinished + Math.max(0, unscanned.getLogEndOffset() - firstUnscanned),
                Math.max(0, Math.max(scannedAgeMs, unscanned.getAgeMs() - delayMs)),
                stored.progress().getLost() + deleted + firstUnscanned - stored.nextOffset());
    }

    private static PartitionLagClient.PartitionOffset start(SharePartitionSummary stored) {
        return new PartitionLagClient.PartitionOffset(stored.id(), stored.startOffset());
    }

    private static PartitionLagClient.PartitionOffset next(SharePartitionSummary stored) {
        return new PartitionLagClient.PartitionOffset(stored.id(), stored.nextOffset());
    }
}
