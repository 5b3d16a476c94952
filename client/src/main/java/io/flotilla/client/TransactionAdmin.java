package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.DescribeTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsResponse;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Lists, describes and aborts transactions. Calls block the calling thread and go to any broker. Owned and closed by an
 * {@link Admin}. Thread-safe.
 *
 * <p>Every method throws {@link io.flotilla.model.error.FlotillaException} if the whole request fails.
 */
public final class TransactionAdmin {
    private final AdminCalls calls;

    TransactionAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /**
     * Lists the transactional ids that the caller may describe.
     *
     * @param durationFilterMs only ids whose transaction has been running for longer; negative for all ids
     */
    public TransactionListings listTransactions(long durationFilterMs) {
        var request = ListTransactionsRequest.newBuilder().setDurationFilterMs(durationFilterMs);
        List<TransactionDescription> all = new ArrayList<>();
        Set<FlotillaError> errors = new LinkedHashSet<>();
        while (true) {
            ListTransactionsResponse page =
                    calls.call(TransactionServiceGrpc.getListTransactionsMethod(), request.build());
            page.getTransactionsList().forEach(found -> all.add(description(found)));
            page.getErrorsList().forEach(error -> errors.add(Errors.ofMessage(error)));
            if (!page.getMore()) {
                return new TransactionListings(List.copyOf(all), List.copyOf(errors));
            }
            request.setStartAfter(all.get(all.size() - 1).transactionalId());
        }
    }

    /** Fails with TRANSACTIONAL_ID_NOT_FOUND if the id was never used, or has expired. */
    public TransactionDescription describeTransaction(String transactionalId) {
        var request = DescribeTransactionRequest.newBuilder().setTransactionalId(transactionalId);
        return description(calls.call(TransactionServiceGrpc.getDescribeTransactionMethod(), request.build())
                .getTransaction());
    }

    /**
     * If the id has an open transaction, fences its producer as a new producer would, which aborts whatever transaction
     * is open by then. Needs WRITE on the id.
     *
     * @return false if no transaction was open; nothing has changed then
     */
    public boolean forceTerminateTransaction(String transactionalId) {
        TransactionDescription found = describeTransaction(transactionalId);
        if (!found.state().equals("Ongoing")) {
            return false;
        }
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .setTimeoutMs(found.timeoutMs());
        calls.call(TransactionServiceGrpc.getInitTransactionsMethod(), request.build());
        return true;
    }

    private static TransactionDescription description(io.flotilla.proto.v1.TransactionDescription message) {
        return new TransactionDescription(
                message.getProducer().getTransactionalId(),
                message.getCoordinatorId(),
                message.getProducer().getProducerId(),
                message.getProducer().getProducerEpoch(),
                message.getState(),
                message.getTimeoutMs(),
                message.getStartTimeMs(),
                message.getDurationMs(),
                message.getTopicsList().stream()
                        .flatMap(topic -> topic.getPartitionsList().stream()
                                .map(number -> new TopicPartition(topic.getTopic(), number)))
                        .toList(),
                List.copyOf(message.getGroupsList()));
    }
}
