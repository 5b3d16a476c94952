package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.BrokerLinks.InFlightBatch;
import io.flotilla.client.internal.batch.PendingRecord.Acknowledgement;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.BatchView;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides the result of each produce attempt: acknowledge, retry in order, split, resend under a new producer id, or
 * fail. Owned by the producer's loop.
 *
 * <p>A new producer id causes no duplicates, because only batches that are provably in no log receive it. A batch is in
 * doubt if one of its attempts has an unknown outcome. Such a batch is handled as follows (see
 * docs/design/replication.md):
 *
 * <ul>
 *   <li>It is acknowledged, as a duplicate or not: it is in the log, and completes.
 *   <li>A later batch of its producer id is acknowledged: it is in the log at an unknown offset, and is retried.
 *   <li>An earlier batch of its producer id was rejected on every attempt: it is in no log. It gets a new producer id
 *       once the first unacknowledged batch is rejected as out of sequence.
 *   <li>It, or an earlier batch in doubt, is rejected as out of sequence or for an unknown producer: nothing is proven,
 *       since the log may be another leader's or may have expired the producer. It fails as UNKNOWN if it is the oldest
 *       incomplete batch; otherwise the rules above apply.
 *   <li>It is out of sequence behind an unacknowledged batch, gets any other error, or its stream fails: nothing is
 *       proven, and it is retried with the same producer id.
 * </ul>
 */
final class Deliveries implements BrokerLinks.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Deliveries.class);

    private final ProducerSettings.Delivery settings;
    private final MetadataFollower metadata;
    private final FlushPhases phases;
    private final Inbox inbox;
    private final SendCounters counters;
    private final boolean transactional;
    /** A response reported a different leader or leader epoch, and no batch has succeeded since. */
    private boolean misrouted;

    Deliveries(
            ProducerSettings.Delivery settings,
            MetadataFollower metadata,
            FlushPhases phases,
            Inbox inbox,
            SendCounters counters,
            boolean transactional) {
        this.transactional = transactional;
        this.settings = settings;
        this.metadata = metadata;
        this.phases = phases;
        this.inbox = inbox;
        this.counters = counters;
    }

    @Override
    public void onResponse(InFlightBatch flight, ProduceResult response) {
        if (!flight.queue().removeInFlight(flight.batch())) {
            return;
        }
        counters.onResponse(flight.batch().sentNanos());
        FlotillaError error = response.error();
        if (error == null) {
            misrouted = false;
            flight.queue().succeeded(flight.batch());
            inbox.release(flight.batch().records().size(), flight.batch().reservedBytes());
            if (settings.acks() != Acks.NONE) {
                acknowledge(flight.queue(), flight.batch(), response);
            }
            flight.batch().records().forEach(phases::completed);
        } else {
            rejected(flight, error);
        }
    }

    @Override
    public void broken(InFlightBatch flight, FlotillaError error) {
        if (flight.queue().removeInFlight(flight.batch())) {
            FlotillaError unknown = FlotillaError.unknown(error.code(), error.message());
            flight.batch().attemptFailed(unknown);
            retryOrFail(flight, unknown);
        }
    }

    private void rejected(InFlightBatch flight, FlotillaError error) {
        PartitionQueue queue = flight.queue();
        ProducerBatch batch = flight.batch();
        batch.attemptFailed(error);
        error.leader()
                .ifPresent(
                        hint -> metadata.hint(queue.key().topicId(), queue.key().partition(), hint));
        if (MetadataFollower.isOutdatedBy(error.code())) {
            misrouted = true;
            queue.markMisrouted();
        }
        LOG.debug("{} of {} rejected by broker {}: {}", batch, queue.key(), flight.brokerId(), error);
        if (settings.idempotent() && isSequenceError(error.code())) {
            outOfSequence(queue, batch, error);
        } else if (splitMayHelp(queue, batch, error)) {
            queue.putBackToSplit(batch);
        } else if (error.code().mayPass() || awaitsFeatureLevel(batch, error)) {
            queue.pause(TimeUnit.MILLISECONDS.toNanos(error.retryAfterMs()));
            retryOrFail(flight, error);
        } else {
            fail(queue, batch, error);
        }
    }

    /** An invalid record fails its batch, as in Kafka, but no more records than if that batch had not grown. */
    private boolean splitMayHelp(PartitionQueue queue, ProducerBatch batch, FlotillaError error) {
        if (batch.records().size() == 1 || settings.retriesMax() == 0) {
            return false;
        }
        boolean keepsOrder = settings.idempotent() || settings.inFlightMax() == 1;
        return switch (error.code()) {
            case MESSAGE_TOO_LARGE -> true;
            case INVALID_RECORD, INVALID_TIMESTAMP -> keepsOrder && !transactional && queue.isGrown(batch);
            default -> false;
        };
    }

    /** Whether a response has shown the metadata to be stale, and no batch has succeeded since. */
    boolean isMisrouted() {
        return misrouted;
    }

    /** The producer can learn of a raised feature level before the leader does. */
    private static boolean awaitsFeatureLevel(ProducerBatch batch, FlotillaError error) {
        return error.code() == ErrorCode.UNSUPPORTED_VERSION
                && BatchView.at(batch.entry(), 0).isKafkaEncoded();
    }

    private static boolean isSequenceError(ErrorCode code) {
        return code == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER || code == ErrorCode.UNKNOWN_PRODUCER_ID;
    }

    /**
     * Requeues the batch, and requests a sequence reset unless an earlier incomplete batch explains the error. A
     * transaction cannot change its producer id, so its batch fails instead.
     */
    private void outOfSequence(PartitionQueue queue, ProducerBatch batch, FlotillaError error) {
        if (queue.isFirst(batch)) {
            if (transactional) {
                fail(queue, batch, error);
                return;
            }
            queue.requestSequenceReset(error);
        }
        queue.putBack(batch);
    }

    /** Fails a batch that may be in the log under a producer id that its partition no longer uses. */
    void failInDoubt(PartitionQueue queue, ProducerBatch batch, FlotillaError reason) {
        fail(
                queue,
                batch,
                FlotillaError.unknown(
                        reason.code(),
                        "the retry was rejected, but an earlier attempt may have been appended: " + reason.message()));
    }

    private void retryOrFail(InFlightBatch flight, FlotillaError error) {
        if (flight.batch().attempts() - flight.batch().splits() > settings.retriesMax()) {
            fail(flight.queue(), flight.batch(), error);
        } else {
            flight.queue().putBack(flight.batch());
        }
    }

    /** Completes the sends of an acks=0 batch. Its memory is held, and a flush waits, until the leader responds. */
    void completeWithoutResponse(PartitionQueue queue, ProducerBatch batch) {
        acknowledge(queue, batch, null);
    }

    private void acknowledge(PartitionQueue queue, ProducerBatch batch, @Nullable ProduceResult response) {
        boolean appendTime = hasAppendTimestamps(queue);
        int index = 0;
        for (PendingRecord record : batch.records()) {
            long offset = response == null ? -1 : response.baseOffset() + index;
            long timestampMs = response != null && appendTime ? response.appendTimeMs() : record.timestampMs();
            record.listener().acknowledged(new Acknowledgement(queue.key().partition(), offset, timestampMs, response));
            index++;
        }
    }

    private boolean hasAppendTimestamps(PartitionQueue queue) {
        TopicView topic = metadata.view().topic(queue.key().topicId());
        return topic != null && "LogAppendTime".equals(topic.configs().get("message.timestamp.type"));
    }

    /**
     * Fails a batch that is no longer queued or in flight. The outcome is UNKNOWN if any attempt may have appended it.
     */
    void fail(PartitionQueue queue, ProducerBatch batch, FlotillaError error) {
        queue.failedPermanently(batch);
        boolean inDoubt = batch.mayBeAppended() && error.outcome() == Outcome.NOT_APPLIED;
        FlotillaError reported = new FlotillaError(
                error.code(),
                queue.key() + ": " + error.message() + (inDoubt ? "; an earlier attempt may have been appended" : ""),
                inDoubt ? Outcome.UNKNOWN : error.outcome(),
                error.leader(),
                error.retryAfterMs());
        inbox.release(batch.records().size(), batch.reservedBytes());
        if (settings.acks() == Acks.NONE && batch.attempts() > 0) { // its sends have completed
            counters.failed(batch.records().size());
            batch.records().forEach(phases::completed);
        } else {
            failAll(batch.records(), reported);
        }
    }

    /** Fails a record that was never added to a batch. */
    void fail(PendingRecord record, FlotillaError error) {
        inbox.release(1, record.sizeBytes());
        failAll(List.of(record), error);
    }

    private void failAll(List<PendingRecord> records, FlotillaError error) {
        counters.failed(records.size());
        for (PendingRecord record : records) {
            record.listener().failed(error);
            phases.completed(record);
        }
    }
}
