package io.flotilla.gateway.consume;

import com.google.protobuf.UnknownFieldSet;
import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.metadata.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.kv.KvApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.PollChanges;
import io.flotilla.proto.internal.v1.PolledChanges;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watch of the key-value store. It asks the leader for more only while the client keeps up, so it buffers nothing,
 * and a failover only repeats a request. Confined to the loop.
 */
final class WatchSession extends AbstractSession<WatchKeysResponse> {
    /** A small poll, and the request. */
    private static final int STATE_BYTES = 8 << 10;

    private final KvApi kv;
    private final WatchKeysRequest request;

    /**
     * The client has all changes up to this revision. During the snapshot: its revision, or 0 before its first page.
     */
    private long revision;

    /** The last key of the snapshot so far; null after the snapshot. */
    private @Nullable String snapshotKey;

    private boolean more;
    private boolean reading;

    WatchSession(
            GatewayContext context,
            ConsumeMemory memory,
            ControlLoop loop,
            CallContext caller,
            ResponseSink<WatchKeysResponse> sink,
            KvApi kv,
            WatchKeysRequest request) {
        super(context, memory, loop, caller, sink);
        this.kv = kv;
        this.request = request.toBuilder()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .build();
        this.revision = request.getAfterRevision();
        this.snapshotKey = request.hasAfterRevision() ? null : "";
    }

    void start() {
        kv.check(request, caller);
        reserveStateBytes(STATE_BYTES, List.of());
        more = snapshotKey == null; // the first response does not wait for a change
    }

    @Override
    long advance(long now) {
        if (reading || !sink.isReady()) {
            return NEVER;
        }
        kv.check(request, caller); // the ACLs may have changed
        if (snapshotKey == null) {
            var poll = PollChanges.newBuilder()
                    .setKey(request.getKey())
                    .setPrefix(request.getPrefix())
                    .setAfterRevision(revision)
                    .setLarge(more);
            read(kv.poll(poll.build(), caller), this::onPolled);
        } else if (request.getPrefix()) {
            var list = ListRequest.newBuilder()
                    .setPrefix(request.getKey())
                    .setStartAfter(snapshotKey)
                    .setRevision(revision);
            read(
                    kv.list(list.build(), caller),
                    page -> onPage(page.getEntriesList(), page.getRevision(), page.getMore()));
        } else {
            read(
                    kv.get(GetRequest.newBuilder().setKey(request.getKey()).build(), caller),
                    found -> onPage(
                            found.hasEntry() ? List.of(found.getEntry()) : List.of(), found.getRevision(), false));
        }
        return NEVER;
    }

    private <T> void read(CompletableFuture<T> response, Consumer<T> onResponse) {
        reading = true;
        var unused = response.whenComplete((value, failure) -> execute(() -> {
            reading = false;
            if (failure != null) {
                throw StatusErrors.ofFailure(CallbackFuture.cause(failure)).exception();
            }
            onResponse.accept(value);
        }));
    }

    private void onPage(List<KeyValue> entries, long at, boolean morePages) {
        revision = at;
        snapshotKey = morePages ? entries.get(entries.size() - 1).getKey() : null;
        WatchKeysResponse.Builder response = WatchKeysResponse.newBuilder().setSnapshot(true);
        entries.forEach(entry -> response.addEvents(KeyEvent.newBuilder().setEntry(entry)));
        sink.send((morePages ? response : response.setRevision(at)).build());
    }

    private void onPolled(PolledChanges polled) {
        revision = polled.getRevision();
        more = polled.getMore();
        if (polled.getEventsCount() > 0 || !more) {
            sink.send(WatchKeysResponse.newBuilder()
                    .addAllEvents(polled.getEventsList())
                    .setRevision(revision)
                    .build());
        }
    }

    @Override
    public void cancel() {
        execute(() -> close(null));
    }

    @Override
    void onError(FlotillaError error) {
        close(error);
    }

    @Override
    void releaseResources() {}
}
