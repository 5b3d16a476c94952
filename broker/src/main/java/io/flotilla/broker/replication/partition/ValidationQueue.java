package io.flotilla.broker.replication.partition;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.replication.partition.context.Compressors;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.ForwardingAppendCallback;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.Queues;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.compress.CodecLevel;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.Recompression;
import io.flotilla.model.record.payload.SchemaIdScan;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a partition's appends in arrival order while compressed and large requests are validated off the loop. Other
 * requests are validated on the loop, where that is cheaper than a thread hand-off. The Kafka-encoded batches of Kafka
 * clients arrive validated. Batches without the topic's codec are recompressed in the same step. A request also keeps
 * its place while its schema ids are checked. Loop thread only.
 */
final class ValidationQueue {
    private static final int ON_LOOP_BYTES_MAX = 1 << 20;

    /** With a fast codec, this takes about as long as the two thread hand-offs would. */
    private static final int COMPRESSED_ON_LOOP_BYTES_MAX = 4 << 10;

    /** Above this, a high level could take a gigabyte of tables, and keep other topics waiting for minutes. */
    private static final int SLOW_LEVEL_BYTES_MAX = 4 << 20;

    /** The compressor's output, the entries, and the buffer that joins them. */
    private static final int RECOMPRESSION_COPIES = 3;

    /** No validation starts while this many bytes are in progress, so that partitions share the validators fairly. */
    private static final int STARTED_BYTES_MAX = 2 << 20;

    /** The factor by which conversion may grow a Kafka batch. One that has only tiny headers more than doubles. */
    private static final int CONVERSION_GROWTH_MAX = 3;

    private static final BatchValidator.Cost NO_COST = new BatchValidator.Cost(0, false);

    private final PartitionContext context;
    private final BooleanSupplier leads;
    private final Appender appender;
    private final Deque<Entry> waiting = new ArrayDeque<>(0);

    /** Requests whose validation has started. All of them arrived before those in {@code waiting}. */
    private final Deque<Entry> started = new ArrayDeque<>(0);

    private long startedBytes;

    /** The last codec that was used off the loop, which must not be the thread that loads its native library. */
    private @Nullable CodecLevel loadedCodec;

    /** Takes the requests in order. Must reject without validating if not the leader, or if a request has expired. */
    interface Appender {
        void append(AppendRequest request, Supplier<BatchValidator.Result> validation, AppendCallback callback);
    }

    ValidationQueue(PartitionContext context, BooleanSupplier leads, Appender appender) {
        this.context = context;
        this.leads = leads;
        this.appender = appender;
    }

    void add(AppendRequest request, AppendCallback callback) {
        int limit = context.settings().pendingAcksMax();
        if (!leads.getAsBoolean()) {
            new Entry(request, callback).finish();
        } else if (waiting.size() + started.size() < limit) {
            waiting.add(new Entry(request, callback));
            advance();
        } else {
            context.rejectedProducers().add(request.batches());
            request.reject(callback, context.errors().overloaded("unvalidated appends", limit));
        }
    }

    /** Runs the action once every request added so far has been appended or rejected. */
    void afterQueued(Runnable action) {
        Entry last = waiting.isEmpty() ? started.peekLast() : waiting.peekLast();
        if (last == null) {
            action.run();
        } else {
            last.afterwards.add(action);
        }
    }

    private void advance() {
        while (true) {
            if (!started.isEmpty() && started.element().ready) {
                Entry entry = started.remove();
                startedBytes -= entry.cost.bytes();
                entry.finish();
            } else if (started.isEmpty() && !waiting.isEmpty() && !leads.getAsBoolean()) {
                waiting.remove().finish();
            } else if (!waiting.isEmpty() && startedBytes < STARTED_BYTES_MAX && leads.getAsBoolean()) {
                Entry entry = waiting.remove();
                startedBytes += entry.cost.bytes();
                started.add(entry);
                entry.start();
            } else {
                return;
            }
        }
    }

    /** Validation touches only the request, so an exception in it rejects the request and leaves the log running. */
    private static BatchValidator.Result guarded(Supplier<BatchValidator.Result> validation) {
        try {
            return validation.get();
        } catch (RuntimeException e) {
            return new BatchValidator.Invalid(new BatchDefect(
                    BatchDefect.Kind.INTERNAL_ERROR,
                    CallFailures.toError("the validation of a batch", e).message()));
        }
    }

    /** Coordinators, dead letters and redrives are exempt: a rejection would stall records that are already stored. */
    private @Nullable SchemaIdScan newSchemaIds(CallContext caller) {
        SchemaIdScan ids = context.topicConfig().schemas().newIds();
        return ids == null || caller.principal().equals(CallContext.INTERNAL) || Queues.isRedrive(caller) ? null : ids;
    }

    private Compressors compressors() {
        return context.services().validators().compressors();
    }

    /** Not part of the entry, because the callback outlives the batches. */
    private AppendCallback releasing(long reservedBytes, AppendCallback callback) {
        return new ForwardingAppendCallback(callback) {
            @Override
            public void onConsumed() {
                compressors().release(context.id().topic(), reservedBytes);
                super.onConsumed();
            }
        };
    }

    private final class Entry {
        private final AppendRequest request;
        private final AppendCallback callback;
        private final int batchBytesMax = context.topicConfig().maxMessageBytes();
        private final int recordBytesMax = context.topicConfig().log().recordBytesMax();
        private final BatchValidator.Cost cost;
        private final List<Runnable> afterwards = new ArrayList<>();
        private boolean ready;

        /** Null unless the request's schema ids are checked. Written like the result. */
        private final @Nullable SchemaIdScan schemaIds;

        /** The batch arrived validated, but without the ids that the topic's config now asks for. */
        private final boolean rescan;

        /** Null unless a batch needs recompression. */
        private final @Nullable CodecLevel target;

        private final long recompressedBytesMax;

        /** What {@link Compressors} counts for the result. Written like the result. */
        private long reservedBytes;

        /** Written by a validator before it hands the entry back to the loop. */
        private BatchValidator.@Nullable Result result;

        Entry(AppendRequest request, AppendCallback callback) {
            this.request = request;
            this.callback = callback;
            AppendRequest.KafkaOrigin kafka = request.kafka();
            KafkaBatchValidator.Valid valid = kafka == null ? null : kafka.validated();
            CodecLevel codec = context.topicConfig().compression();
            this.recompressedBytesMax = codec == null || isTooLargeAsReceived()
                    ? 0
                    : Recompression.resultBytesMax(request.batches(), codec.codec(), storedBytesMax());
            this.target = recompressedBytesMax == 0 ? null : codec;
            SchemaIdScan fresh = newSchemaIds(request.context());
            SchemaIdScan scanned = fresh == null || valid == null ? null : valid.schemaIds();
            boolean reusable =
                    scanned != null && context.topicConfig().schemas().matches(scanned);
            this.schemaIds = reusable ? scanned : fresh;
            this.rescan = valid != null && fresh != null && !reusable;
            if (valid == null) {
                this.cost = BatchValidator.cost(request.batches(), storedBytesMax());
            } else {
                this.cost = target == null && !rescan && valid.uncompressedSize() <= recordBytesMax
                        ? NO_COST
                        : BatchValidator.cost(request.batches(), Integer.MAX_VALUE);
                this.result = new BatchValidator.Valid(
                        request.batches(),
                        valid.minTimestampMs(),
                        valid.maxTimestampMs(),
                        valid.firstKeyless(),
                        valid.delayed());
            }
        }

        void start() {
            if (target != null) {
                boolean tooSlow = cost.bytes() > SLOW_LEVEL_BYTES_MAX && !target.isFast();
                startRecompression(tooSlow ? CodecLevel.of(target.codec()) : target);
                return;
            }
            if (!rescan && !cost.decompresses() && cost.bytes() <= ON_LOOP_BYTES_MAX) {
                checkSchemaIds();
            } else {
                context.services().validators().forCost(cost.bytes()).execute(() -> {
                    runOffLoop(() -> DecompressionLimit.run(
                            cost.decompresses() ? cost.bytes() : 0, () -> readAgain(validate())));
                    context.execute(this::onValidated);
                });
            }
        }

        private void startRecompression(CodecLevel codec) {
            if (codec.isFast()
                    && codec.equals(loadedCodec)
                    && !rescan
                    && !cost.decompresses()
                    && cost.bytes() <= COMPRESSED_ON_LOOP_BYTES_MAX) {
                result = guarded(() -> recompress(codec));
                checkSchemaIds();
                return;
            }
            long bytes = Recompression.workingBytesMax(request.batches(), codec)
                    + RECOMPRESSION_COPIES * recompressedBytesMax;
            Runnable onDone = () -> context.execute(() -> {
                loadedCodec = reservedBytes > 0 ? codec : loadedCodec;
                onValidated();
            });
            compressors()
                    .submit(new Compressors.Task(context.id().topic(), bytes, () -> recompressOffLoop(codec), onDone));
        }

        private long recompressOffLoop(CodecLevel codec) {
            runOffLoop(() -> {
                BatchValidator.Result outcome = readAgain(recompress(codec));
                reservedBytes = outcome instanceof BatchValidator.Valid valid
                        ? valid.batches().remaining()
                        : 0;
                return outcome;
            });
            return reservedBytes;
        }

        /**
         * Rescans, and applies max.decompressed.message.bytes. A request with a compressed batch is always checked off
         * the loop.
         */
        private BatchValidator.Result readAgain(BatchValidator.Result checked) {
            if (!(checked instanceof BatchValidator.Valid valid) || valid.unlessDuplicate() != null) {
                return checked;
            }
            if (rescan && schemaIds != null) {
                BatchRegion.of(request.batches()).forEach(schemaIds::addAll);
            }
            return valid.with(valid.batches(), BatchValidator.checkRecordSizes(request.batches(), recordBytesMax));
        }

        private void runOffLoop(Supplier<BatchValidator.Result> validation) {
            if (!request.context().expired(context.nowNanos())) {
                result = guarded(validation);
            }
        }

        private void onValidated() {
            checkSchemaIds();
            advance();
        }

        /** Makes the entry ready, now or later. The retry of a stored batch succeeds whatever the outcome. */
        private void checkSchemaIds() {
            ready = true;
            if (schemaIds == null || request.context().expired(context.nowNanos())) {
                return;
            }
            result = guarded(this::validate);
            if (!(result instanceof BatchValidator.Valid valid) || valid.unlessDuplicate() != null) {
                return;
            }
            var check = context.services()
                    .schemas()
                    .check(context.topic(), context.topicConfig().schemas(), schemaIds);
            Runnable apply = () -> {
                result = guarded(() -> valid.with(valid.batches(), check.join().orElse(null)));
                ready = true;
            };
            if (check.isDone()) {
                apply.run();
            } else {
                ready = false;
                var unused = check.whenComplete((defect, failure) -> context.execute(() -> {
                    apply.run();
                    advance();
                }));
            }
        }

        private BatchValidator.Result validate() {
            AppendRequest.KafkaOrigin kafka = request.kafka();
            if (kafka != null && isTooLargeAsReceived()) {
                return new BatchValidator.Invalid(BatchValidator.batchTooLarge(kafka.receivedBytes(), batchBytesMax));
            }
            return result != null
                    ? result
                    : BatchValidator.validate(
                            request.batches(), storedBytesMax(), request.isFromGateway(), null, schemaIds);
        }

        /**
         * Validates and recompresses. A gateway's batch that the codec makes too large is stored as it came: its
         * callers did not choose its size, and a dead letter would never fit.
         */
        private BatchValidator.Result recompress(CodecLevel codec) {
            return compressors().withCompressor(compressor -> {
                BatchValidator.Result checked = result;
                ByteBuffer batches = request.batches();
                var recompression =
                        new Recompression(codec, checked == null ? storedBytesMax() : batchBytesMax, compressor);
                if (checked == null) {
                    checked = BatchValidator.validate(
                            batches, storedBytesMax(), request.isFromGateway(), recompression, schemaIds);
                } else {
                    recompression.add(BatchView.at(batches, batches.position()), null);
                }
                return checked instanceof BatchValidator.Valid valid
                        ? valid.with(recompression.batches(), request.isFromGateway() ? null : recompression.defect())
                        : checked;
            });
        }

        private boolean isTooLargeAsReceived() {
            AppendRequest.KafkaOrigin kafka = request.kafka();
            return kafka != null && kafka.receivedBytes() > batchBytesMax;
        }

        private int storedBytesMax() {
            return request.kafka() == null
                    ? batchBytesMax
                    : Math.min(
                            BatchLayout.entryLimit(batchBytesMax),
                            Math.min(
                                    CONVERSION_GROWTH_MAX * batchBytesMax,
                                    batchBytesMax + BatchLayout.BASE_ENTRY_BYTES));
        }

        void finish() {
            appender.append(
                    request,
                    () -> guarded(this::validate),
                    reservedBytes == 0 ? callback : releasing(reservedBytes, callback));
            afterwards.forEach(Runnable::run);
        }
    }
}
