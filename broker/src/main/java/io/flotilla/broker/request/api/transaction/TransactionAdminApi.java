package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.TransactionPeers;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.v1.DescribeTransactionRequest;
import io.flotilla.proto.v1.DescribeTransactionResponse;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lists and describes transactional ids for gRPC clients, by asking their coordinators. Never creates
 * __transaction_state. Errors are FlotillaExceptions, thrown or in the future. Thread-safe; never blocks.
 */
public record TransactionAdminApi(CoordinatorLocator locator, TransactionPeers peers, Authorizer authorizer) {
    public CompletionStage<ListTransactionsResponse> list(ListTransactionsRequest request, CallContext caller) {
        requireTransactions();
        var unavailable = ListTransactionsResponse.newBuilder();
        Set<Integer> coordinators = new TreeSet<>();
        List<PartitionState> partitions = locator.topic()
                .<List<PartitionState>>map(TopicImage::partitions)
                .orElse(List.of());
        for (int number = 0; number < partitions.size(); number++) {
            if (partitions.get(number).hasLeader()) {
                coordinators.add(partitions.get(number).leader());
            } else {
                unavailable.addErrors(Errors.toMessage(locator.notCoordinatorOf(number)));
            }
        }
        List<CompletableFuture<ListTransactionsResponse>> pages = coordinators.stream()
                .map(broker -> send(
                                broker, ForwardTransactionRequest.newBuilder().setList(request), caller)
                        .exceptionally(failure -> ListTransactionsResponse.newBuilder()
                                .addErrors(Errors.toMessage(StatusErrors.ofFailure(failure)))
                                .build()))
                .toList();
        return CompletableFutures.allAsList(pages).thenApply(all -> merge(all, unavailable));
    }

    private static ListTransactionsResponse merge(
            List<ListTransactionsResponse> pages, ListTransactionsResponse.Builder all) {
        pages.forEach(all::mergeFrom);
        var page = TransactionDescriptions.page(all.getTransactionsList().stream()
                .sorted(Comparator.comparing(found -> found.getProducer().getTransactionalId()))
                .toList());
        return page.setMore(page.getMore() || all.getMore())
                .addAllErrors(all.getErrorsList())
                .build();
    }

    public CompletionStage<DescribeTransactionResponse> describe(
            DescribeTransactionRequest request, CallContext caller) {
        String id = request.getTransactionalId();
        authorizer.require(caller, AclOperation.DESCRIBE, Resource.transactionalId(id));
        requireTransactions();
        int coordinator = CoordinatorClient.leader(locator.locate(id))
                .orElseThrow(
                        () -> (locator.topic().isEmpty() ? TransactionErrors.notFound(id) : locator.notCoordinator(id))
                                .exception());
        return send(coordinator, ForwardTransactionRequest.newBuilder().setDescribe(request), caller)
                .thenApply(found -> DescribeTransactionResponse.newBuilder()
                        .setTransaction(found.getTransactions(0))
                        .build());
    }

    private void requireTransactions() {
        int level = locator.featureLevel();
        if (level < FeatureRange.TRANSACTIONS) {
            throw TransactionErrors.checkFeatureLevel(level)
                    .orElseGet(() -> FlotillaError.notApplied(
                            ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker has no metadata yet; retry"))
                    .exception();
        }
    }

    private CompletableFuture<ListTransactionsResponse> send(
            int broker, ForwardTransactionRequest.Builder request, CallContext caller) {
        request.setPrincipal(caller.principal()).setHost(caller.host());
        return CallbackFuture.<ForwardTransactionResponse>of(reply -> peers.forward(broker, request, reply))
                .thenApply(response -> {
                    var listing = response.getListing().toBuilder();
                    listing.getTransactionsBuilderList().forEach(found -> found.setCoordinatorId(broker));
                    return listing.build();
                });
    }
}
