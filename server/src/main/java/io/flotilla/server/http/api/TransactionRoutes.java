package io.flotilla.server.http.api;

import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.DescribeTransactionRequest;
import io.flotilla.proto.v1.DescribeTransactionResponse;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.TransactionDescription;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Lists, describes and aborts transactions. */
final class TransactionRoutes {
    static final List<String> LIST_PARAMETERS = List.of("start_after", "duration_filter_ms");

    private TransactionRoutes() {}

    static void list(ApiCall call) {
        var request = ListTransactionsRequest.newBuilder()
                .setStartAfter(call.parameters().getOrDefault("start_after", ""));
        call.number("duration_filter_ms", 0, Long.MAX_VALUE).ifPresent(request::setDurationFilterMs);
        call.execute(() -> call.then(
                call.backend().transactionAdmin().list(request.build(), call.lookup()),
                page -> call.respondPartial(page.getErrorsList(), json -> {
                    ProtoJson.writeArray(json, "transactions", page.getTransactionsList());
                    json.writeBooleanField("more", page.getMore());
                })));
    }

    static void describe(ApiCall call) {
        call.respondWith(() -> transaction(call));
    }

    /** Fences the producer as its successor would, which aborts whatever transaction is open by then. */
    static void abort(ApiCall call) {
        call.then(transaction(call), found -> {
            if (!found.getState().equals("Ongoing")) {
                call.respond(json -> json.writeBooleanField("aborted", false));
                return;
            }
            var request = InitTransactionsRequest.newBuilder()
                    .setTransactionalId(call.resource())
                    .setTimeoutMs(found.getTimeoutMs())
                    .build();
            var result = call.backend().transactions().init(request, call.lookup());
            // A denial has its own audit line.
            if (call.allows(AclOperation.WRITE, Resource.transactionalId(call.resource()))) {
                result = call.exchange().security().authorizer().audit().change(call.caller(), request, result);
            }
            call.then(result, fenced -> call.respond(json -> json.writeBooleanField("aborted", true)));
        });
    }

    private static CompletionStage<TransactionDescription> transaction(ApiCall call) {
        var request = DescribeTransactionRequest.newBuilder()
                .setTransactionalId(call.resource())
                .build();
        return call.backend()
                .transactionAdmin()
                .describe(request, call.lookup())
                .thenApply(DescribeTransactionResponse::getTransaction);
    }
}
