package io.flotilla.server.metrics;

import io.flotilla.broker.request.api.group.GroupLag;
import io.flotilla.broker.request.api.group.GroupLagCollector;
import io.flotilla.broker.request.api.share.ShareLag;
import io.flotilla.broker.request.api.share.ShareLagCollector;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lag of the consumer groups and share groups that this broker coordinates, measured at each scrape. Thread-safe.
 */
public final class GroupLagMetrics implements MetricGroup {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLagMetrics.class);

    /** Well below Prometheus's default scrape timeout of 10 s. */
    private static final long WAIT_MS = 4_000;

    private static final double MS_PER_SECOND = 1_000;

    private final GroupLagCollector lags;
    private final ShareLagCollector shareLags;

    public GroupLagMetrics(GroupLagCollector lags, ShareLagCollector shareLags) {
        this.lags = lags;
        this.shareLags = shareLags;
    }

    @Override
    public void read(Readings readings) {
        // Both run at once, so that an unresponsive leader delays the scrape only once.
        CompletableFuture<List<ShareLag>> shares = shareLags.measure();
        Map<List<String>, List<GroupLag>> byTopic = new LinkedHashMap<>();
        for (GroupLag lag : await(lags.measure())) {
            byTopic.computeIfAbsent(List.of(lag.group(), lag.topic()), any -> new ArrayList<>())
                    .add(lag);
        }
        byTopic.forEach((of, lags) -> {
            Map<String, String> labels = Map.of("group", of.get(0), "topic", of.get(1));
            long records = lags.stream().mapToLong(GroupLag::records).sum();
            long ageMs = lags.stream().mapToLong(GroupLag::ageMs).max().orElse(0);
            readings.gauge("consumer_group_lag", "Records that a group has yet to consume.", labels, records);
            readings.gauge(
                    "consumer_group_lag_seconds",
                    "Age of the oldest record that a group has yet to consume.",
                    labels,
                    ageMs / MS_PER_SECOND);
        });
        MetadataImage image = shareLags.image().get();
        for (ShareLag lag : await(shares)) {
            SharePartitionDescription counts = lag.partition();
            Map<String, String> labels = Map.of(
                    "group",
                    lag.group(),
                    "topic",
                    counts.getTopic(),
                    "partition",
                    Integer.toString(counts.getPartition()));
            boolean paused = image.shareGroupConfig(lag.group()).paused();
            readings.gauge("share_group_paused", "1 while delivery is paused.", labels, paused ? 1 : 0);
            read(lag, labels, readings);
        }
    }

    private static void read(ShareLag lag, Map<String, String> labels, Readings readings) {
        SharePartitionDescription counts = lag.partition();
        readings.gauge("share_group_locked", "Records that consumers hold.", labels, counts.getLocked());
        readings.gauge(
                "share_group_waiting", "Records that wait for a delay or a back-off.", labels, counts.getWaiting());
        readings.gauge(
                "share_group_dead_lettering",
                "Failed records that wait for their dead letter, or for a redrive.",
                labels,
                counts.getDeadLettering());
        readings.gauge(
                "share_group_dead_letters_blocked",
                "1 if a config or an ACL prevents dead letters.",
                labels,
                lag.deadLettersBlocked() ? 1 : 0);
        readings.counter(
                "share_group_redelivered_total", "Deliveries after a record's first.", labels, counts.getRedelivered());
        readings.counter(
                "share_group_dead_lettered_total",
                "Records written to the dead-letter topic.",
                labels,
                counts.getDeadLettered());
        readings.counter(
                "share_group_dropped_total",
                "Records discarded for lack of a dead-letter topic.",
                labels,
                counts.getDropped());
        readings.counter("share_group_purged_total", "Records removed by a purge.", labels, counts.getPurged());
        readings.counter(
                "share_group_skipped_total",
                "Records that the group's filter did not select.",
                labels,
                counts.getSkipped());
        readings.counter(
                "share_group_unreadable_total",
                "Records that the group's filter could not read.",
                labels,
                counts.getUnreadable());
        if (counts.hasDepth()) {
            readings.gauge("share_group_depth", "Records that a share group has yet to finish.", labels, (double)
                    counts.getDepth());
            readings.gauge(
                    "share_group_oldest_age_seconds",
                    "Age of the oldest unfinished record that is due.",
                    labels,
                    counts.getOldestAgeMs() / MS_PER_SECOND);
            readings.counter(
                    "share_group_lost_total",
                    "Records deleted from the log before they were finished.",
                    labels,
                    counts.getLost());
        }
    }

    /** Empty on a failure or timeout, so that the scrape still returns the other metrics. */
    private static <T> List<T> await(CompletableFuture<List<T>> measured) {
        try {
            return measured.get(WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("failed to measure group lag", e);
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }
}
