package io.flotilla.broker.coordinator.kv.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.AcquireLock;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.internal.v1.LockPlace;
import io.flotilla.proto.v1.AddOperation;
import io.flotilla.proto.v1.DeleteRequest;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeepAliveResponse;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A store with its log. Each request is committed at once, and the log is trimmed as the coordinator would. */
final class KvFixture {
    static final KvCaller ALICE = new KvCaller("User:alice", 1, false, key -> true, key -> true);

    final NavigableMap<Long, CoordinatorRecord> log = new TreeMap<>();
    final List<String> woken = new ArrayList<>();

    KvCore core;
    long nowNanos;
    int featureLevel = FeatureRange.CURRENT.max();

    private final KvSettings settings;
    private long nextOffset;
    private int epoch;
    private int requests;

    KvFixture(KvSettings settings) {
        this.settings = settings;
        failOver();
    }

    /** Replaces the store with one that has replayed the log. */
    void failOver() {
        core = new KvCore(settings, (key, revision) -> woken.add(key), () -> featureLevel);
        log.forEach(core::replay);
        assertThat(core.loaded(epoch++, nowNanos)).isTrue();
    }

    KvResponse handle(KvRequest.Builder request, KvCaller caller) {
        KvResponse response = core.handle(request.build(), caller, nowNanos, nowNanos / 1_000_000);
        commit();
        return response;
    }

    KvResponse handle(KvRequest.Builder request) {
        return handle(request, ALICE);
    }

    private void commit() {
        core.takeRecords().forEach(record -> log.put(nextOffset++, record));
    }

    void writeChunkIfDue() {
        if (core.isChunkDue()) {
            core.writeChunk();
            commit();
            core.onChunkCommitted().ifPresent(start -> log.headMap(start).clear());
        }
    }

    void passMs(long ms) {
        nowNanos += ms * 1_000_000;
        while (core.expireLease(nowNanos, nowNanos / 1_000_000)) {
            commit();
        }
    }

    TxnRequest.Builder txn(KeyOperation... operations) {
        return TxnRequest.newBuilder()
                .setRequestId("r" + requests++)
                .setKnownRevision(core.describe().getRevision())
                .addAllOperations(List.of(operations));
    }

    TxnResponse commit(TxnRequest.Builder txn) {
        return handle(KvRequest.newBuilder().setTxn(txn)).getTxn();
    }

    long write(String key, String value) {
        return commit(txn(put(key, value, 0))).getRevision();
    }

    static KeyOperation put(String key, String value, long lease) {
        return KeyOperation.newBuilder()
                .setPut(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFromUtf8(value))
                        .setLease(lease))
                .build();
    }

    static KeyOperation delete(String key) {
        return KeyOperation.newBuilder()
                .setDelete(DeleteRequest.newBuilder().setKey(key))
                .build();
    }

    static KeyOperation add(String key, long delta) {
        return KeyOperation.newBuilder()
                .setAdd(AddOperation.newBuilder().setKey(key).setDelta(delta))
                .build();
    }

    ListResponse list(ListRequest.Builder request) {
        return handle(KvRequest.newBuilder().setList(request)).getList();
    }

    List<String> contents() {
        return describe(list(ListRequest.newBuilder()));
    }

    static List<String> describe(ListResponse page) {
        return page.getEntriesList().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue().toStringUtf8())
                .toList();
    }

    long grant(int ttlMs) {
        return handle(KvRequest.newBuilder()
                        .setHost("10.0.0.7")
                        .setClientId("backup")
                        .setGrant(GrantLeaseRequest.newBuilder().setTtlMs(ttlMs)))
                .getGrant()
                .getLease();
    }

    KeepAliveResponse keepAlive(long lease, KvCaller caller) {
        return handle(
                        KvRequest.newBuilder()
                                .setKeepAlive(KeepAliveRequest.newBuilder().setLease(lease)),
                        caller)
                .getKeepAlive();
    }

    LockPlace lock(String name, long lease, String requestId, boolean giveUp) {
        return handle(KvRequest.newBuilder()
                        .setLock(AcquireLock.newBuilder()
                                .setGiveUp(giveUp)
                                .setRequest(LockRequest.newBuilder()
                                        .setName(name)
                                        .setLease(lease)
                                        .setRequestId(requestId))))
                .getLock();
    }

    void unlock(String name, long token) {
        handle(KvRequest.newBuilder()
                .setUnlock(LockToken.newBuilder().setName(name).setToken(token)));
    }
}
