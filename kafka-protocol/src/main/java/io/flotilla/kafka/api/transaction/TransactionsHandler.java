package io.flotilla.kafka.api.transaction;

import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.kafka.api.group.GroupOffsetsHandler;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles the requests of a transactional producer, other than Produce. */
public record TransactionsHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    /** From this version on, AddPartitionsToTxn is a request between Kafka's brokers. */
    private static final short BROKER_VERSION = 4;

    private static final short INIT_FENCED_VERSION = 4;
    private static final short FENCED_VERSION = 2;
    private static final short ABORTABLE_VERSION = 4;

    /** Older Java clients throw on COORDINATOR_LOAD_IN_PROGRESS in a TxnOffsetCommit response (KAFKA-7296). */
    private static final short LOAD_IN_PROGRESS_VERSION = 2;
    /** KIP-890: EndTxn bumps the epoch, and TxnOffsetCommit adds its group to the transaction. */
    private static final short EPOCH_BUMP_VERSION = 5;

    /** KIP-1319: TxnOffsetCommit has topic ids, and the errors of OffsetCommit 9. */
    private static final short TOPIC_ID_VERSION = 6;

    public CompletableFuture<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case ADD_PARTITIONS_TO_TXN -> addPartitions();
            case ADD_OFFSETS_TO_TXN -> addOffsets();
            case END_TXN -> end();
            case TXN_OFFSET_COMMIT -> commitOffsets();
            default -> throw request.noHandler();
        };
    }

    public CompletableFuture<InitProducerIdResponseData> initProducerId() {
        InitProducerIdRequestData body = request.body(InitProducerIdRequestData.class);
        var response = new InitProducerIdResponseData().setProducerId(-1).setProducerEpoch((short) -1);
        if ((body.producerId() == -1) != (body.producerEpoch() == -1)) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        var expected = new ProducerIdAndEpoch(body.producerId(), body.producerEpoch());
        return context.transactions()
                .init(body.transactionalId(), body.transactionTimeoutMs(), expected, caller)
                .handle((producer, failure) -> failure == null
                        ? response.setProducerId(producer.id()).setProducerEpoch((short) producer.epoch())
                        : response.setErrorCode(
                                code(failure, INIT_FENCED_VERSION).code()));
    }

    private CompletableFuture<? extends ApiMessage> addPartitions() {
        if (request.version() >= BROKER_VERSION) {
            return CompletableFuture.completedFuture(
                    new AddPartitionsToTxnResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
        }
        AddPartitionsToTxnRequestData body = request.body(AddPartitionsToTxnRequestData.class);
        MetadataImage image = context.image();
        boolean allKnown = body.v3AndBelowTopics().stream()
                .allMatch(topic -> topic.partitions().stream()
                        .allMatch(partition ->
                                find(image, topic.name(), partition).isPresent()));
        return allKnown
                ? addPartitions(body, image)
                : context.currentImage(caller).thenCompose(current -> addPartitions(body, current));
    }

    /** As in Kafka, one invalid partition keeps all others from being added. */
    private CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
            AddPartitionsToTxnRequestData body, MetadataImage image) {
        String id = body.v3AndBelowTransactionalId();
        Optional<FlotillaError> denied =
                context.authorizer().check(caller, AclOperation.WRITE, Resource.transactionalId(id));
        var response = new AddPartitionsToTxnResponseData();
        List<AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult> valid = new ArrayList<>();
        List<PartitionId> partitions = new ArrayList<>();
        boolean allValid = true;
        for (AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic topic : body.v3AndBelowTopics()) {
            var results = new AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult().setName(topic.name());
            response.resultsByTopicV3AndBelow().add(results);
            Errors topicError = denied.or(
                            () -> context.authorizer().check(caller, AclOperation.WRITE, Resource.topic(topic.name())))
                    .map(KafkaErrors::ofCoordinator)
                    .orElse(image.isInternalTopic(topic.name()) ? Errors.TOPIC_AUTHORIZATION_FAILED : Errors.NONE);
            for (int number : new LinkedHashSet<>(topic.partitions())) {
                Optional<PartitionId> partition = find(image, topic.name(), number);
                Errors error = topicError == Errors.NONE && partition.isEmpty()
                        ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                        : topicError;
                var result = new AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult()
                        .setPartitionIndex(number)
                        .setPartitionErrorCode(error.code());
                results.resultsByPartition().add(result);
                allValid &= error == Errors.NONE;
                if (error == Errors.NONE) {
                    valid.add(result);
                    partitions.add(partition.orElseThrow());
                }
            }
        }
        var producer = new ProducerIdAndEpoch(body.v3AndBelowProducerId(), body.v3AndBelowProducerEpoch());
        CompletableFuture<Errors> outcome = allValid
                ? context.transactions()
                        .addPartitions(id, producer, partitions, image.revision(), caller)
                        .handle((number, failure) -> code(failure, FENCED_VERSION))
                : CompletableFuture.completedFuture(Errors.OPERATION_NOT_ATTEMPTED);
        return outcome.thenApply(error -> {
            valid.forEach(result -> result.setPartitionErrorCode(error.code()));
            return response;
        });
    }

    private static Optional<PartitionId> find(MetadataImage image, String topic, int partition) {
        return image.topics()
                .named(topic)
                .filter(found -> found.partition(partition).isPresent())
                .map(found -> new PartitionId(found.id(), partition));
    }

    private CompletableFuture<AddOffsetsToTxnResponseData> addOffsets() {
        AddOffsetsToTxnRequestData body = request.body(AddOffsetsToTxnRequestData.class);
        var producer = new ProducerIdAndEpoch(body.producerId(), body.producerEpoch());
        return context.transactions()
                .addGroup(body.transactionalId(), producer, body.groupId(), caller)
                .handle((number, failure) -> new AddOffsetsToTxnResponseData()
                        .setErrorCode(code(failure, FENCED_VERSION).code()));
    }

    private CompletableFuture<EndTxnResponseData> end() {
        EndTxnRequestData body = request.body(EndTxnRequestData.class);
        var producer = new ProducerIdAndEpoch(body.producerId(), body.producerEpoch());
        var end = new TransactionCore.End(
                body.transactionalId(), producer, body.committed(), request.version() >= EPOCH_BUMP_VERSION, null);
        return context.transactions()
                .end(end, caller)
                .handle((next, failure) -> failure == null
                        ? new EndTxnResponseData().setProducerId(next.id()).setProducerEpoch((short) next.epoch())
                        : new EndTxnResponseData()
                                .setErrorCode(code(failure, FENCED_VERSION).code()));
    }

    private CompletableFuture<TxnOffsetCommitResponseData> commitOffsets() {
        TxnOffsetCommitRequestData body = request.body(TxnOffsetCommitRequestData.class);
        var response = new TxnOffsetCommitResponseData();
        List<OffsetCommit.Entry> offsets = new ArrayList<>();
        List<TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition> results = new ArrayList<>();
        for (TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic topic : body.topics()) {
            var topicResults = new TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic()
                    .setName(topic.name())
                    .setTopicId(topic.topicId());
            var named =
                    new NamedTopic(topic.name(), byId() ? Optional.of(TopicIds.of(topic.topicId())) : Optional.empty());
            response.topics().add(topicResults);
            for (TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition partition : topic.partitions()) {
                var result = new TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex());
                topicResults.partitions().add(result);
                results.add(result);
                offsets.add(GroupOffsetsHandler.offset(
                        named,
                        partition.partitionIndex(),
                        partition.committedOffset(),
                        partition.committedLeaderEpoch(),
                        partition.committedMetadata()));
            }
        }
        return Chunks.run(offsets, GroupSettings.OFFSETS_PER_CALL_MAX, chunk -> commitOffsets(body, chunk))
                .thenApply(errors -> {
                    for (int i = 0; i < errors.size(); i++) {
                        results.get(i).setErrorCode(errors.get(i).code());
                    }
                    return response;
                });
    }

    private CompletionStage<List<Errors>> commitOffsets(
            TxnOffsetCommitRequestData body, List<OffsetCommit.Entry> offsets) {
        var commit = OffsetCommit.ofKafka(
                body.groupId(),
                body.memberId(),
                Optional.ofNullable(body.groupInstanceId()),
                body.generationIdOrMemberEpoch(),
                offsets);
        var transaction = new Enlistment(
                body.transactionalId(),
                new ProducerIdAndEpoch(body.producerId(), body.producerEpoch()),
                Participants.ofGroup(body.groupId()),
                request.version() < EPOCH_BUMP_VERSION);
        return context.groups()
                .commit(commit, transaction, caller)
                .handle((results, failure) -> failure != null
                        ? Collections.nCopies(offsets.size(), commitError(KafkaErrors.of(failure), commit))
                        : results.stream()
                                .map(result -> result.error()
                                        .map(error -> commitError(error, commit))
                                        .orElse(Errors.NONE))
                                .toList());
    }

    private boolean byId() {
        return request.version() >= TOPIC_ID_VERSION;
    }

    private Errors commitError(FlotillaError error, OffsetCommit commit) {
        return switch (error.code()) {
            case STALE_MEMBER_EPOCH, FENCED_MEMBER_EPOCH ->
                byId() ? Errors.STALE_MEMBER_EPOCH : Errors.ILLEGAL_GENERATION;
            case GROUP_ID_NOT_FOUND ->
                byId() || commit.memberEpoch() < 0 ? Errors.GROUP_ID_NOT_FOUND : Errors.ILLEGAL_GENERATION;
            case UNKNOWN_TOPIC_ID -> Errors.UNKNOWN_TOPIC_ID;
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            case TRANSACTION_ABORTABLE ->
                request.version() >= ABORTABLE_VERSION ? Errors.TRANSACTION_ABORTABLE : Errors.INVALID_TXN_STATE;
            case COORDINATOR_LOAD_IN_PROGRESS, OVERLOADED ->
                request.version() >= LOAD_IN_PROGRESS_VERSION
                        ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                        : Errors.COORDINATOR_NOT_AVAILABLE;
            default -> code(error);
        };
    }

    /** @param fencedVersion the first version of this API whose clients know PRODUCER_FENCED */
    private Errors code(@Nullable Throwable failure, short fencedVersion) {
        Errors code = failure == null ? Errors.NONE : code(KafkaErrors.of(failure));
        return code == Errors.PRODUCER_FENCED && request.version() < fencedVersion
                ? Errors.INVALID_PRODUCER_EPOCH
                : code;
    }

    /** These responses have no message, so only the log can say which limit was exceeded. */
    private Errors code(FlotillaError error) {
        if (error.code() == ErrorCode.POLICY_VIOLATION) {
            context.warn("Rejected the " + request.api().key().name + " request: " + error.message());
        }
        return KafkaErrors.ofCoordinator(error);
    }
}
