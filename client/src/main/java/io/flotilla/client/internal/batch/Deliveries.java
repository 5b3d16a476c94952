package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.BrokerLinks.Flight;
import io.flotilla.client.internal.batch.PendingRecord.Acknowledgement;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides the result of each produce attempt: acknowledge, retry in order, resend under a new producer id, or fail.
 * Owned by the producer's loop.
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
 *       since the log may be another leader's or may have expired the producer. It fails as UNKNOWN if it is the first
 *       batch; otherwise the rules above apply.
 *   <li>It is out of sequence behind an unacknowledged batch, gets any other error, or its stream fails: nothing is
 *       proven, and it is retried with the same producer id.
 * </ul>
 */
final class Deliveries implements BrokerLinks.Returns {
    private static final Logger LOG = LoggerFactory.getLogger(Deliveries.class);

    private final ProducerSettings.Delivery settings;
    private final MetadataFollower metadata;
    private final FlushPhases phases;
    private final Inbox inbox;
    private final SendCounters counters;
    /** A response reported a different leader or leader epoch, and no batch has succeeded since. */
    private boolean misrouted;

    Deliveries(
            ProducerSettings.Delivery settings,
            MetadataFollower metadata,
            FlushPhases phases,
            Inbox inbox,
            SendCounters counters) {
        this.settings = settings;
        this.metadata = metadata;
        this.phases = phases;
        this.inbox = inbox;
        this.counters = counters;
    }

    @Override
    public void answered(Flight flight, ProduceAnswer answer) {
        if (!flight.lane().land(flight.batch())) {
            return;
        }
        counters.answered(flight.batch().sentNanos());
        FlotillaError error = answer.error();
        if (error == null) {
            misrouted = false;
            flight.lane().succeeded(flight.batch());
            acknowledge(flight.lane(), flight.batch(), answer);
        } else {
            refused(flight, error);
        }
    }

    @Override
    public void broken(Flight flight, FlotillaError error) {
        if (flight.lane().land(flight.batch())) {
            FlotillaError doubt = FlotillaError.unknown(error.code(), error.message());
            flight.batch().attemptFailed(doubt);
            retryOrFail(flight, doubt);
        }
    }

    private void refused(Flight flight, FlotillaError error) {
        Lane lane = flight.lane();
        ProducerBatch batch = flight.batch();
        batch.attemptFailed(error);
        error.leader()
                .ifPresent(
                        hint -> metadata.hint(lane.key().topicId(), lane.key().partition(), hint));
        if (MetadataFollower.isOutdatedBy(error.code())) {
            misrouted = true;
            lane.markMisrouted();
        }
        LOG.debug("{} of {} rejected by broker {}: {}", batch, lane.key(), flight.brokerId(), error);
        if (settings.idempotent() && isSequenceError(error.code())) {
            outOfSequence(lane, batch, error);
        } else if (error.code().mayPass()) {
            lane.pause(TimeUnit.MILLISECONDS.toNanos(error.retryAfterMs()));
            retryOrFail(flight, error);
        } else {
            fail(lane, batch, error);
        }
    }

    /** Whether a response has shown the metadata to be stale, and no batch has succeeded since. */
    boolean isMisrouted() {
        return misrouted;
    }

    private static boolean isSequenceError(ErrorCode code) {
        return code == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER || code == ErrorCode.UNKNOWN_PRODUCER_ID;
    }

    /** A sequence error is expected behind an unacknowledged batch. On the first batch it requires a sequence reset. */
    private static void outOfSequence(Lane lane, ProducerBatch batch, FlotillaError error) {
        if (lane.isFirst(batch)) {
            lane.askToStartOver(error);
        }
        lane.putBack(batch);
    }

    /** Fails a batch that may be in the log under a producer id that its partition no longer uses. */
    void failInDoubt(Lane lane, ProducerBatch batch, FlotillaError reason) {
        fail(
                lane,
                batch,
                FlotillaError.unknown(
                        reason.code(),
                        "the retry was rejected, but an earlier attempt may have been appended: " + reason.message()));
    }

    private void retryOrFail(Flight flight, FlotillaError error) {
        if (flight.batch().attempts() > settings.retriesMax()) {
            fail(flight.lane(), flight.batch(), error);
        } else {
            flight.lane().putBack(flight.batch());
        }
    }

    /** Completes the records of an acks=0 batch, which gets no response. */
    void acknowledgeUnanswered(Lane lane, ProducerBatch batch) {
        if (lane.land(batch)) {
            acknowledge(lane, batch, null);
        }
    }

    private void acknowledge(Lane lane, ProducerBatch batch, @Nullable ProduceAnswer answer) {
        inbox.release(batch.reservedBytes());
        boolean appendTime = hasAppendTimestamps(lane);
        int index = 0;
        for (PendingRecord record : batch.records()) {
            long offset = answer == null ? -1 : answer.baseOffset() + index;
            long timestampMs = answer != null && appendTime ? answer.appendTimeMs() : record.timestampMs();
            record.listener().acknowledged(new Acknowledgement(lane.key().partition(), offset, timestampMs, answer));
            phases.answered(record);
            index++;
        }
    }

    private boolean hasAppendTimestamps(Lane lane) {
        TopicView topic = metadata.view().topic(lane.key().topicId());
        return topic != null && "LogAppendTime".equals(topic.configs().get("message.timestamp.type"));
    }

    /**
     * Fails a batch that is no longer queued or in flight. The outcome is UNKNOWN if any attempt may have appended it.
     */
    void fail(Lane lane, ProducerBatch batch, FlotillaError error) {
        lane.gaveUp(batch);
        boolean open = batch.mayBeAppended() && error.outcome() == Outcome.NOT_APPLIED;
        FlotillaError told = new FlotillaError(
                error.code(),
                lane.key() + ": " + error.message() + (open ? "; an earlier attempt may have been appended" : ""),
                open ? Outcome.UNKNOWN : error.outcome(),
                error.leader(),
                error.retryAfterMs());
        inbox.release(batch.reservedBytes());
        failAll(batch.records(), told);
    }

    /** Fails a record that was never added to a batch. */
    void fail(PendingRecord record, FlotillaError error) {
        inbox.release(record.sizeBytes());
        failAll(List.of(record), error);
    }

    private void failAll(List<PendingRecord> records, FlotillaError error) {
        counters.failed(records.size());
        for (PendingRecord record : records) {
            record.listener().failed(error);
            phases.answered(record);
        }
    }
}
