package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.BrokerLinks.InFlightBatch;
import io.flotilla.client.internal.batch.ProduceTransport.Destination;
import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.client.internal.batch.ProduceTransport.ProduceCommand;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionView;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.retry.Backoff;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The producer's state machine: takes records from the inbox, batches them and sends the batches to the partition
 * leaders until they complete. Owned by the producer's loop, which calls {@link #advance}. Deterministic for a seed.
 */
public final class Sender implements RecordRouter.Rejections {
    /** A response that takes longer than this suggests that the metadata is stale. */
    public static final long SUSPECT_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long NEVER = Long.MAX_VALUE;

    private final ProducerSettings settings;
    private final Inbox inbox;
    private final MetadataFollower metadata;
    private final FlushPhases phases = new FlushPhases();
    private final SendCounters counters = new SendCounters();
    private final Deliveries deliveries;
    private final RecordRouter router;
    private final BrokerLinks links;
    private final ProducerIds ids;
    private final @Nullable Transaction transaction;
    private final long deliveryTimeoutNanos;
    private final long requestTimeoutNanos;

    private ClusterView seen = ClusterView.EMPTY;
    private boolean hurry;
    private boolean identityMissing;
    private boolean leaderMissing;
    private boolean lingering;

    /** The sender's dependencies. */
    public record Ports(
            Inbox inbox,
            MetadataFollower metadata,
            ProduceTransport transport,
            PartitionChooser.Factory choosers,
            RandomGenerator random) {}

    /** The current transaction of a transactional producer. It does not end while it has incomplete records. */
    public interface Transaction {
        /** The transactional id. */
        String id();

        Identity producer();

        /** Whether batches must not linger. */
        boolean isFlushing();

        /** Whether a request to a coordinator has taken {@link #SUSPECT_AFTER_NANOS}, including its retries. */
        default boolean isStalled(long now) {
            return false;
        }

        /** The error with which all incomplete records must fail; null while the transaction can commit. */
        @Nullable
        FlotillaError discardReason();
    }

    public Sender(ProducerSettings settings, Ports ports) {
        this(settings, ports, null);
    }

    /** @param transaction null unless the producer is transactional */
    public Sender(ProducerSettings settings, Ports ports, @Nullable Transaction transaction) {
        this.transaction = transaction;
        this.settings = settings;
        this.inbox = ports.inbox();
        this.metadata = ports.metadata();
        ProducerSettings.Timing timing = settings.delivery().timing();
        this.deliveries = new Deliveries(settings.delivery(), metadata, phases, inbox, counters, transaction != null);
        this.router = new RecordRouter(settings, ports, this);
        this.links = new BrokerLinks(ports.transport(), deliveries, timing.reconnects(), ports.random());
        this.ids = new ProducerIds(ports.transport(), new Backoff(timing.retries(), ports.random()::nextDouble));
        this.deliveryTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(timing.deliveryTimeoutMs());
        this.requestTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(timing.requestTimeoutMs());
    }

    /** Runs all due work. Returns nanoseconds until the next timer, or 0 to be called again immediately. */
    public long advance(long now) {
        counters.settle(now);
        followView(); // first, so that no new record is queued for a deleted topic
        accept();
        if (transaction != null && transaction.isStalled(now)) {
            metadata.followBrokers(); // no topic is followed before the first record
        }
        long wait = metadata.advance(now);
        wait = Math.min(wait, router.expire(now));
        wait = Math.min(wait, expire(now));
        links.breakOverdue(now, requestTimeoutNanos, deliveryTimeoutNanos);
        FlotillaError discardReason = transaction == null ? null : transaction.discardReason();
        if (discardReason != null) {
            failAll(discardReason);
        }
        wait = Math.min(wait, sendAll(now));
        if (identityMissing) {
            wait = Math.min(wait, ids.request(now, seen.withoutFenced(seen.endpoints())));
        }
        wait = Math.min(wait, suspectStale(now));
        return inbox.maySleep(!lingering) ? wait : 0;
    }

    /** May be read from any thread. */
    public SendCounters counters() {
        return counters;
    }

    private void accept() {
        boolean flushing = transaction != null && transaction.isFlushing(); // read first, so that no batch is split
        for (PendingRecord record : inbox.take()) {
            phases.accepted(record);
            router.route(record);
        }
        hurry = flushing || inbox.isStarved();
    }

    private void followView() {
        ClusterView view = metadata.view();
        if (view == seen) {
            return;
        }
        seen = view;
        router.refresh(view);
        for (PartitionQueue queue : router.queues()) {
            PartitionView partition =
                    view.partition(queue.key().topicId(), queue.key().partition());
            if (partition != null && partition.leaderEpoch() > queue.knownEpoch()) {
                List<InFlightBatch> lost = links.abandon(queue, partition.leader());
                lost.forEach(flight -> deliveries.broken(flight, moved(queue, partition)));
                queue.learnEpoch(partition.leaderEpoch());
            }
        }
    }

    private static FlotillaError moved(PartitionQueue queue, PartitionView partition) {
        return FlotillaError.unknown(
                ErrorCode.NOT_LEADER_OR_FOLLOWER,
                queue.key() + " has a new leader: broker " + partition.leader() + " (epoch " + partition.leaderEpoch()
                        + ")");
    }

    private long expire(long now) {
        long next = NEVER;
        for (PartitionQueue queue : router.queues()) {
            if (!queue.isEmpty() && now - queue.oldestNanos() >= deliveryTimeoutNanos) {
                for (ProducerBatch batch : queue.removeOlderThan(now - deliveryTimeoutNanos + 1)) {
                    deliveries.fail(queue, batch, expired(batch));
                }
            }
            if (!queue.isEmpty()) {
                next = Math.min(next, queue.oldestNanos() + deliveryTimeoutNanos - now);
            }
        }
        return next;
    }

    private FlotillaError expired(ProducerBatch batch) {
        FlotillaError last = batch.lastError() == null ? ids.lastError() : batch.lastError();
        String message = "not acknowledged within delivery.timeout.ms "
                + settings.delivery().timing().deliveryTimeoutMs()
                + (last == null ? "" : "; the last attempt failed with " + last);
        return FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, message);
    }

    private long sendAll(long now) {
        identityMissing = false;
        leaderMissing = false;
        lingering = false;
        long next = NEVER;
        for (PartitionQueue queue : router.queues()) {
            if (!queue.isEmpty()) {
                next = Math.min(next, sendFrom(queue, now));
                leaderMissing |= queue.isMisrouted();
            }
        }
        links.flush();
        return next;
    }

    /** Sends a partition's ready batches. Returns nanoseconds until its linger or backoff ends. */
    private long sendFrom(PartitionQueue queue, long now) {
        FlotillaError reason = queue.sequenceResetReason();
        if (reason != null) {
            resetSequence(queue, queue.resetSequence(reason));
        }
        ProducerBatch batch = queue.nextToSend(now);
        while (batch != null) {
            if (!queue.isReady(batch, now, hurry)) {
                lingering = true;
                return queue.lingerLeftNanos(batch, now);
            }
            BrokerNode leader =
                    metadata.view().brokerFor(queue.key().topicId(), queue.key().partition(), batch.attempts());
            if (leader == null) {
                leaderMissing = true;
                return NEVER;
            }
            if (!links.isOpen(leader, now)) {
                leaderMissing = true;
                return links.pauseLeftNanos(leader, now);
            }
            // As in Nagle's algorithm, let the batch fill up: a small one costs a busy broker as much as a full one.
            if (queue.canGrowBehindInFlight(batch) && links.isBacklogged(leader)) {
                return NEVER;
            }
            if (settings.delivery().idempotent() && !identify(queue)) {
                identityMissing = true;
                return NEVER;
            }
            launch(queue, batch, leader, now);
            batch = queue.nextToSend(now);
        }
        return queue.pauseLeftNanos(now);
    }

    private void resetSequence(PartitionQueue queue, PartitionQueue.SequenceReset given) {
        Identity used = given.identity();
        if (used != null) {
            ids.retire(used);
        }
        given.inDoubt().forEach(batch -> deliveries.failInDoubt(queue, batch, given.reason()));
    }

    private boolean identify(PartitionQueue queue) {
        if (transaction != null) {
            Identity current = transaction.producer();
            if (!current.equals(queue.identity())) {
                queue.adopt(current);
            }
        } else if (queue.identity() == null) {
            Identity fresh = ids.current();
            if (fresh == null) {
                return false;
            }
            queue.adopt(fresh);
        }
        return true;
    }

    private void launch(PartitionQueue queue, ProducerBatch batch, BrokerNode leader, long now) {
        batch.allowKafkaEncoding(metadata.featureLevel() >= FeatureRange.KAFKA_PRODUCE);
        ByteBuffer entry = queue.launch(batch, now);
        if (transaction != null && !BatchView.at(entry, entry.position()).isTransactional()) {
            BatchPatch.transactional(BatchView.at(entry, entry.position()), true);
        }
        PartitionQueue.Key key = queue.key();
        long left = batch.createdNanos + deliveryTimeoutNanos - now;
        int timeoutMs = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(Math.min(requestTimeoutNanos, left)));
        long id = links.nextCorrelationId();
        Acks acks = settings.delivery().acks();
        ProduceCommand command = new ProduceCommand(
                id,
                new Destination(key.topicId(), key.partition(), queue.knownEpoch()),
                acks == Acks.NONE ? Acks.LEADER : acks,
                timeoutMs,
                List.of(entry.duplicate()),
                OptionalLong.empty(),
                transaction == null ? "" : transaction.id());
        counters.sent(batch.records().size(), entry.remaining(), batch.attempts() > 1);
        links.send(leader, command, new InFlightBatch(queue, batch, leader.id(), id));
        if (acks == Acks.NONE) {
            links.flush(); // gRPC must have the batch before its records complete
            deliveries.completeWithoutResponse(queue, batch);
        }
    }

    /** Reports the metadata as possibly stale while a leader is unknown, unreachable or not responding. */
    private long suspectStale(long now) {
        long oldest = links.oldestSentNanos();
        boolean silent = oldest != NEVER && now - oldest >= SUSPECT_AFTER_NANOS;
        silent |= transaction != null && transaction.isStalled(now);
        if (silent || leaderMissing || identityMissing || router.hasUnrouted() || deliveries.isMisrouted()) {
            return metadata.suspectStale(now);
        }
        metadata.clearSuspicion();
        return oldest == NEVER ? NEVER : oldest + SUSPECT_AFTER_NANOS - now;
    }

    @Override
    public void rejected(PendingRecord record, FlotillaError error) {
        deliveries.fail(record, error);
    }

    @Override
    public void orphaned(PartitionQueue queue, FlotillaError error) {
        queue.removeAll().forEach(batch -> deliveries.fail(queue, batch, error));
    }

    /** Completes when every record accepted so far is acknowledged or has failed. Those records do not linger. */
    public CompletableFuture<Void> flush() {
        followView();
        accept();
        return phases.flush();
    }

    /** Fails all incomplete records. */
    public void abort(String why) {
        accept();
        failAll(FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, why));
        phases.abort();
    }

    private void failAll(FlotillaError rejected) {
        router.removeUnrouted().forEach(record -> deliveries.fail(record, rejected));
        for (PartitionQueue queue : router.queues()) {
            queue.removeAll().forEach(batch -> deliveries.fail(queue, batch, rejected));
        }
    }

    /** Closes streams and the metadata watch. */
    public void close() {
        links.close();
        metadata.close();
    }
}
