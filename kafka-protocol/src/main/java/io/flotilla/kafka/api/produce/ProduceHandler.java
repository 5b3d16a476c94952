package io.flotilla.kafka.api.produce;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.RecordRules;
import io.flotilla.broker.request.api.data.ProduceApi;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.api.handler.PendingResponse;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.kafka.record.ProduceConverter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.security.AclOperation;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.TopicRef;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Validates produce requests and submits their batches. One per connection; handles one request at a time. */
public final class ProduceHandler {
    /** Caps both the bytes that one request validates on the event loop, and those decompressed there in a row. */
    private static final int ON_LOOP_BYTES_MAX = 1 << 20;

    private static final short ZSTD_VERSION = 7;
    private static final short LEADER_HINT_VERSION = 10;
    /** KIP-890: from this version on, the broker adds the partition to the transaction. */
    private static final short ENLIST_VERSION = 12;

    private static final short TOPIC_ID_VERSION = 13;

    private static final FlotillaError RETRY_IN_ORDER = FlotillaError.notApplied(
            ErrorCode.OVERLOADED, "the previous batch of this producer failed; retry both in order");

    private final KafkaContext context;
    private final CallMemory memory;
    private final ProduceApi api;
    private final ProducePipeline pipeline;

    /**
     * Bytes decompressed on the event loop since work last went to a converter thread. Starts at the limit, so that a
     * converter thread, not the event loop, loads the codec's native library.
     */
    private int loopDecompressedBytes = ON_LOOP_BYTES_MAX;

    public ProduceHandler(KafkaContext context, CallMemory memory) {
        this.context = context;
        this.memory = memory;
        this.pipeline = new ProducePipeline(memory);
        this.api = new ProduceApi(context.data());
    }

    public PendingResponse handle(KafkaRequest request, CallContext caller) {
        ProduceRequestData body = request.body(ProduceRequestData.class);
        List<Append> appends = new ArrayList<>();
        var response = new ProduceResponseData();
        var invalidRecords = new InvalidRecords();
        for (TopicProduceData topic : body.topicData()) {
            var results = new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            TopicRef reference = request.version() >= TOPIC_ID_VERSION
                    ? TopicIds.reference(topic.topicId())
                    : TopicRef.newBuilder().setName(topic.name()).build();
            SchemaValidation schemas = schemaValidation(topic, request.version());
            response.responses().add(results);
            for (PartitionProduceData partition : topic.partitionData()) {
                var append = new Append(reference, schemas, partition, request.version(), caller, invalidRecords);
                results.partitionResponses().add(append.result);
                appends.add(append);
            }
        }
        short acks = body.acks();
        CompletableFuture<?> submitted = submit(
                body,
                appends,
                new ProduceConverter(
                        request.version() >= ZSTD_VERSION, context.budget().batchBytesMax()));
        return new PendingResponse(
                submitted,
                all(appends, append -> append.consumed),
                submitted
                        .thenCompose(ignored -> all(appends, append -> append.done))
                        .thenApply(ignored -> acks == 0 ? noResponse(appends) : withLeaders(response, appends)));
    }

    /** Submits the batches in order: on the event loop while that is cheap, and the rest on a converter thread. */
    private CompletableFuture<?> submit(ProduceRequestData body, List<Append> appends, ProduceConverter converter) {
        Queue<Append> remaining = new ArrayDeque<>(appends);
        CompletableFuture<?> submitted;
        try {
            if (appends.stream().mapToLong(append -> append.receivedBytes).sum() <= ON_LOOP_BYTES_MAX) {
                submitOnLoop(body, remaining, converter);
            }
            if (remaining.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            loopDecompressedBytes = 0;
            submitted = CompletableFuture.runAsync(() -> submitAll(body, remaining, converter), context.converters());
        } catch (RuntimeException e) {
            submitted = CompletableFuture.failedFuture(e);
        }
        return submitted.whenComplete((done, failure) -> remaining.forEach(Append::onConsumed));
    }

    private void submitOnLoop(ProduceRequestData body, Queue<Append> appends, ProduceConverter converter) {
        for (Append append = appends.peek(); append != null; append = appends.peek()) {
            KafkaBatchValidator.Valid valid = null;
            if (ProduceConverter.isCompressed(append.records)) {
                if (loopDecompressedBytes < ON_LOOP_BYTES_MAX) {
                    valid = converter.validateIfSmall(append.records, featureLevel(), append.schemas);
                }
                if (valid == null) {
                    return;
                }
                loopDecompressedBytes += valid.uncompressedSize();
            }
            append.submit(body, converter, valid);
            appends.remove();
        }
    }

    private static void submitAll(ProduceRequestData body, Queue<Append> appends, ProduceConverter converter) {
        while (!appends.isEmpty()) {
            appends.element().submit(body, converter, null);
            appends.remove();
        }
    }

    /** Saves the leader a second pass over the records, which it makes if it knows another config. */
    private SchemaValidation schemaValidation(TopicProduceData topic, short version) {
        TopicsImage topics = context.image().topics();
        return (version >= TOPIC_ID_VERSION ? topics.withId(TopicIds.of(topic.topicId())) : topics.named(topic.name()))
                .map(found -> SchemaValidation.of(found.configs()))
                .orElse(SchemaValidation.NONE);
    }

    private int featureLevel() {
        return context.image().featureLevel();
    }

    private static CompletableFuture<Void> all(List<Append> appends, Function<Append, CompletableFuture<?>> stage) {
        return CompletableFuture.allOf(appends.stream().map(stage).toArray(CompletableFuture[]::new));
    }

    /** With acks=0, closing the connection is the only way to make the client refresh its metadata. */
    private static Optional<ApiMessage> noResponse(List<Append> appends) {
        for (Append append : appends) {
            if (append.result.errorCode() != Errors.NONE.code()) {
                throw new InvalidFrameException(
                        "a produce request with acks=0 failed: " + append.result.errorMessage());
            }
        }
        return Optional.empty();
    }

    /** KIP-951: the client retries at the new leader without a metadata request. */
    private Optional<ApiMessage> withLeaders(ProduceResponseData response, List<Append> appends) {
        appends.stream()
                .map(append -> append.result.currentLeader().leaderId())
                .distinct()
                .flatMap(id -> LiveBroker.find(context.image(), id, context.listener()).stream())
                .forEach(broker -> response.nodeEndpoints()
                        .add(new ProduceResponseData.NodeEndpoint()
                                .setNodeId(broker.id())
                                .setHost(broker.host())
                                .setPort(broker.port())
                                .setRack(broker.rack())));
        return Optional.of(response);
    }

    private static Acks acks(ProduceRequestData body) {
        return switch (body.acks()) {
            case -1 -> Acks.ACKS_ALL;
            case 0, 1 -> Acks.ACKS_LEADER; // ACKS_NONE would report no failure
            default ->
                throw FlotillaError.notApplied(
                                ErrorCode.INVALID_REQUIRED_ACKS, "acks is " + body.acks() + "; use 0, 1 or -1")
                        .exception();
        };
    }

    /** In Kafka the timeout limits only the wait for followers. Returns 0 for the default. */
    private static int timeoutMs(ProduceRequestData body) {
        return body.acks() == -1 ? Math.max(0, Math.min(body.timeoutMs(), ProduceApi.TIMEOUT_MS_MAX)) : 0;
    }

    private static boolean isGap(FlotillaError error) {
        return error.code() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER || error.code() == ErrorCode.UNKNOWN_PRODUCER_ID;
    }

    /** The batch of one partition. Its futures publish the result to other threads. */
    private final class Append implements AppendCallback {
        private final TopicRef topic;
        private final SchemaValidation schemas;
        private final short version;
        private final CallContext caller;
        private final InvalidRecords invalidRecords;
        private final int receivedBytes;
        private final long arrivedNanos = context.nowNanos();
        private final PartitionProduceResponse result;
        private final CompletableFuture<@Nullable Void> consumed = new CompletableFuture<>();
        private final CompletableFuture<@Nullable Void> done = new CompletableFuture<>();

        /** A view of the frame, which must not stay reachable after {@link #submit}. */
        private ByteBuffer records;

        private @Nullable ByteBuffer entry;
        private MessagePool.@Nullable Lease lease;
        private int chargedBytes;
        private boolean hasAppendTime;
        private ProducePipeline.@Nullable Batch pipelined;

        /** The rules that the batch violated. If set, the entry is kept so its invalid records can be listed. */
        private @Nullable RecordRules brokenRules;

        Append(
                TopicRef topic,
                SchemaValidation schemas,
                PartitionProduceData partition,
                short version,
                CallContext caller,
                InvalidRecords invalidRecords) {
            this.topic = topic;
            this.schemas = schemas;
            this.invalidRecords = invalidRecords;
            this.version = version;
            this.caller = caller;
            this.records = partition.records() instanceof MemoryRecords sent ? sent.buffer() : ByteBuffer.allocate(0);
            this.receivedBytes = records.remaining();
            this.result =
                    new PartitionProduceResponse().setIndex(partition.index()).setBaseOffset(-1);
        }

        /** @param validated null if the batch has not been validated yet */
        void submit(
                ProduceRequestData body, ProduceConverter converter, KafkaBatchValidator.@Nullable Valid validated) {
            ProduceRequest.Builder request = ProduceRequest.newBuilder()
                    .setTopic(topic)
                    .setPartition(result.index())
                    .setTransactionalId(Objects.requireNonNullElse(body.transactionalId(), ""))
                    .setTimeoutMs(timeoutMs(body));
            ByteBuffer batch;
            KafkaBatchValidator.Valid valid;
            try {
                request.setAcks(acks(body));
                if (version < TOPIC_ID_VERSION && topic.getName().isEmpty()) {
                    throw context.emptyTopicName(caller, AclOperation.WRITE).exception();
                }
                valid = validated != null ? validated : converter.validate(records, featureLevel(), schemas);
                batch = valid == null ? converter.convert(records) : wrap(valid);
            } catch (FlotillaException e) {
                onConsumed();
                onFailed(e.error());
                return;
            } finally {
                records = ByteBuffer.allocate(0);
            }
            entry = batch;
            chargedBytes = Math.max(0, batch.remaining() - receivedBytes);
            memory.charge(chargedBytes);
            BatchView header = BatchView.at(batch, 0);
            if (header.isIdempotent()) {
                pipelined = pipeline.add(topic, result.index(), header);
            }
            var origin = new AppendRequest.KafkaOrigin(
                    receivedBytes,
                    valid,
                    () -> !followsRetriableFailure(),
                    !context.image().mirrors().isEmpty());
            api.produce(request.build(), batch, origin, version < ENLIST_VERSION, caller, arrivedNanos, this);
        }

        /** Copies the batch to direct memory, after a gap for the log entry's header, and wraps it as an entry. */
        private ByteBuffer wrap(KafkaBatchValidator.Valid valid) {
            int prefix = KafkaBatch.prefixBytes(receivedBytes);
            lease = context.messages().allocate(prefix + receivedBytes);
            ByteBuffer copy = lease.bytes().put(prefix, records, records.position(), receivedBytes);
            return KafkaBatch.wrapInPlace(copy, prefix, receivedBytes, valid.uncompressedSize());
        }

        private boolean followsRetriableFailure() {
            return pipelined != null && pipelined.followsRetriableFailure();
        }

        @Override
        public void onInvalidRecords(RecordRules rules) {
            brokenRules = rules;
        }

        @Override
        public void onLogAppendTime() {
            hasAppendTime = true;
        }

        @Override
        public void onConsumed() {
            if (brokenRules == null) {
                release();
            }
        }

        private void release() {
            if (entry != null) {
                entry = null;
                memory.release(chargedBytes);
            }
            if (lease != null) {
                lease.close();
                lease = null;
            }
            consumed.complete(null);
        }

        @Override
        public void onLocalAppend() {
            context.data().events().onAppended(context.nowNanos() - arrivedNanos);
        }

        @Override
        public void onAcknowledged(AppendResult appended) {
            result.setBaseOffset(appended.baseOffset())
                    .setLogStartOffset(appended.logStartOffset())
                    .setLogAppendTimeMs(hasAppendTime ? appended.appendTimeMs() : -1);
            finish();
        }

        @Override
        public void onFailed(FlotillaError cause) {
            FlotillaError error = isGap(cause) && followsRetriableFailure() ? RETRY_IN_ORDER : cause;
            context.data().events().onProduceFailed(error.code());
            Errors code = KafkaErrors.ofProduce(error, version);
            result.setErrorCode(code.code()).setErrorMessage(KafkaErrors.message(error));
            if (code == Errors.NOT_LEADER_OR_FOLLOWER && version >= LEADER_HINT_VERSION) {
                error.leader()
                        .ifPresent(leader -> result.currentLeader()
                                .setLeaderId(leader.brokerId())
                                .setLeaderEpoch(leader.leaderEpoch()));
            }
            if (brokenRules != null && entry != null) {
                finishWithRecordErrors(BatchView.at(entry, 0), brokenRules);
            } else {
                finish();
            }
        }

        private void finishWithRecordErrors(BatchView batch, RecordRules rules) {
            var unused = CompletableFuture.completedFuture(batch)
                    .thenAcceptAsync(rejected -> invalidRecords.list(rejected, rules, result), context.converters())
                    .whenComplete((ignored, failure) -> {
                        release();
                        finish();
                    });
        }

        private void finish() {
            if (pipelined != null) {
                pipelined.complete(Errors.forCode(result.errorCode()).exception() instanceof RetriableException);
            }
            context.data().events().onProduced(context.nowNanos() - arrivedNanos);
            done.complete(null);
        }
    }
}
