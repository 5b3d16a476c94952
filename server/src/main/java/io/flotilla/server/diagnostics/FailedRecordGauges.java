package io.flotilla.server.diagnostics;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.share.core.ShareGroupSummary;
import io.flotilla.broker.coordinator.share.core.SharePartitionSummary;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Counts, for the health check, the failed records that cannot become dead letters, in the share groups that this
 * broker coordinates. Unlike the groups' metrics, it waits for no other broker. Thread-safe.
 */
public record FailedRecordGauges(
        GroupCoordinatorService coordinator, Supplier<MetadataImage> image, Authorizer authorizer)
        implements MetricGroup {
    static final String WAITING = "share_group_failed_records";
    static final String INCOMPLETE = "share_groups_incomplete";

    /** Leaves time for the rest of the node's report. */
    private static final long WAIT_MS = NodeReporter.TIMEOUT_MS / 2;

    private record Listing(List<ShareGroupSummary> groups, boolean complete) {}

    @Override
    public void read(Readings readings) {
        var pending = new CompletableFuture<Listing>();
        coordinator.<ShareGroupSummary>queryShares(
                (groups, now) -> groups.describeAll(now),
                (groups, errors) -> pending.complete(new Listing(groups, errors.isEmpty())));
        Listing listing = pending.completeOnTimeout(new Listing(List.of(), false), WAIT_MS, TimeUnit.MILLISECONDS)
                .join();
        readings.gauge(INCOMPLETE, "1 if some groups could not be read.", listing.complete() ? 0 : 1);
        MetadataImage metadata = image.get();
        for (ShareGroupSummary group : listing.groups()) {
            long waiting = group.partitions().stream()
                    .filter(partition -> partition.deadLettering() > 0 && isBlocked(metadata, group, partition))
                    .mapToLong(SharePartitionSummary::deadLettering)
                    .sum();
            if (waiting > 0) {
                readings.gauge(WAITING, "Failed records that wait.", Map.of("group", group.group()), (double) waiting);
            }
        }
    }

    /** Otherwise its failed records wait only until their dead letters are written. */
    private boolean isBlocked(MetadataImage metadata, ShareGroupSummary group, SharePartitionSummary partition) {
        var policy = new DeadLetterPolicy(authorizer, metadata, group.group());
        return metadata.topics()
                .withId(partition.id().topic())
                .filter(topic -> policy.target().isEmpty()
                        || policy.problem(List.of(topic.name())).isPresent())
                .isPresent();
    }
}
