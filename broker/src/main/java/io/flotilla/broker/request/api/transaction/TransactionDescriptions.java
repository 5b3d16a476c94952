package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.transaction.TransactionCoordinatorService;
import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsResponse;
import io.flotilla.proto.v1.TopicPartitions;
import io.flotilla.proto.v1.TransactionDescription;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The coordinator's side of ListTransactions and DescribeTransaction. It applies the client's ACLs before it cuts a
 * page, so that no cursor reveals a hidden id. Thread-safe; never blocks.
 *
 * @param image the applied metadata
 * @param sorter sorts and filters listings, which would delay the coordinator's loop
 */
public record TransactionDescriptions(
        TransactionCoordinatorService coordinator,
        Authorizer authorizer,
        Supplier<MetadataImage> image,
        Clock clock,
        Executor sorter) {
    private static final int PAGE_IDS_MAX = 1_000;
    private static final int PAGE_BYTES = 1 << 20;
    private static final long NONE = -1;

    CompletableFuture<ForwardTransactionResponse> handle(ForwardTransactionRequest request) {
        var client = new CallContext(request.getPrincipal(), "", request.getHost(), "", Long.MAX_VALUE, "");
        var listing = request.hasList()
                ? list(request.getList(), client)
                : describe(request.getDescribe().getTransactionalId(), client);
        return listing.thenApply(found ->
                ForwardTransactionResponse.newBuilder().setListing(found).build());
    }

    private CompletableFuture<ListTransactionsResponse.Builder> list(
            ListTransactionsRequest request, CallContext client) {
        boolean byDuration = request.hasDurationFilterMs() && request.getDurationFilterMs() >= 0;
        var listing = new CompletableFuture<ListTransactionsResponse.Builder>();
        coordinator.list((states, errors) -> listing.completeAsync(
                () -> page(states.stream()
                                .filter(state -> state.id().compareTo(request.getStartAfter()) > 0)
                                .filter(state -> !byDuration || durationMs(state) > request.getDurationFilterMs())
                                .sorted(Comparator.comparing(TransactionalIdState::id))
                                .filter(state -> mayDescribe(client, Resource.transactionalId(state.id())))
                                .limit(PAGE_IDS_MAX + 1)
                                .map(state -> summary(state).build())
                                .toList())
                        .addAllErrors(errors.stream().map(Errors::toMessage).toList()),
                sorter));
        return listing;
    }

    /** Takes the first page of a sorted list. Merging the pages of several brokers and cutting again skips no id. */
    static ListTransactionsResponse.Builder page(List<TransactionDescription> sorted) {
        var page = ListTransactionsResponse.newBuilder();
        long bytes = 0;
        for (TransactionDescription next : sorted) {
            if (page.getTransactionsCount() == PAGE_IDS_MAX || bytes >= PAGE_BYTES) {
                return page.setMore(true);
            }
            bytes += next.getProducer().getSerializedSize();
            page.addTransactions(next);
        }
        return page;
    }

    private CompletableFuture<ListTransactionsResponse.Builder> describe(String id, CallContext client) {
        return CallbackFuture.<TransactionalIdState>of(reply -> coordinator.describe(id, reply))
                .thenApply(state -> {
                    Participants participants =
                            state.latest().map(Transaction::participants).orElse(Participants.NONE);
                    Map<String, TopicPartitions.Builder> topics = new TreeMap<>();
                    for (PartitionId partition : participants.partitions()) {
                        image.get()
                                .topics()
                                .withId(partition.topic())
                                .map(TopicImage::name)
                                .filter(name -> mayDescribe(client, Resource.topic(name)))
                                .ifPresent(name -> topics.computeIfAbsent(name, TopicPartitions.newBuilder()::setTopic)
                                        .addPartitions(partition.partition()));
                    }
                    TransactionDescription.Builder description = summary(state);
                    topics.values().forEach(description::addTopics);
                    participants.groups().stream()
                            .filter(group -> mayDescribe(client, Resource.group(group)))
                            .forEach(description::addGroups);
                    return ListTransactionsResponse.newBuilder().addTransactions(description);
                });
    }

    private boolean mayDescribe(CallContext client, Resource resource) {
        return authorizer.allows(client, AclOperation.DESCRIBE, resource);
    }

    private TransactionDescription.Builder summary(TransactionalIdState state) {
        return TransactionDescription.newBuilder()
                .setProducer(TransactionSerde.message(state.id(), state.producer()))
                .setState(state.phase().kafkaName())
                .setTimeoutMs(state.timeoutMs())
                .setStartTimeMs(startMs(state))
                .setDurationMs(durationMs(state));
    }

    private static long startMs(TransactionalIdState state) {
        return state.latest()
                .filter(latest -> !latest.participants().isEmpty())
                .map(Transaction::startMs)
                .orElse(NONE);
    }

    private long durationMs(TransactionalIdState state) {
        long startMs = startMs(state);
        return startMs == NONE ? NONE : Math.max(0, clock.wallMs() - startMs);
    }
}
