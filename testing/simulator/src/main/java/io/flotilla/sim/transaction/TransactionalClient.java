package io.flotilla.sim.transaction;

import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.rpc.BrokerCalls.Call;
import io.flotilla.sim.world.World;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A client that drives each transaction itself. A transaction writes one or two rounds of batches and perhaps an
 * offset, and then commits, aborts or is abandoned. Subclasses supply the protocol; their {@link #begin} calls
 * {@link #run}.
 */
abstract class TransactionalClient extends ApplicationProcess {
    static final CallContext CALLER = CallContext.internal("transactional-client");
    static final int UNLIMITED = Integer.MAX_VALUE;

    /** How often a write is sent: once, through a brief fault, or through a failover. */
    private static final int[] TRIES = {1, 4, 40, 40};

    private static final Set<ErrorCode> TRANSACTION_OVER = EnumSet.of(
            ErrorCode.PRODUCER_FENCED,
            ErrorCode.INVALID_PRODUCER_EPOCH,
            ErrorCode.INVALID_PRODUCER_ID_MAPPING,
            ErrorCode.INVALID_TXN_STATE,
            ErrorCode.TRANSACTION_ABORTABLE);

    private final TransactionalOffsets offsets;
    private final Runnable onWriteAbandoned;
    private final Map<PartitionId, Integer> sequences = new TreeMap<>();
    private ProducerIdAndEpoch sequenced = ProducerIdAndEpoch.NONE;
    /** The transaction that is being written; null while it is ended, and between transactions. */
    private @Nullable Attempt writing;

    TransactionalClient(Setup setup) {
        super(setup);
        this.onWriteAbandoned = setup.onWriteAbandoned();
        this.offsets = new TransactionalOffsets(context, checker, calls, id.name, setup.name());
    }

    // ---- the protocol --------------------------------------------------------------------------------------------

    /** Adds participants to the transaction. From KIP-890 on, the participants do that. */
    Call<?> add(Attempt attempt, Participants participants) {
        return (Call<Attempt>) (onResult, onFailure) -> onResult.accept(attempt);
    }

    Call<ProduceResponse> send(PartitionId partition, ProduceRequest request) {
        return calls.rpc(Optional.of(partition), LogServiceGrpc.getProduceMethod(), request);
    }

    Call<?> commitOffset(Attempt attempt, TransactionalOffsets group) {
        return group.commit(attempt);
    }

    abstract Call<?> end(Attempt attempt, boolean commit);

    /** How often an EndTxn request is sent. */
    int endTries() {
        return UNLIMITED;
    }

    /** The transaction was not ended, so its epoch cannot be used again. */
    abstract void discardEpoch();

    // ---- the application -----------------------------------------------------------------------------------------

    final Optional<PartitionId> coordinator() {
        return checker.logs.partitionOf(InternalTopics.TRANSACTION_STATE, id.name);
    }

    final void run(Attempt attempt) {
        say("begins %s", attempt);
        if (!attempt.producer.equals(sequenced)) {
            sequenced = attempt.producer;
            sequences.clear();
        }
        writing = attempt;
        offsets.maybeFetchOrJoin(random);
        writeRound(attempt, 1 + random.nextInt(2));
    }

    private void writeRound(Attempt attempt, int rounds) {
        List<Call<?>> writes = new ArrayList<>();
        Participants participants = Participants.NONE;
        for (int i = random.nextInt(3); i >= 0; i--) {
            PartitionName target =
                    context.names().get(random.nextInt(context.names().size()));
            TopicImage topic =
                    checker.logs.image().topics().named(target.topic()).orElse(null);
            if (topic != null) {
                var partition = new PartitionId(topic.id(), target.partition());
                participants = participants.plus(Participants.ofPartitions(List.of(partition)));
                writes.add(produce(attempt, partition, TopicPlan.isCompacted(topic.name())));
            }
        }
        if (rounds == 1 && offsets.isAvailable() && random.nextBoolean()) {
            attempt.hasOffset = true;
            participants = participants.plus(Participants.ofGroup(id.name));
            writes.add(commitOffset(attempt, offsets));
        }
        if (writes.isEmpty()) { // no topic exists
            abandon();
            return;
        }
        int tries = TRIES[random.nextInt(TRIES.length)];
        Runnable next = rounds == 1 ? () -> finish(attempt, random.nextInt(8) > 0) : () -> writeRound(attempt, 1);
        write(attempt, add(attempt, participants), tries, () -> sendAll(attempt, writes, tries, next));
    }

    private void sendAll(Attempt attempt, List<Call<?>> writes, int tries, Runnable next) {
        int[] left = {writes.size()};
        for (Call<?> call : writes) {
            write(attempt, call, tries, () -> {
                if (--left[0] == 0) {
                    pause(attempt, next);
                }
            });
        }
        if (random.nextInt(7) == 0) { // the application aborts without waiting for its writes
            within(20, () -> {
                onUnknownOutcome();
                finish(attempt, false);
            });
        }
    }

    /** Continues at once, soon, or rarely at about the transaction's timeout. */
    private void pause(Attempt attempt, Runnable next) {
        int kind = random.nextInt(100);
        long nanos = kind == 0 ? id.timeoutMs * World.MS : 0;
        process.at(nanos + (kind < 30 ? random.nextLong(800 * World.MS) : 0), () -> {
            if (writing == attempt) {
                next.run();
            }
        });
    }

    private void write(Attempt attempt, Call<?> call, int tries, Runnable next) {
        retry(
                call,
                tries,
                error -> writing == attempt
                        && (error.code().mayPass() || error.code() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER),
                result -> {
                    if (writing == attempt) {
                        next.run();
                    }
                },
                error -> {
                    if (writing == attempt) {
                        onWriteFailed(attempt, error);
                    }
                });
    }

    private void onWriteFailed(Attempt attempt, FlotillaError error) {
        if (TRANSACTION_OVER.contains(error.code())) {
            checker.onRejected(attempt, error);
        }
        onUnknownOutcome(); // other writes may be in flight, and the sequences have a gap
        if (random.nextInt(3) == 0) {
            abandon();
        } else {
            finish(attempt, false);
        }
        if (error.code().mayPass()) {
            onWriteAbandoned.run();
        }
    }

    private void abandon() {
        writing = null;
        discardEpoch();
        within(500, this::begin);
    }

    private Call<?> produce(Attempt attempt, PartitionId partition, boolean keyed) {
        long[] values = LongStream.generate(() -> checker.newValue(attempt, partition))
                .limit(1L + random.nextInt(3))
                .toArray();
        int sequence = sequences.merge(partition, values.length, Integer::sum) - values.length;
        var batch = new RecordBatchBuilder(Codec.NONE, 64)
                .producer(attempt.producer.id(), attempt.producer.epoch(), sequence);
        for (long value : values) {
            batch.add(process.clock().wallMs(), keyed ? key() : null, Longs.toByteArray(value));
        }
        var request = ProduceRequest.newBuilder()
                .setTransactionalId(id.name)
                .setTopic(TopicRef.newBuilder().setId(Ids.bytes(partition.topic())))
                .setPartition(partition.partition())
                .setTimeoutMs(3_000)
                .addBatches(transactional(batch.build()));
        return send(partition, request.build()).map(response -> {
            if (response.hasError()) {
                throw Errors.ofMessage(response.getError()).exception();
            }
            onAcknowledged(attempt, partition, values, response);
            return response;
        });
    }

    private static RecordBatch transactional(ByteBuffer entry) {
        BatchPatch.transactional(BatchView.at(entry, 0), true);
        try {
            return RecordBatches.parseFrom(entry).getBatches(0);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    private void onAcknowledged(Attempt attempt, PartitionId partition, long[] values, ProduceResponse response) {
        say("wrote %s to %s at offset %d", attempt, partition, response.getBaseOffset());
        checker.onAcknowledged(attempt, Participants.ofPartitions(List.of(partition)));
        for (int i = 0; i < values.length && checker.logs.isIntact(partition); i++) {
            Durability durability = checker.logs
                    .image()
                    .topics()
                    .withId(partition.topic())
                    .orElseThrow()
                    .settings()
                    .durability();
            context.checks()
                    .observer()
                    .acked(
                            partition,
                            new AckedRecord(
                                    values[i],
                                    response.getBaseOffset() + i,
                                    response.getLeaderEpoch(),
                                    durability,
                                    context.world().nowNanos()));
        }
    }

    private void finish(Attempt attempt, boolean commit) {
        if (writing != attempt) {
            return;
        }
        writing = null;
        say(commit ? "commits %s" : "aborts %s", attempt);
        if (commit) {
            checker.onStatus(attempt, Attempt.Status.COMMITTING);
        }
        boolean[] unknown = {false};
        retry(
                end(attempt, commit),
                endTries(),
                error -> {
                    unknown[0] |= error.outcome() == Outcome.UNKNOWN;
                    return error.code().mayPass();
                },
                result -> onEnded(attempt, commit),
                error -> {
                    if (commit && !error.code().mayPass()) { // before KIP-890, an empty transaction cannot abort
                        checker.onRejected(attempt, error);
                    }
                    if (commit && !unknown[0]) {
                        checker.onStatus(attempt, Attempt.Status.REJECTED);
                    }
                    abandon();
                });
    }
}
