package io.flotilla.gateway.kv;

import com.google.protobuf.UnknownFieldSet;
import io.flotilla.broker.coordinator.kv.core.KvLimits;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.memory.MemoryPool.Lease;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.internal.v1.PolledChanges;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A watch of the key-value store. It asks the leader for more only while the client keeps up, and a failover only
 * repeats a request. A large response has a lease from before it is requested until the memory budget has room to send
 * it. Confined to the loop.
 */
public final class WatchSession extends AbstractSession<WatchKeysResponse> {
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
    private CompletableFuture<?> lastRead = CompletableFuture.completedFuture(true);
    private @Nullable Lease lease;
    private @Nullable WatchKeysResponse unsent;

    public WatchSession(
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

    public void start() {
        kv.check(request, caller);
        reserveStateBytes(STATE_BYTES, List.of());
        more = snapshotKey == null; // the first response does not wait for a change
    }

    @Override
    protected long advance(long now) {
        if (unsent != null) {
            if (!kv.maySend(unsent)) {
                return KvApi.MEMORY_RETRY_NANOS;
            }
            sink.send(unsent);
            releaseResources();
        }
        if (reading) {
            return NEVER;
        } else if (!sink.isReady()) {
            releaseResources();
            return NEVER;
        }
        kv.check(request, caller); // the ACLs may have changed
        if (lease == null && (more || snapshotKey != null)) {
            lease = memory.watches().acquire(largeResponseBytesMax(), this::wake);
        }
        if (lease == null || lease.isGranted()) {
            readNext();
        }
        return NEVER;
    }

    private int largeResponseBytesMax() {
        return snapshotKey == null
                ? KvLimits.PAGE_BYTES + KvLimits.TXN_BYTES_MAX
                : KvLimits.VALUE_BYTES_MAX + (request.getPrefix() ? KvLimits.PAGE_BYTES : 0);
    }

    private void readNext() {
        KvRequest.Builder next = KvRequest.newBuilder();
        if (snapshotKey == null) {
            next.getPollBuilder()
                    .setKey(request.getKey())
                    .setPrefix(request.getPrefix())
                    .setAfterRevision(revision)
                    .setLarge(more);
            read(next.setWaitMs(more ? 0 : KvApi.POLL_MS), KvResponse::getPoll, this::onPolled);
        } else if (request.getPrefix()) {
            next.getListBuilder()
                    .setPrefix(request.getKey())
                    .setStartAfter(snapshotKey)
                    .setRevision(revision);
            read(next, KvResponse::getList, page -> onPage(page.getEntriesList(), page.getRevision(), page.getMore()));
        } else {
            next.getGetBuilder().setKey(request.getKey());
            read(
                    next,
                    KvResponse::getGet,
                    found -> onPage(
                            found.hasEntry() ? List.of(found.getEntry()) : List.of(), found.getRevision(), false));
        }
    }

    private <T> void read(KvRequest.Builder next, Function<KvResponse, T> part, Consumer<T> onResponse) {
        reading = true;
        lastRead = kv.readForWatch(next, caller)
                .whenComplete((value, failure) -> execute(() -> {
                    reading = false;
                    if (failure != null) {
                        throw StatusErrors.ofFailure(failure).exception();
                    }
                    onResponse.accept(part.apply(value));
                }))
                .thenRun(() -> {}); // drops the response, which a stalled watch would otherwise keep
    }

    private void onPage(List<KeyValue> entries, long at, boolean morePages) {
        revision = at;
        snapshotKey = morePages ? entries.get(entries.size() - 1).getKey() : null;
        WatchKeysResponse.Builder response = WatchKeysResponse.newBuilder().setSnapshot(true);
        entries.forEach(entry -> response.addEvents(KeyEvent.newBuilder().setEntry(entry)));
        unsent = (morePages ? response : response.setRevision(at)).build();
    }

    private void onPolled(PolledChanges polled) {
        revision = polled.getRevision();
        more = polled.getMore();
        if (polled.getEventsCount() > 0 || !more) {
            unsent = WatchKeysResponse.newBuilder()
                    .addAllEvents(polled.getEventsList())
                    .setRevision(revision)
                    .build();
        } else {
            releaseResources();
        }
    }

    @Override
    public void cancel() {
        execute(() -> close(null));
    }

    @Override
    protected void onError(FlotillaError error) {
        close(error);
    }

    @Override
    protected void releaseResources() {
        unsent = null;
        if (lease != null) {
            Lease held = lease;
            lease = null;
            // The response of a cancelled watch still arrives.
            var unused = lastRead.whenComplete((response, failure) -> held.release());
        }
    }
}
