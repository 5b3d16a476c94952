package io.flotilla.broker.replication.partition.request;

import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.LongConsumer;

/** Records the requests to transaction coordinators, for a test to respond to. */
public final class RecordingTransactionClient implements TransactionClient {
    public final Queue<Enlist> enlists = new ArrayDeque<>();
    public final Queue<Resolve> resolves = new ArrayDeque<>();

    public record Enlist(Enlistment request, LongConsumer onPermitted, ResultCallback<Long> callback) {}

    public record Resolve(OpenWrites writes, ResultCallback<Boolean> callback) {}

    @Override
    public void enlist(Enlistment request, LongConsumer onPermitted, ResultCallback<Long> callback) {
        enlists.add(new Enlist(request, onPermitted, callback));
    }

    @Override
    public void resolve(OpenWrites writes, ResultCallback<Boolean> callback) {
        resolves.add(new Resolve(writes, callback));
    }
}
