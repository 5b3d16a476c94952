package io.flotilla.sim.queue;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.queue.OrderFilter.Result;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A group delivers or keeps only records that one of its filters selects. It finishes a record without a delivery only
 * if one of them does not, and counts exactly those as skipped. A record that the filter cannot read fails without a
 * delivery, and no other does. The group loses none. The filters that count for a record are those from the oldest
 * metadata that any broker had when the record was published. A bound queue's filter selects all of its redriven jobs,
 * except for those that it could not read. The queue need not get the records that predate its binding.
 */
final class DeliveredOrSkipped implements QueuePredicate {
    private static final String UNREADABLE_HEADER = "__dlq.errors.unreadable";

    private final ClusterView cluster;
    private final QueueLogs logs;
    private final Consumer<String> count;

    /** By the first eight bytes of the value. */
    private final Map<Long, Published> published = new HashMap<>();

    /** By revision, all that the controller or a broker has had. */
    private final NavigableMap<Long, MetadataImage> images = new TreeMap<>();

    /** Of {@link Order#SCHEMA}; 0 until it is registered. */
    int schemaId;

    private record Published(Order order, long revision) {}

    /** An order, and the filters with which a group can have scanned it. */
    record Scanned(Order order, List<String> filters) {
        @Override
        public String toString() {
            return order + " under the filters " + filters;
        }
    }

    DeliveredOrSkipped(ClusterView cluster, QueueLogs logs, Consumer<String> count) {
        this.cluster = cluster;
        this.logs = logs;
        this.count = count;
    }

    /** Gives a record that is about to be published a new order. */
    void fill(PublishRecord.Builder record, Random random) {
        Order order = Order.drawn(random, schemaId != 0);
        order.writeTo(record, published.size() + 1, schemaId);
        published.put(record.getValue().asReadOnlyByteBuffer().getLong(), new Published(order, observeImages()));
    }

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        observeImages();
    }

    /** Returns the oldest revision in use. */
    private long observeImages() {
        MetadataImage committed = cluster.controller().image();
        images.putIfAbsent(committed.revision(), committed);
        long oldest = committed.revision();
        for (NodeView node : cluster.nodes()) {
            MetadataImage applied = node.applied();
            if (applied.revision() > 0) {
                images.putIfAbsent(applied.revision(), applied);
                oldest = Math.min(oldest, applied.revision());
            }
        }
        return oldest;
    }

    @Override
    public void delivered(Delivery delivery) {
        withScanned(delivery.record, scanned -> {
            check(mayYield(Result.SELECTED, scanned), "%s is not selected: %s", delivery, scanned);
            if (!scanned.filters.contains("")) {
                count.accept("deliveries through a filter");
            }
        });
    }

    @Override
    public void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        if (!queue.group.isOfLetters()) {
            checkUnfinished(queue);
            checkFinished(queue, change);
        }
    }

    private void checkUnfinished(SharePartitionHistory queue) {
        check(
                queue.progress().getLost() <= queue.keptFrom,
                "%s has lost %d records",
                queue,
                queue.progress().getLost());
        for (var entry : queue.unfinished().entrySet()) {
            RecordHistory record = queue.record(entry.getKey());
            if (!record.selected && hasFailedWithoutDelivery(entry.getValue())) {
                record.selected = true;
                record.unreadable = true;
                count.accept("unreadable records");
                withScanned(
                        record,
                        scanned -> check(
                                mayYield(Result.UNREADABLE, scanned),
                                "%s has failed, but is readable: %s",
                                record,
                                scanned));
            } else if (!record.selected) {
                record.selected = true;
                withScanned(
                        record,
                        scanned -> check(
                                mayYield(Result.SELECTED, scanned),
                                "%s is kept, but not selected: %s",
                                record,
                                scanned));
            }
        }
    }

    private void checkFinished(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        List<RecordHistory> undelivered = change.finished().stream()
                .filter(each -> !isDelivered(each) && (!each.unreadable || queue.isRedriven()))
                .toList();
        List<RecordHistory> skipped = undelivered.stream()
                .filter(each -> !mayBeAcknowledged(each) && !each.predatesBinding)
                .toList();
        check(
                skipped.size() <= change.skipped() && change.skipped() <= undelivered.size(),
                "%s counts %d more records as skipped, but has finished these without a delivery: %s",
                queue,
                change.skipped(),
                undelivered.stream().map(each -> each.offset).toList());
        (change.skipped() == skipped.size() ? skipped : undelivered).forEach(each -> each.skipped = true);
        skipped.forEach(record -> withScanned(record, scanned -> checkSkipped(record, scanned)));
        if (change.rewound()) {
            count.accept("rewinds");
        }
    }

    private static boolean hasFailedWithoutDelivery(ShareRun run) {
        return run.getState() == ShareState.SHARE_STATE_DEAD_LETTERING
                && run.getDeliveries() == 0
                && run.getLockId() == 0;
    }

    /** A delivery that the last leader has not stored does not count: the next one may scan with another filter. */
    private static boolean isDelivered(RecordHistory record) {
        return record.storedAsDelivered
                || record.deliveries.stream().anyMatch(each -> each.stateEpoch() == record.queue.stateEpoch());
    }

    /** The history does not decode the locks of parked records, so it cannot tell whether their receipts are valid. */
    private static boolean mayBeAcknowledged(RecordHistory record) {
        return record.selected && (record.accepted || record.rejected);
    }

    private void checkSkipped(RecordHistory record, Scanned scanned) {
        check(mayYield(Result.SKIPPED, scanned), "%s was skipped, but is selected or unreadable: %s", record, scanned);
        check(!record.selected || record.unreadable, "%s was skipped after it had been selected", record);
        count.accept("records skipped");
        if (scanned.filters.size() == 1) {
            count.accept("records skipped under a single filter");
        }
        if (scanned.order.encoding() != Order.Encoding.JSON
                && scanned.filters.stream().allMatch(text -> text.contains("$value"))) {
            count.accept("records skipped by their schema");
        }
        if (!record.deliveries.isEmpty()) {
            count.accept("records skipped after a delivery that was not stored");
        }
    }

    private boolean mayYield(Result result, Scanned scanned) {
        boolean keepsSchema = logs.committed
                .partitionOf(InternalTopics.SCHEMAS, "")
                .map(logs.committed::isIntact)
                .orElse(true);
        return scanned.filters.stream()
                .map(OrderFilter::of)
                .anyMatch(
                        filter -> Stream.of(scanned.order, keepsSchema ? scanned.order : scanned.order.withoutSchema())
                                .anyMatch(order -> filter.apply(order) == result));
    }

    /** Runs the check once the record is known, with the configs until now. */
    void withScanned(RecordHistory record, Consumer<Scanned> check) {
        long revision = cluster.controller().image().revision();
        logs.defer(List.of(record.queue.partition), () -> {
            GroupPlan group = record.queue.group;
            StoredBatch batch =
                    logs.history(record.queue).committedAt(record.offset).orElseThrow();
            Published source = Objects.requireNonNull(published.get(batch.valueAt(record.offset)));
            boolean redriven = logs.partitions(group.name()).contains(record.queue.partition);
            List<String> filters = redriven && !wasUnreadable(batch, record.offset)
                    ? List.of("")
                    : images.subMap(source.revision, true, revision, true).values().stream()
                            .map(image -> image.groupOverrides(group.name()))
                            .filter(configs -> !group.isBound() || !configs.isEmpty())
                            .map(configs -> configs.getOrDefault(OrderFilter.KEY, ""))
                            .distinct()
                            .toList();
            check.accept(new Scanned(source.order, filters));
        });
    }

    private static boolean wasUnreadable(StoredBatch batch, long offset) {
        RecordReader stored = RecordReader.of(batch.view());
        while (stored.next()) {
            if (stored.offset() == offset) {
                return stored.headers().stream().anyMatch(header -> header.key().equals(UNREADABLE_HEADER));
            }
        }
        return false;
    }
}
