package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.v1.DescribeTransactionRequest;
import io.flotilla.proto.v1.DescribeTransactionResponse;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsResponse;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Lists and describes transactional ids for gRPC clients, by asking their coordinators. Never creates
 * __transaction_state. Errors are FlotillaExceptions, thrown or in the future. Thread-safe; never blocks.
 */
public record TransactionAdminApi(
        Router<ForwardTransactionRequest, ForwardTransactionResponse> router, Authorizer authorizer) {
    public CompletionStage<ListTransactionsResponse> list(ListTransactionsRequest request, CallContext caller) {
        requireTransactions();
        return router.toAllCoordinators(
                        message(caller).setList(request).build(),
                        Router.TIMEOUT_MS,
                        TransactionAdminApi::listing,
                        error -> ListTransactionsResponse.newBuilder()
                                .addErrors(Errors.toMessage(error))
                                .build())
                .thenApply(TransactionAdminApi::merge);
    }

    private static ListTransactionsResponse merge(List<ListTransactionsResponse> pages) {
        var all = ListTransactionsResponse.newBuilder();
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
        CoordinatorLocator locator = router.locator();
        int coordinator = router.coordinatorOf(id)
                .orElseThrow(
                        () -> (locator.topic().isEmpty() ? TransactionErrors.notFound(id) : locator.notCoordinator(id))
                                .exception());
        return router.toExisting(id, message(caller).setDescribe(request).build(), Router.TIMEOUT_MS)
                .thenApply(found -> DescribeTransactionResponse.newBuilder()
                        .setTransaction(listing(coordinator, found).getTransactions(0))
                        .build());
    }

    private void requireTransactions() {
        router.checkLevel().ifPresent(error -> {
            throw error.exception();
        });
    }

    private static ForwardTransactionRequest.Builder message(CallContext caller) {
        return ForwardTransactionRequest.newBuilder()
                .setPrincipal(caller.principal())
                .setHost(caller.host());
    }

    private static ListTransactionsResponse listing(int broker, ForwardTransactionResponse response) {
        var listing = response.getListing().toBuilder();
        listing.getTransactionsBuilderList().forEach(found -> found.setCoordinatorId(broker));
        return listing.build();
    }
}
