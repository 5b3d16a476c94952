package io.flotilla.kafka.api.transaction;

import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState.Phase;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.data.ProducersApi;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles ListTransactions, DescribeTransactions, DescribeProducers and WriteTxnMarkers. An id or partition that a
 * request repeats is described once, so that a response is no larger than the broker's state.
 */
public record TransactionAdminHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    /** Includes two transient states of Kafka that no id has here. */
    private static final Set<String> STATE_NAMES = Stream.concat(
                    Stream.of(Phase.values()).map(Phase::kafkaName), Stream.of("Dead", "PrepareEpochFence"))
            .collect(Collectors.toUnmodifiableSet());

    private static final long MATCH_SECONDS_MAX = 5;

    public CompletableFuture<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case LIST_TRANSACTIONS -> context.transactions().list().thenApplyAsync(this::list, context.converters());
            case DESCRIBE_TRANSACTIONS -> describeTransactions();
            case DESCRIBE_PRODUCERS -> describeProducers();
            case WRITE_TXN_MARKERS -> abort(request.body(WriteTxnMarkersRequestData.class));
            default -> throw request.noHandler();
        };
    }

    /** KIP-664. A marker in only some partitions would break atomicity, so the coordinator aborts in all. */
    private CompletableFuture<WriteTxnMarkersResponseData> abort(WriteTxnMarkersRequestData body) {
        context.authorizer().require(caller, AclOperation.ALTER, Resource.CLUSTER);
        var response = new WriteTxnMarkersResponseData();
        CompletableFuture<?> previous = CompletableFuture.completedFuture(null);
        for (WritableTxnMarker marker : body.markers()) {
            previous = previous.thenCompose(done -> abort(marker))
                    .thenAccept(error -> response.markers().add(result(marker, error)));
        }
        return previous.thenApply(done -> response);
    }

    private CompletableFuture<Errors> abort(WritableTxnMarker marker) {
        TopicsImage topics = context.image().topics();
        if (marker.transactionResult()) {
            context.warn(
                    "Rejected a commit marker of producer " + marker.producerId() + ": only its producer can commit");
            return CompletableFuture.completedFuture(Errors.INVALID_REQUEST);
        } else if (marker.topics().stream()
                .noneMatch(topic -> topic.partitionIndexes().stream()
                        .anyMatch(index -> topics.named(topic.name())
                                .flatMap(found -> found.partition(index))
                                .isPresent()))) {
            return CompletableFuture.completedFuture(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        var producer = new ProducerIdAndEpoch(marker.producerId(), marker.producerEpoch());
        return context.transactions().abort(producer, caller).handle((done, failure) -> {
            if (failure == null) {
                return Errors.NONE;
            }
            FlotillaError error = KafkaErrors.of(failure);
            context.warn("Failed to abort the transaction of " + producer + ": " + error.message()
                    + "; see flotilla transactions list, and flotilla transactions abort --transactional-id ID");
            if (error.code() == ErrorCode.PRODUCER_FENCED) {
                return Errors.INVALID_PRODUCER_EPOCH;
            }
            // The admin client retries only the errors of a partition.
            return error.code().retriable() ? Errors.NOT_LEADER_OR_FOLLOWER : KafkaErrors.ofAdmin(error);
        });
    }

    private static WritableTxnMarkerResult result(WritableTxnMarker marker, Errors error) {
        return new WritableTxnMarkerResult()
                .setProducerId(marker.producerId())
                .setTopics(marker.topics().stream()
                        .map(topic -> new WritableTxnMarkerTopicResult()
                                .setName(topic.name())
                                .setPartitions(topic.partitionIndexes().stream()
                                        .map(index -> new WritableTxnMarkerPartitionResult()
                                                .setPartitionIndex(index)
                                                .setErrorCode(error.code()))
                                        .toList()))
                        .toList());
    }

    /** May take seconds, so it must not run on an event loop. */
    private ListTransactionsResponseData list(List<TransactionalIdState> states) {
        ListTransactionsRequestData body = request.body(ListTransactionsRequestData.class);
        Set<String> phases = new LinkedHashSet<>(body.stateFilters());
        Set<Long> producers = new HashSet<>(body.producerIdFilters());
        Predicate<String> pattern = idFilter(body.transactionalIdPattern());
        long nowMs = context.data().clock().wallMs();
        var response = new ListTransactionsResponseData()
                .setUnknownStateFilters(phases.stream()
                        .filter(name -> !STATE_NAMES.contains(name))
                        .toList());
        for (TransactionalIdState state : states) {
            if ((phases.isEmpty() || phases.contains(state.phase().kafkaName()))
                    && (producers.isEmpty()
                            || producers.contains(state.producer().id()))
                    && (body.durationFilter() < 0 || nowMs - startMs(state) > body.durationFilter())
                    && context.authorizer().allows(caller, AclOperation.DESCRIBE, Resource.transactionalId(state.id()))
                    && pattern.test(state.id())) {
                response.transactionStates()
                        .add(new ListTransactionsResponseData.TransactionState()
                                .setTransactionalId(state.id())
                                .setProducerId(state.producer().id())
                                .setTransactionState(state.phase().kafkaName()));
            }
        }
        return response;
    }

    /** RE2 matches in linear time, but a large pattern could still take minutes on many long ids. */
    private Predicate<String> idFilter(@Nullable String regex) {
        if (regex == null || regex.isEmpty()) {
            return id -> true;
        }
        Predicate<String> pattern = KafkaTransactionApi.idFilter(regex);
        long deadlineNanos = context.nowNanos() + TimeUnit.SECONDS.toNanos(MATCH_SECONDS_MAX);
        return id -> {
            if (context.nowNanos() - deadlineNanos > 0) {
                String message =
                        "ListTransactions took over " + MATCH_SECONDS_MAX + " s; simplify the pattern " + regex;
                context.warn(message);
                throw FlotillaError.notApplied(ErrorCode.INVALID_REGULAR_EXPRESSION, message)
                        .exception();
            }
            return pattern.test(id);
        };
    }

    /** As in Kafka, -1 for an id without a transaction, which therefore passes the duration filter. */
    private static long startMs(TransactionalIdState state) {
        return state.latest().map(Transaction::startMs).orElse(-1L);
    }

    private CompletableFuture<DescribeTransactionsResponseData> describeTransactions() {
        return CompletableFutures.allAsList(
                        request.body(DescribeTransactionsRequestData.class).transactionalIds().stream()
                                .distinct()
                                .map(this::describeTransaction)
                                .toList())
                .thenApply(new DescribeTransactionsResponseData()::setTransactionStates);
    }

    private CompletableFuture<TransactionState> describeTransaction(String id) {
        var result = new TransactionState().setTransactionalId(id);
        return context.transactions().describe(id, caller).handle((state, failure) -> {
            if (failure != null) {
                return result.setErrorCode(
                        KafkaErrors.ofCoordinator(KafkaErrors.of(failure)).code());
            }
            state.latest().ifPresent(transaction -> addPartitions(transaction.participants(), result));
            return result.setTransactionState(state.phase().kafkaName())
                    .setTransactionTimeoutMs(state.timeoutMs())
                    .setTransactionStartTimeMs(startMs(state))
                    .setProducerId(state.producer().id())
                    .setProducerEpoch((short) state.producer().epoch());
        });
    }

    /** Shows a group as its partition of __consumer_offsets. Omits topics that the caller may not describe. */
    private void addPartitions(Participants participants, TransactionState result) {
        TopicsImage topics = context.image().topics();
        Map<String, Set<Integer>> byTopic = new TreeMap<>();
        BiConsumer<TopicImage, Integer> add = (topic, number) ->
                byTopic.computeIfAbsent(topic.name(), name -> new TreeSet<>()).add(number);
        for (PartitionId partition : participants.partitions()) {
            topics.withId(partition.topic()).ifPresent(topic -> add.accept(topic, partition.partition()));
        }
        for (String group : participants.groups()) {
            topics.named(InternalTopics.CONSUMER_OFFSETS)
                    .ifPresent(topic -> add.accept(
                            topic,
                            InternalTopic.partitionOf(group, topic.partitions().size())));
        }
        byTopic.forEach((name, numbers) -> {
            if (context.authorizer().mayDescribeTopic(caller, name)) {
                result.topics().add(new TopicData().setTopic(name).setPartitions(List.copyOf(numbers)));
            }
        });
    }

    private CompletableFuture<DescribeProducersResponseData> describeProducers() {
        Map<String, Set<Integer>> wanted = new LinkedHashMap<>();
        for (var topic : request.body(DescribeProducersRequestData.class).topics()) {
            wanted.computeIfAbsent(topic.name(), name -> new LinkedHashSet<>()).addAll(topic.partitionIndexes());
        }
        List<CompletableFuture<DescribeProducersResponseData.TopicResponse>> topics = new ArrayList<>();
        wanted.forEach((name, numbers) -> topics.add(CompletableFutures.allAsList(numbers.stream()
                        .map(number -> describeProducers(name, number))
                        .toList())
                .thenApply(new DescribeProducersResponseData.TopicResponse().setName(name)::setPartitions)));
        return CompletableFutures.allAsList(topics).thenApply(new DescribeProducersResponseData()::setTopics);
    }

    private CompletableFuture<PartitionResponse> describeProducers(String topic, int partition) {
        var result = new PartitionResponse().setPartitionIndex(partition);
        return new ProducersApi(context.data())
                .describe(topic, partition, caller)
                .handle((producers, failure) -> {
                    if (failure != null) {
                        FlotillaError error = KafkaErrors.of(failure);
                        return result.setErrorCode(
                                        KafkaErrors.ofOffsetLookup(error, false).code())
                                .setErrorMessage(KafkaErrors.message(error));
                    }
                    return result.setActiveProducers(producers.stream()
                            .map(producer -> new DescribeProducersResponseData.ProducerState()
                                    .setProducerId(producer.id())
                                    .setProducerEpoch(producer.epoch())
                                    .setLastSequence(producer.lastSequence())
                                    .setLastTimestamp(producer.lastAppendMs())
                                    .setCoordinatorEpoch(producer.coordinatorEpoch())
                                    .setCurrentTxnStartOffset(producer.firstOpenOffset()))
                            .toList());
                });
    }
}
