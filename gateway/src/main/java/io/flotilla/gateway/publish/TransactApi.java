package io.flotilla.gateway.publish;

import io.flotilla.broker.request.api.transaction.TransactAttempts;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.proto.v1.TransactRequest;
import java.util.concurrent.atomic.AtomicInteger;

/** Commits records and acknowledgements in one transaction per call. Thread-safe; never blocks. */
public final class TransactApi {
    private final GatewayContext context;
    private final JsonContext json;
    private final TransactAttempts transactions;
    private final PublishRouter router;
    private final AtomicInteger calls = new AtomicInteger();

    public TransactApi(GatewayContext context, JsonContext json, TransactAttempts transactions) {
        this.json = json;
        this.context = context;
        this.transactions = transactions;
        this.router = new PublishRouter(context);
    }

    /** Starts a call. It does not keep the parsed request, and reports every error through its response. */
    public PendingTransact transact(TransactRequest request, CallContext caller) {
        var pending = new PendingTransact(context, transactions, router, calls.getAndIncrement(), caller, request);
        pending.start(request, json);
        return pending;
    }

    /** The heap that a call needs in addition to the size of its request. */
    public long overheadBytes(TransactRequest request) {
        return request.getTopicsList().stream()
                .limit(PublishValidator.TOPICS_MAX)
                .mapToLong(topic -> OrderedSession.overheadBytes(context, topic.getTopic(), topic.getRecordsCount()))
                .reduce(
                        OrderedSession.overheadBytes(0, 0),
                        (sum, bytes) -> Math.min(sum + bytes, overheadBytesMax(Long.MAX_VALUE)));
    }

    /** An upper bound on {@link #overheadBytes} for a request of this size. */
    public static long overheadBytesMax(long requestBytes) {
        long entries = requestBytes / PublishApi.RECORD_BYTES_MIN;
        long records = Math.min(entries, PublishValidator.RECORDS_MAX);
        return OrderedSession.overheadBytes(Math.min(entries, records + PublishValidator.TOPICS_MAX), records);
    }
}
