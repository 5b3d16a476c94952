package io.flotilla.client;

import io.flotilla.client.internal.rpc.KvCalls;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The changes of some keys, in order and without gaps. After a broker fails, it resumes through another. Not
 * thread-safe, except for {@link #close}. The caller must close it.
 */
public final class KvWatch implements AutoCloseable {
    private final Kv kv;
    private final KvCalls.Watch call;
    private final WatchKeysRequest.Builder request;

    /** Grows beyond one response only during a snapshot. */
    private final List<KvUpdate.Event> events = new ArrayList<>();

    KvWatch(Kv kv, WatchKeysRequest.Builder request) {
        this.kv = kv;
        this.call = kv.calls.watch();
        this.request = request;
    }

    /**
     * Returns the next update; empty on timeout, or once the watch is closed. Only a snapshot may have no events.
     *
     * @throws FlotillaException with REVISION_COMPACTED if the watch has fallen behind the store's history. Start a new
     *     one, with a snapshot
     */
    public Optional<KvUpdate> poll(Duration timeout) {
        long deadlineNanos = kv.deadline(timeout);
        while (true) {
            WatchKeysResponse response = call.read(this::reopen, deadlineNanos);
            if (response == null) {
                return Optional.empty();
            }
            response.getEventsList()
                    .forEach(event -> events.add(new KvUpdate.Event(KvEntry.of(event.getEntry()), event.getDeleted())));
            if (response.hasRevision()) {
                request.setAfterRevision(response.getRevision());
                if (response.getSnapshot() || !events.isEmpty()) {
                    var update = new KvUpdate(List.copyOf(events), response.getRevision(), response.getSnapshot());
                    events.clear();
                    return Optional.of(update);
                }
            }
        }
    }

    private WatchKeysRequest reopen() {
        events.clear();
        return request.build();
    }

    @Override
    public void close() {
        call.close();
        kv.forget(this);
    }
}
