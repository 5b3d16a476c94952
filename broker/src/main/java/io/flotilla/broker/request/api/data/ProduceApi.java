package io.flotilla.broker.request.api.data;

import static io.flotilla.model.security.AclOperation.WRITE;

import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.InitProducerResponse;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.SparseSequences;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Validates produce requests and submits them to their partitions, in order. One instance per stream or connection,
 * called by one thread at a time. Never blocks.
 */
public final class ProduceApi {
    private static final long NANOS_PER_MS = 1_000_000L;
    private static final int TIMEOUT_MS_DEFAULT = 30_000;
    public static final int TIMEOUT_MS_MAX = 15 * 60_000;

    private final DataPath path;
    private final PartitionResolver partitions;
    private final PartitionLookup lookup;

    public ProduceApi(DataPath path) {
        this.path = path;
        this.partitions = path.partitions();
        this.lookup = path.newLookup();
    }

    /** Appends the batches of a client that does not use Kafka's protocol. */
    public void produce(
            ProduceRequest request, ByteBuffer batches, CallContext caller, long nowNanos, AppendCallback callback) {
        produce(request, batches, null, false, caller, nowNanos, callback);
    }

    /**
     * Appends batches to one partition, for a client of any protocol.
     *
     * @param request its batches field is ignored
     * @param batches the encoded batches field; writable, and in use until {@link AppendCallback#onConsumed}
     * @param kafka null unless the batch is from a Kafka client. The caller may then pass a Kafka-encoded entry only
     *     from feature level {@code KAFKA_BATCHES} on
     * @param verifyOnly see {@link AppendRequest.Transactional}
     * @param nowNanos when the request arrived; its timeout starts then
     * @param callback also receives validation and lookup errors, even with acks=0
     */
    public void produce(
            ProduceRequest request,
            ByteBuffer batches,
            AppendRequest.@Nullable KafkaOrigin kafka,
            boolean verifyOnly,
            CallContext caller,
            long nowNanos,
            AppendCallback callback) {
        try {
            CallContext context = caller.until(nowNanos + timeoutMs(request) * NANOS_PER_MS);
            Acks acks = acks(request);
            TopicReference topic = TopicReference.of(request.getTopic());
            int epoch = request.hasLeaderEpoch() ? request.getLeaderEpoch() : Partition.ANY_EPOCH;
            ByteBuffer canonical = CanonicalBatches.of(batches);
            AppendRequest.Sparse sparse = request.hasSparse() ? sparse(request.getSparse(), acks, canonical) : null;
            var transaction = isTransactional(request, canonical, caller)
                    ? new AppendRequest.Transactional(request.getTransactionalId(), verifyOnly)
                    : null;
            AppendRequest append = new AppendRequest(
                    context, epoch, transaction == null ? acks : Acks.ALL, canonical, sparse, kafka, transaction);
            checkProducerIds(append);
            lookup.findToWrite(
                    topic,
                    request.getPartition(),
                    context.deadlineNanos(),
                    path.authorize(
                            caller,
                            WRITE,
                            topic,
                            ResultCallback.of(
                                    partition -> append(partition, append, callback),
                                    error -> reject(callback, error))));
        } catch (FlotillaException e) {
            reject(callback, e.error());
        }
    }

    /** Allocates a producer id. Any thread; cancel the result to stop waiting. */
    public static CompletableFuture<InitProducerResponse> initProducer(
            ProducerIdSource ids, Authorizer authorizer, CallContext caller) {
        Optional<FlotillaError> denied = authorizer.checkProducer(caller);
        if (denied.isPresent()) {
            return CompletableFuture.failedFuture(denied.get().exception());
        }
        return CompletableFutures.transform(
                ids.next(),
                id -> InitProducerResponse.newBuilder().setProducerId(id).build());
    }

    /**
     * Checks the level after the lookup, which may have waited for metadata. Clients wait for a higher level than the
     * stored format needs, so a leader that has not applied it yet still accepts their batches.
     */
    private void append(Partition partition, AppendRequest append, AppendCallback callback) {
        int level = partitions.image().featureLevel();
        if (level < FeatureRange.KAFKA_BATCHES && append.kafka() == null && !append.isFromGateway()) {
            for (BatchView batch : BatchRegion.of(append.batches())) {
                if (batch.isKafkaEncoded()) {
                    reject(
                            callback,
                            FeatureRange.check("Kafka's encoding needs", FeatureRange.KAFKA_BATCHES, Math.max(1, level))
                                    .orElseThrow());
                    return;
                }
            }
        }
        partition.append(append, callback);
    }

    private static void reject(AppendCallback callback, FlotillaError error) {
        callback.onConsumed();
        callback.onFailed(error);
    }

    /** Rejects producer id 0, protobuf's default: every batch after the first would be dropped as a duplicate. */
    private void checkProducerIds(AppendRequest append) {
        for (BatchView batch : BatchRegion.of(append.batches())) {
            if (batch.producerId() == 0 && !partitions.image().mayUseProducerIdZero()) {
                throw FlotillaError.notApplied(
                                ErrorCode.INVALID_RECORD,
                                "producer_id 0 is never allocated: use an id from InitProducer, or set"
                                        + " producer_id, producer_epoch and base_sequence to -1")
                        .exception();
            }
        }
    }

    /** Whether the batches are transactional. Throws if they are, and may not be appended. */
    private boolean isTransactional(ProduceRequest request, ByteBuffer batches, CallContext caller) {
        BatchView first = null;
        for (BatchView batch : BatchRegion.of(batches)) {
            first = first == null ? batch : first;
            if ((first.isTransactional() || batch.isTransactional())
                    && (first.isTransactional() != batch.isTransactional()
                            || first.producerId() != batch.producerId()
                            || first.producerEpoch() != batch.producerEpoch())) {
                throw error(
                        ErrorCode.INVALID_RECORD, "transactional batches must all have the same producer id and epoch");
            }
        }
        if (first == null || !first.isTransactional()) {
            return false;
        }
        TransactionErrors.checkFeatureLevel(partitions.image().featureLevel()).ifPresent(error -> {
            throw error.exception();
        });
        if (request.getTransactionalId().isEmpty()) {
            throw error(
                    ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "transactional batches need a transactional id");
        }
        TransactionErrors.checkId(request.getTransactionalId()).ifPresent(error -> {
            throw error.exception();
        });
        path.authorizer().require(caller, WRITE, Resource.transactionalId(request.getTransactionalId()));
        if (request.hasSparse() || request.getAcks() == io.flotilla.proto.v1.Acks.ACKS_NONE) {
            throw error(ErrorCode.INVALID_REQUEST, "transactional batches cannot use sparse sequences or ACKS_NONE");
        }
        return true;
    }

    private static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }

    private AppendRequest.Sparse sparse(SparseSequences options, Acks acks, ByteBuffer batches) {
        requireForSparse(acks == Acks.ALL, "ACKS_ALL");
        requireForSparse(options.getPrevious() >= 0, "that previous is absent or at least 0");
        // A queue's redrive compresses large jobs. Its retries have the same bytes, which a client's need not.
        boolean fromBroker = path.listener().equals(BrokerRegistration.INTERNAL_LISTENER);
        BatchView last = null;
        for (BatchView batch : BatchRegion.of(batches)) {
            requireForSparse(batch.isIdempotent(), "a producer_id from InitProducer");
            requireForSparse(batch.codec() == Codec.NONE || fromBroker, "uncompressed batches");
            requireForSparse(
                    last == null
                            || (last.producerId() == batch.producerId()
                                    && SparseSequence.of(last) < SparseSequence.of(batch)),
                    "batches of one producer in ascending order");
            last = batch;
        }
        return new AppendRequest.Sparse(options.hasPrevious() ? options.getPrevious() : SparseSequence.NONE);
    }

    private static void requireForSparse(boolean holds, String requirement) {
        if (!holds) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "sparse sequences require " + requirement)
                    .exception();
        }
    }

    private static int timeoutMs(ProduceRequest request) {
        int timeoutMs = request.getTimeoutMs();
        if (timeoutMs < 0 || timeoutMs > TIMEOUT_MS_MAX) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "timeout_ms " + timeoutMs + " is not in 0.." + TIMEOUT_MS_MAX + " (0 means "
                                    + TIMEOUT_MS_DEFAULT + ")")
                    .exception();
        }
        return timeoutMs == 0 ? TIMEOUT_MS_DEFAULT : timeoutMs;
    }

    private static Acks acks(ProduceRequest request) {
        return switch (request.getAcks()) {
            case ACKS_NONE -> Acks.NONE;
            case ACKS_LEADER -> Acks.LEADER;
            case ACKS_UNSPECIFIED, ACKS_ALL -> Acks.ALL;
            case UNRECOGNIZED ->
                throw FlotillaError.notApplied(
                                ErrorCode.INVALID_REQUIRED_ACKS,
                                "acks " + request.getAcksValue()
                                        + " is unknown; use ACKS_NONE, ACKS_LEADER or ACKS_ALL")
                        .exception();
        };
    }
}
