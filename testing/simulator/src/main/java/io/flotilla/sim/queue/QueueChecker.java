package io.flotilla.sim.queue;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.SharePartitionKey;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.ClockHistory;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Relates the workers' deliveries and acknowledgements to the committed records, share state and dead letters, and runs
 * the invariants of share groups on them. Not thread-safe.
 */
public final class QueueChecker implements Predicate {
    private static final String HEADER_PREFIX = "__dlq.errors.";

    final QueueLogs logs;
    final JobsKept jobs;
    final List<GroupPlan> groups = new ArrayList<>();

    /** Empty in a run without filters. */
    final Optional<DeliveredOrSkipped> orders;

    /** The groups whose workers fail on every record. */
    final Set<String> outages = new TreeSet<>();

    private final List<QueuePredicate> predicates = new ArrayList<>();
    private final Map<String, Map<PartitionId, SharePartitionHistory>> queues = new TreeMap<>();
    private final PauseHolds pauses;
    private final Map<String, Long> counts = new TreeMap<>();

    /** What the groups read. */
    public enum Source {
        TOPICS,
        /** {@link TopicPlan#QUEUE}, whose group is the only one. */
        QUEUE,
        /** {@link TopicPlan#ORDERS}, through filters. */
        ORDERS
    }

    public QueueChecker(ClusterView cluster, Random random, Source source, ClockHistory clocks) {
        this.logs = new QueueLogs(cluster);
        this.jobs = new JobsKept(logs, this::count);
        this.orders = source == Source.ORDERS
                ? Optional.of(new DeliveredOrSkipped(cluster, logs, this::count))
                : Optional.empty();
        this.pauses = new PauseHolds(groups, clocks, this::count);
        // First, since DeliveredOrSkipped tells the others which records are skipped or unreadable.
        orders.ifPresent(each -> predicates.addAll(List.of(each, new NoneDropped(logs, each, this::count), pauses)));
        predicates.addAll(List.of(
                jobs,
                new AcceptStands(logs),
                new LatestReceiptCounts(logs, pauses),
                new RecordsAccounted(logs),
                new OneLiveLock(clocks),
                new OnlyDeliverable(logs, clocks, pauses),
                new KeyOrder(logs)));
        if (source == Source.ORDERS) {
            groups.addAll(GroupPlan.filtered(random));
        } else {
            for (int i = random.nextInt(3) == 0 && source == Source.TOPICS ? 2 : 1; i > 0; i--) {
                groups.add(GroupPlan.drawn(source == Source.QUEUE ? TopicPlan.QUEUE : "workers-" + i, random));
            }
        }
        counts.put(Queues.ACCEPTED, 0L);
    }

    void count(String what) {
        counts.merge("queues: " + what, 1L, Long::sum);
    }

    Map<String, Long> counts() {
        return counts;
    }

    SharePartitionHistory queue(String name, PartitionId partition) {
        return queues.computeIfAbsent(name, absent -> new TreeMap<>()).computeIfAbsent(partition, absent -> {
            GroupPlan group = allGroups()
                    .filter(each -> each.name().equals(name))
                    .findFirst()
                    .orElseThrow();
            var queue = new SharePartitionHistory(group, partition);
            if (group.isBound() && logs.partitions(TopicPlan.ORDERS).contains(partition)) {
                queue.keptFrom = Long.MAX_VALUE;
            }
            return queue;
        });
    }

    /** With those of the queues' dead letters. */
    Stream<GroupPlan> allGroups() {
        return Stream.concat(
                groups.stream(), groups.stream().filter(GroupPlan::isOfQueue).map(GroupPlan::redrives));
    }

    List<SharePartitionHistory> queues(String group, String topic) {
        return logs.partitions(topic).stream().map(id -> queue(group, id)).toList();
    }

    /** Call before sending a redrive for the failed records that wait in the group. */
    void onRedriving(GroupPlan group) {
        queues.getOrDefault(group.name(), Map.of()).values().forEach(SharePartitionHistory::onRedriving);
    }

    /** The share partitions of the queue and of its dead letters, if the run has them. */
    List<SharePartitionHistory> ofQueue() {
        return Stream.of(TopicPlan.QUEUE, TopicPlan.QUEUE_DEAD_LETTERS)
                .flatMap(name -> queues(name, name).stream())
                .toList();
    }

    /** The share partitions whose unfinished records must stay on every replica. */
    private Stream<SharePartitionHistory> retained() {
        return Stream.concat(
                allGroups().filter(GroupPlan::isOfQueue).flatMap(group -> queues(group.name(), group.name()).stream()),
                groups.stream().flatMap(group -> queues(group.name(), TopicPlan.ORDERS).stream()));
    }

    /** A queue may start after such a record, and a replica may remove it once the older groups have finished it. */
    private boolean predatesBinding(RecordHistory record) {
        SharePartitionHistory queue = record.queue;
        if (record.offset >= queue.keptFrom) {
            return false;
        } else if (queue.group.name().equals(TopicPlan.FROM_NOW) && record.offset < queue.initialOffset()) {
            return true;
        }
        String listed = logs.committed
                .image()
                .topics()
                .named(TopicPlan.ORDERS)
                .orElseThrow()
                .configs()
                .getOrDefault(FilterOperator.RETAINED_FOR, "");
        return groups.stream()
                .filter(group -> !group.isBound() && listed.contains(group.name()))
                .map(group -> queue(group.name(), queue.partition))
                .allMatch(older -> older.record(record.offset).isFinished() || !logs.isStateCurrent(older));
    }

    private void notify(SharePartitionHistory queue, Consumer<QueuePredicate> event) {
        if (logs.isIntact(queue)) {
            predicates.forEach(event);
        }
    }

    // ---- workers -------------------------------------------------------------------------------------------------

    void onDelivered(Delivery delivery) {
        count(delivery.count == 1 ? "first deliveries" : "redeliveries");
        notify(delivery.record.queue, predicate -> predicate.delivered(delivery));
        delivery.record.deliveries.add(delivery);
    }

    void onValue(Delivery delivery, long value) {
        notify(delivery.record.queue, predicate -> predicate.read(delivery, value));
    }

    /** Call before sending an acknowledgement. */
    Ack onSending(Delivery delivery, AcknowledgeType type, int delayMs, long nowMs) {
        RecordHistory record = delivery.record;
        boolean stale = delivery.isSuperseded();
        if (stale) {
            count("superseded receipts");
        }
        record.accepted |= type == Ack.ACCEPT && !stale;
        record.rejected |= type == Ack.REJECT && !stale;
        delivery.rejected |= type == Ack.REJECT;
        delivery.failed |= type == Ack.RELEASE;
        if (type == Ack.RELEASE || type == Ack.POSTPONE) {
            delivery.released = true;
            delivery.releasedMs = Math.min(delivery.releasedMs, nowMs);
            long waitMs = delayMs < 0 ? record.queue.group.backoffMsAfter(delivery.count) : delayMs;
            delivery.retryMs = Math.min(delivery.retryMs, nowMs + waitMs);
        }
        return new Ack(delivery, type, delayMs, nowMs, stale);
    }

    void onConfirmed(Ack ack) {
        Delivery delivery = ack.delivery();
        SharePartitionHistory queue = delivery.record.queue;
        notify(queue, predicate -> predicate.confirmed(ack));
        if (!logs.isIntact(queue) || !logs.isStateCurrent(queue)) {
            return;
        }
        if (ack.sentMs() > delivery.receivedMs + delivery.request.lockMs() && delivery.renewal.untilMs() == 0) {
            count("late receipts confirmed");
        }
        if (ack.type() == Ack.POSTPONE) {
            count("postponed");
        }
        if (ack.type() == Ack.ACCEPT) {
            counts.merge(Queues.ACCEPTED, 1L, Long::sum);
        } else if (ack.type() == Ack.RENEW) {
            delivery.renewal = new Delivery.Promise(queue.stateEpoch(), ack.sentMs() + ack.delayMs());
        } else if ((ack.type() == Ack.RELEASE || ack.type() == Ack.POSTPONE) && !delivery.request.session()) {
            // Below feature level 18, the next leader does not know that the default back-off applies.
            boolean known = queue.group.backoffMs() >= 0 || delivery.stateEpoch() == queue.stateEpoch();
            delivery.backoff = new Delivery.Promise(queue.stateEpoch(), known ? delivery.retryMs : 0);
        }
    }

    void onRefused(Ack ack, long nowMs) {
        count("acknowledgements refused");
        notify(ack.delivery().record.queue, predicate -> predicate.refused(ack, nowMs));
    }

    /** Call after passing on a response. */
    void afterResponse() {
        logs.runDeferred();
    }

    // ---- logs ----------------------------------------------------------------------------------------------------

    @Override
    public void wholeLogs(ClusterView view) {
        retained().forEach(queue -> jobs.checkReplicas(queue, view.replicas(queue.partition)));
    }

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        predicates.forEach(each -> each.afterEvent(view, changed));
        if (changed.controller()) { // JobsKept checks what these logs remove, instead of the invariants of replication
            retained().forEach(queue -> view.histories().deleting(queue.partition, Long.MAX_VALUE));
        }
        for (ReplicaView replica : changed.replicas()) {
            for (StoredBatch batch : logs.committed.poll(replica.partition())) {
                String topic = logs.committed
                        .image()
                        .topics()
                        .withId(replica.partition().topic())
                        .orElseThrow()
                        .name();
                if (topic.equals(InternalTopics.CONSUMER_OFFSETS)) {
                    onState(batch, OsProcess.WALL_MS + view.nowNanos() / World.MS);
                } else if (groups.stream().anyMatch(group -> topic.equals(group.deadLetterTopic()))) {
                    onDeadLetters(replica.partition(), batch);
                } else if (topic.equals(TopicPlan.QUEUE)) {
                    jobs.onCommitted(replica.partition(), batch);
                } else if (topic.equals(TopicPlan.ORDERS)) {
                    jobs.onOrders(batch);
                } else {
                    groups.stream()
                            .filter(group -> topic.equals(group.name()))
                            .forEach(bound -> jobs.onRedriven(bound, batch));
                }
            }
        }
        logs.runDeferred();
    }

    private void onState(StoredBatch batch, long nowMs) {
        Set<SharePartitionHistory> changed = new LinkedHashSet<>();
        RecordReader records = RecordReader.of(batch.view());
        while (records.next()) {
            try {
                GroupRecordKey key = GroupRecordKey.parseFrom(Objects.requireNonNull(records.keyBytes()));
                GroupRecordValue value =
                        GroupRecordValue.parseFrom(Objects.requireNonNullElse(records.valueBytes(), new byte[0]));
                if (key.hasShareHead()) {
                    SharePartitionHistory queue = queue(key.getShareHead());
                    if (value.getShareHead().getStateEpoch() > queue.stateEpoch()) {
                        count("loads");
                    }
                    queue.putHead(value.getShareHead());
                    changed.add(queue);
                } else if (key.hasSharePage()) {
                    SharePartitionHistory queue = queue(key.getSharePage().getPartition());
                    if (value.getSharePage().hasParked()) {
                        count("pages with parked records");
                    }
                    queue.putPage(key.getSharePage().getNumber(), value.getSharePage());
                    changed.add(queue);
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalArgumentException("invalid group record: " + e.getMessage(), e);
            }
        }
        for (SharePartitionHistory queue : changed) {
            count("state writes");
            SharePartitionHistory.Change change = queue.commit(nowMs);
            change.finished().forEach(record -> record.predatesBinding = predatesBinding(record));
            notify(queue, predicate -> predicate.stored(queue, change));
        }
    }

    private SharePartitionHistory queue(SharePartitionKey key) {
        return queue(key.getGroup(), new PartitionId(Ids.topic(key.getTopicId()), key.getPartition()));
    }

    private void onDeadLetters(PartitionId partition, StoredBatch batch) {
        RecordReader records = RecordReader.of(batch.view());
        while (records.next()) {
            Map<String, String> headers = new TreeMap<>();
            for (RecordHeader header : records.headers()) {
                headers.put(
                        header.key(),
                        StandardCharsets.UTF_8
                                .decode(Objects.requireNonNull(header.value()))
                                .toString());
            }
            UnaryOperator<String> header = name -> Objects.requireNonNull(headers.get(HEADER_PREFIX + name), name);
            count("dead letters");
            logs.committed
                    .image()
                    .topics()
                    .named(header.apply("topic"))
                    .filter(topic -> header.apply("source.id").startsWith(topic.id() + ":"))
                    .map(topic -> queue(
                                    header.apply("group"),
                                    new PartitionId(topic.id(), Integer.parseInt(header.apply("partition"))))
                            .record(Long.parseLong(header.apply("offset"))))
                    .filter(source -> logs.partitions(source.queue.group.deadLetterTopic())
                            .contains(partition))
                    .ifPresent(source -> {
                        source.deadLettered = true;
                        jobs.onDeadLetter(partition, records.offset(), batch.valueAt(records.offset()), source);
                    });
        }
    }
}
