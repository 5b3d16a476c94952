package io.flotilla.broker.coordinator.kv.core;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.AcquireLock;
import io.flotilla.proto.internal.v1.KvChange;
import io.flotilla.proto.internal.v1.KvRecord;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.internal.v1.LockPlace;
import io.flotilla.proto.internal.v1.StoredLease;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.GetResponse;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.KeepAliveResponse;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The key-value store (docs/design/kv.md). Call {@link #replay} for every record of the log, then {@link #loaded}, then
 * pass inputs with non-decreasing times. An input changes the state at once; its response may be sent only when the
 * {@link #takeRecords records} so far are committed. One thread.
 */
public final class KvCore {
    private static final byte[] NO_KEY = new byte[0];
    private static final int EPOCH_SHIFT = 32;
    private static final KvCaller EXPIRY = new KvCaller("", QuotaUsage.NO_OWNER, true, key -> true, key -> true);

    private final KvSettings settings;
    private final Listener listener;
    private final IntSupplier featureLevel;
    private final KvState state;
    private final KvSnapshots snapshots;

    private List<CoordinatorRecord> records = new ArrayList<>();

    /** The lowest revision of this leader. Tokens keep rising even if an unclean election has lost some. */
    private long epochRevision;

    /** The wall-clock time of the current input. It dates the grants of locks, and decides nothing. */
    private long inputTimeMs;

    /** Learns which waiting requests can continue. */
    public interface Listener {
        /**
         * The key has changed, or now holds its lock.
         *
         * @param previousRevision the store's revision before that
         */
        void onKey(String key, long previousRevision);
    }

    /** @param featureLevel decides which fields the log may have */
    public KvCore(KvSettings settings, Listener listener, IntSupplier featureLevel) {
        this.settings = settings;
        this.listener = listener;
        this.featureLevel = featureLevel;
        this.state = new KvState(settings);
        this.snapshots = new KvSnapshots(state, settings.historyBytesMax());
    }

    /** Replaces {@link KvSettings#bytesMax}. A lower limit removes no key. */
    public void setBytesMax(long bytesMax) {
        if (bytesMax != state.keys.usage.limit()) {
            state.keys.usage = state.keys.usage.withLimit(bytesMax);
        }
    }

    /** @throws IllegalArgumentException if the record is not one of the store */
    public void replay(long offset, CoordinatorRecord stored) {
        KvRecord record;
        try {
            record = KvRecord.parseFrom(Objects.requireNonNullElse(stored.value(), NO_KEY));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid record of the key-value store: " + e.getMessage(), e);
        }
        switch (record.getKindCase()) {
            case CHANGE -> state.apply(record.getChange());
            case CHUNK -> state.apply(record.getChunk());
            case KIND_NOT_SET -> throw new IllegalArgumentException("a record of the key-value store is empty");
        }
        snapshots.onReplayed(offset, record);
    }

    /**
     * Restarts every lease, since the previous leader may have just renewed it.
     *
     * @return false if the log has neither its first record nor a complete snapshot, so that keys may be missing
     */
    public boolean loaded(int leaderEpoch, long nowNanos) {
        epochRevision = (long) leaderEpoch << EPOCH_SHIFT;
        state.leases.byId.values().forEach(lease -> state.leases.restart(lease, nowNanos));
        return state.isComplete();
    }

    /** Skips the revisions, and so the lease ids and tokens, that clients may bring from another cluster. */
    public void useOwnRevisions(String historyId) {
        epochRevision = IdRange.own(epochRevision, historyId);
    }

    /** Runs a request that {@link KvLimits} has checked, without waiting. A FlotillaException means no change. */
    public KvResponse handle(KvRequest request, KvCaller caller, long nowNanos, long wallMs) {
        inputTimeMs = wallMs;
        KvResponse.Builder response = KvResponse.newBuilder();
        switch (request.getKindCase()) {
            case GET -> response.setGet(get(request.getGet().getKey()));
            case LIST -> response.setList(state.list(request.getList(), caller.mayRead()));
            case TXN -> txn(request.getTxn(), caller).ifPresentOrElse(response::setTxn, () -> response.setStale(true));
            case POLL -> {
                state.requireRevision(request.getPoll().getAfterRevision(), state.history.start());
                response.setPoll(state.history.poll(request.getPoll(), caller.mayRead()));
            }
            case GRANT -> response.setGrant(grant(request, caller, nowNanos));
            case KEEP_ALIVE ->
                response.setKeepAlive(keepAlive(request.getKeepAlive().getLease(), caller, nowNanos));
            case REVOKE -> revoke(request.getRevoke().getLease(), caller);
            case LOCK -> response.setLock(lock(request.getLock(), caller));
            case UNLOCK ->
                dequeue(request.getUnlock().getName(), request.getUnlock().getToken(), caller);
            case HOLDS ->
                response.setHolds(state.keys.holder(request.getHolds().getName())
                        == request.getHolds().getToken());
            case DESCRIBE -> response.setDescribe(describe());
            case KIND_NOT_SET -> throw KvLimits.invalid("the request specifies no operation");
        }
        return response.setRevision(state.revision()).build();
    }

    private GetResponse.Builder get(String key) {
        GetResponse.Builder response = GetResponse.newBuilder().setRevision(state.revision());
        KeyValue entry = state.keys.byName.get(key);
        return entry == null ? response : response.setEntry(entry);
    }

    /** Empty if the history may have forgotten an earlier attempt. */
    private Optional<TxnResponse> txn(TxnRequest request, KvCaller caller) {
        String id = caller.qualify("txn:" + request.getRequestId());
        long digest = digest(TxnRequest.newBuilder()
                .addAllConditions(request.getConditionsList())
                .addAllOperations(request.getOperationsList())
                .build());
        KvChange earlier = earlierAttempt(id, request.getRequestId(), digest);
        if (earlier != null) {
            return Optional.of(earlier.getResult());
        } else if (request.getKnownRevision() < state.history.start()) {
            return Optional.empty();
        }
        ChangeBuilder builder = newChange(caller);
        TxnResponse response = builder.txn(request);
        // A failed condition is logged too. Otherwise a delayed attempt could succeed after its retry has failed.
        builder.change.setRequestId(id).setRequestDigest(digest).setResult(response);
        append(builder);
        return Optional.of(response);
    }

    /** @param content the fields that all attempts of a request have in common */
    private long digest(Message content) {
        if (featureLevel.getAsInt() < FeatureRange.QUEUES) {
            return 0;
        }
        var crc = new CRC32C();
        crc.update(content.toByteArray());
        return ((long) content.getSerializedSize() << Integer.SIZE) | crc.getValue();
    }

    /** Throws a FlotillaException if a request with other content has used the id. */
    private @Nullable KvChange earlierAttempt(String qualifiedId, String requestId, long digest) {
        KvChange earlier = state.history.ofRequest(qualifiedId);
        if (earlier != null && digest != 0 && earlier.getRequestDigest() != 0 && earlier.getRequestDigest() != digest) {
            throw KvLimits.invalid("request_id '" + requestId + "' was used for a different request at revision "
                    + earlier.getRevision() + "; use a new id for each request");
        }
        return earlier;
    }

    // ---- leases --------------------------------------------------------------------------------------------------

    private GrantLeaseResponse.Builder grant(KvRequest request, KvCaller caller, long nowNanos) {
        if (!state.leases.usage.admits(caller.principal(), 1)) {
            throw KvLimits.error(
                    ErrorCode.STORE_FULL,
                    "the store has reached its limit of " + settings.leasesMax()
                            + " leases; revoke some, or share one among several keys");
        }
        ChangeBuilder builder = newChange(caller);
        int ttlMs = request.getGrant().getTtlMs();
        StoredLease.Builder granted = StoredLease.newBuilder()
                .setId(builder.change.getRevision())
                .setTtlMs(ttlMs == 0 ? KvLimits.TTL_MS_DEFAULT : ttlMs)
                .setPrincipal(caller.principal());
        if (storesHolders()) {
            granted.setHost(request.getHost()).setClientId(request.getClientId());
        }
        StoredLease lease = granted.build();
        builder.change.setGranted(lease);
        append(builder);
        state.leases.restart(lease, nowNanos);
        return GrantLeaseResponse.newBuilder().setLease(lease.getId()).setTtlMs(lease.getTtlMs());
    }

    private KeepAliveResponse.Builder keepAlive(long id, KvCaller caller, long nowNanos) {
        StoredLease lease = state.leases.require(id, caller);
        authorizeRenewal(id, caller);
        state.leases.restart(lease, nowNanos);
        KeepAliveResponse.Builder response = KeepAliveResponse.newBuilder().setTtlMs(lease.getTtlMs());
        for (String key : state.keys.ofLease(id)) {
            KeyValue entry = Objects.requireNonNull(state.keys.byName.get(key));
            if (entry.getLock() && state.keys.holder(Keys.lockName(key)) == entry.getCreateRevision()) {
                response.addLocksBuilder().setName(Keys.lockName(key)).setToken(entry.getCreateRevision());
            }
        }
        return response;
    }

    /** A renewal keeps keys and locks in place, so it needs the rights that created them. */
    private void authorizeRenewal(long id, KvCaller caller) {
        if (state.keys.ofLease(id).isEmpty() && !caller.mayWrite().test("")) {
            throw renewalDenied(id, "some key");
        }
        for (String key : state.keys.ofLease(id)) {
            KeyValue entry = Objects.requireNonNull(state.keys.byName.get(key));
            String name = Keys.requestedName(entry);
            boolean sequential = !entry.getLock() && !name.equals(key); // a later put may have named it in full
            if (!caller.mayWrite().test(name)
                    && !(sequential && caller.mayWrite().test(key))) {
                throw renewalDenied(id, "key '" + name + "'");
            }
        }
    }

    private static FlotillaException renewalDenied(long id, String resource) {
        return KvLimits.error(
                ErrorCode.KEY_AUTHORIZATION_FAILED,
                "renewing lease " + id + " needs WRITE on " + resource
                        + "; an administrator can allow it with flotilla acls --add");
    }

    private void revoke(long id, KvCaller caller) {
        if (state.leases.byId.containsKey(id)) {
            state.leases.require(id, caller);
            ChangeBuilder builder = newChange(caller);
            state.keys.ofLease(id).forEach(builder::delete);
            builder.change.setEndedLease(id);
            append(builder);
        }
    }

    /** Ends one lease whose time to live has passed. False if there is none. */
    public boolean expireLease(long nowNanos, long wallMs) {
        inputTimeMs = wallMs;
        boolean due = state.leases.nextDeadlineNanos() <= nowNanos;
        if (due) {
            revoke(state.leases.nextToExpire(), EXPIRY);
        }
        return due;
    }

    /** When the next lease expires; Long.MAX_VALUE if there is none. */
    public long nextExpiryNanos() {
        return state.leases.nextDeadlineNanos();
    }

    // ---- locks ---------------------------------------------------------------------------------------------------

    private LockPlace.Builder lock(AcquireLock acquire, KvCaller caller) {
        LockRequest request = acquire.getRequest();
        String name = request.getName();
        state.leases.require(request.getLease(), caller);
        String id = caller.qualify("lock:" + request.getRequestId());
        long digest = digest(LockRequest.newBuilder()
                .setName(name)
                .setLease(request.getLease())
                .setValue(request.getValue())
                .build());
        KvChange earlier = earlierAttempt(id, request.getRequestId(), digest);
        long token = state.keys.token(name, request.getLease());
        if (earlier != null && earlier.getRevision() != token) {
            return LockPlace.newBuilder().setEnded(true);
        }
        if (token == 0 && !acquire.getCheckOnly() && (!acquire.getGiveUp() || state.keys.holder(name) == 0)) {
            ChangeBuilder builder = newChange(caller);
            builder.enqueue(request);
            builder.change.setRequestId(id).setRequestDigest(digest);
            append(builder);
            token = state.revision();
        }
        if (token == 0 && acquire.getGiveUp() && !acquire.getCheckOnly()) { // so that a delayed attempt cannot join
            ChangeBuilder builder = newChange(caller);
            builder.change.setRequestId(id).setRequestDigest(digest);
            append(builder);
        }
        boolean held = token != 0 && state.keys.holder(name) == token;
        if (acquire.getGiveUp() && !held) {
            dequeue(name, token, caller);
            return LockPlace.newBuilder().setEnded(true);
        }
        return LockPlace.newBuilder().setToken(token).setHeld(held);
    }

    private void dequeue(String name, long token, KvCaller caller) {
        KeyValue entry = state.keys.byName.get(Keys.lockKey(name, token));
        if (entry != null && entry.getLock()) {
            ChangeBuilder builder = newChange(caller);
            builder.delete(entry.getKey());
            append(builder);
        }
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    private ChangeBuilder newChange(KvCaller caller) {
        return new ChangeBuilder(state, caller, Math.max(state.revision() + 1, epochRevision));
    }

    private boolean storesHolders() {
        return featureLevel.getAsInt() >= FeatureRange.LOCK_HOLDERS;
    }

    private void append(ChangeBuilder builder) {
        if (storesHolders()) {
            builder.addGrants(inputTimeMs);
        }
        KvChange change = builder.build();
        state.applyNew(change);
        append(KvRecord.newBuilder().setChange(change).build());
        for (KeyEvent event : change.getEventsList()) {
            String key = event.getEntry().getKey();
            listener.onKey(key, change.getPreviousRevision());
            long holder = event.getDeleted() && event.getEntry().getLock() ? state.keys.holder(Keys.lockName(key)) : 0;
            if (holder != 0) {
                listener.onKey(Keys.lockKey(Keys.lockName(key), holder), change.getPreviousRevision());
            }
        }
    }

    private void append(KvRecord record) {
        records.add(new CoordinatorRecord(NO_KEY, record.toByteArray()));
        snapshots.onAppended(record);
    }

    /** The records of the inputs since the last call. */
    public List<CoordinatorRecord> takeRecords() {
        List<CoordinatorRecord> taken = records;
        records = new ArrayList<>();
        return taken;
    }

    public boolean isChunkDue() {
        return snapshots.isChunkDue();
    }

    /** Adds the next chunk of a snapshot to the records. Call {@link #onChunkCommitted} when it is committed. */
    public void writeChunk() {
        append(KvRecord.newBuilder().setChunk(snapshots.nextChunk()).build());
    }

    /** Returns the offset below which records may now be deleted, if the chunk has completed a snapshot. */
    public OptionalLong onChunkCommitted() {
        return snapshots.onChunkCommitted();
    }

    /** Without the leader's id. */
    public DescribeStoreResponse describe() {
        return DescribeStoreResponse.newBuilder()
                .setRevision(state.revision())
                .setHistoryStartRevision(state.history.start())
                .setKeys(state.keys.byName.size())
                .setLeases(state.leases.byId.size())
                .setUsedBytes(state.keys.heapBytes())
                .setLimitBytes(state.keys.usage.limit())
                .build();
    }
}
