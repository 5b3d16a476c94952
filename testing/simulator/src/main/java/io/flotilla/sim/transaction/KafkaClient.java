package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.sim.rpc.BrokerCalls.Call;
import io.flotilla.sim.rpc.KafkaProduceService;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Uses the requests of Kafka's clients. Before KIP-890 a client keeps its epoch, so a delayed request could reach its
 * next transaction, as in Kafka. This one rules that out by taking a new epoch whenever a request may be in flight.
 */
final class KafkaClient extends TransactionalClient {
    private final boolean kip890;

    private ProducerIdAndEpoch producer = ProducerIdAndEpoch.NONE;
    private boolean needsInit = true;
    /** Whether a late AddPartitionsToTxn may start another transaction in this epoch. */
    private boolean addInFlight;

    KafkaClient(Setup setup, boolean kip890) {
        super(setup);
        this.kip890 = kip890;
    }

    @Override
    void begin() {
        if (coordinator().isEmpty()) { // the lookup creates __transaction_state
            calls.api(Optional.empty(), broker -> broker.kafkaTransactionApi().findCoordinator(id.name, CALLER))
                    .send(found -> within(100, this::begin), error -> within(500, this::begin));
        } else if (needsInit) {
            init();
        } else {
            run(checker.begin(id.name, producer, 0, kip890));
        }
    }

    /** Asks for a bump of its own epoch (KIP-360), and starts over as a new producer if it was fenced. */
    private void init() {
        ProducerIdAndEpoch expected = producer;
        retry(
                calls.api(
                        coordinator(),
                        broker -> broker.kafkaTransactionApi().init(id.name, id.timeoutMs, expected, CALLER)),
                UNLIMITED,
                next -> {
                    adopt(next);
                    needsInit = false;
                    addInFlight = false;
                    begin();
                },
                error -> {
                    producer = ProducerIdAndEpoch.NONE;
                    within(500, this::begin);
                });
    }

    private ProducerIdAndEpoch adopt(ProducerIdAndEpoch next) {
        producer = next;
        checker.onEpoch(id.name, next);
        return next;
    }

    @Override
    Call<?> add(Attempt attempt, Participants participants) {
        if (kip890) {
            return super.add(attempt, participants);
        }
        long revision = checker.logs.image().revision();
        List<PartitionId> partitions = List.copyOf(participants.partitions());
        Call<Long> addPartitions =
                numbered(attempt, api -> api.addPartitions(id.name, attempt.producer, partitions, revision, CALLER));
        Call<Long> addGroup = numbered(attempt, api -> api.addGroup(id.name, attempt.producer, id.name, CALLER));
        if (participants.groups().isEmpty() || partitions.isEmpty()) {
            return partitions.isEmpty() ? addGroup : addPartitions;
        }
        return (Call<Long>)
                (onResult, onFailure) -> addPartitions.send(number -> addGroup.send(onResult, onFailure), onFailure);
    }

    /** Tells the checker the transaction's number, unless a late batch may rightly join a further transaction. */
    private Call<Long> numbered(Attempt attempt, Function<KafkaTransactionApi, CompletionStage<Long>> add) {
        Call<Long> call = calls.api(coordinator(), broker -> add.apply(broker.kafkaTransactionApi()));
        return (onResult, onFailure) -> {
            boolean earlierInFlight = addInFlight;
            addInFlight = true;
            attempt.number = 0;
            call.send(
                    number -> {
                        addInFlight = earlierInFlight;
                        if (!addInFlight && !needsInit) {
                            checker.onNumber(attempt, number);
                        }
                        onResult.accept(number);
                    },
                    error -> {
                        addInFlight = earlierInFlight || error.outcome() == Outcome.UNKNOWN;
                        onFailure.accept(error);
                    });
        };
    }

    @Override
    Call<ProduceResponse> send(PartitionId partition, ProduceRequest request) {
        return calls.rpc(
                Optional.of(partition), kip890 ? KafkaProduceService.METHOD : KafkaProduceService.VERIFY_ONLY, request);
    }

    @Override
    Call<?> commitOffset(Attempt attempt, TransactionalOffsets group) {
        return group.commitAsKafka(attempt, !kip890);
    }

    @Override
    Call<?> end(Attempt attempt, boolean commit) {
        var request = new TransactionCore.End(id.name, attempt.producer, commit, kip890, null);
        return calls.api(coordinator(), broker -> broker.kafkaTransactionApi().end(request, CALLER))
                .map(this::adopt);
    }

    @Override
    void onUnknownOutcome() {
        needsInit |= !kip890;
    }

    @Override
    void discardEpoch() {
        needsInit = true;
    }
}
