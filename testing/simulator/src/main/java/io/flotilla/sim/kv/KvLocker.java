package io.flotilla.sim.kv;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.RevokeLeaseRequest;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.UnlockRequest;
import io.flotilla.sim.rpc.StubMethod;

/**
 * Contends for a lock. As its holder, it writes a key and initializes a transactional id with its token, without
 * waiting for either. Sometimes it stops renewing its lease, even while it waits.
 */
final class KvLocker extends KvClient {
    static final String LOCK = "/lock";
    static final String TRANSACTIONAL_ID = "leader";

    /** The lease that is being renewed; 0 for none. */
    private long renewed;

    KvLocker(KvPort port, String name) {
        super(port, name);
    }

    @Override
    void next() {
        int ttlMs = random.nextInt(4) == 0 ? 1_000 : 9_000;
        call(
                random.nextInt(100),
                2,
                new StubMethod<>(KvServiceGrpc.getGrantLeaseMethod()),
                GrantLeaseRequest.newBuilder().setTtlMs(ttlMs).build(),
                granted -> granted.ifPresentOrElse(
                        lease -> {
                            renewed = ttlMs > 1_000 ? lease.getLease() : 0;
                            renew(lease.getLease());
                            lock(lease.getLease(), 1 + random.nextInt(6));
                        },
                        () -> within(500, this::next)));
    }

    private void renew(long lease) {
        within(2_000, () -> {
            if (renewed == lease) {
                call(
                        random.nextInt(100),
                        2,
                        new StubMethod<>(KvServiceGrpc.getKeepAliveMethod()),
                        KeepAliveRequest.newBuilder().setLease(lease).build(),
                        result -> renew(lease));
            }
        });
    }

    private void lock(long lease, int times) {
        if (times == 0) {
            end(lease);
            return;
        }
        var request = LockRequest.newBuilder()
                .setName(LOCK)
                .setLease(lease)
                .setValue(ByteString.copyFromUtf8(unique()))
                .setRequestId(unique())
                .setWaitMs(random.nextInt(4) * 1_000L);
        call(random.nextInt(100), 2, new StubMethod<>(KvServiceGrpc.getLockMethod()), request.build(), result -> {
            if (result.isPresent() && result.get().hasLock()) {
                lead(result.get().getLock(), () -> lock(lease, times - 1));
            } else {
                within(300, () -> lock(lease, result.isPresent() ? times - 1 : 0));
            }
        });
    }

    private void lead(LockToken lock, Runnable then) {
        within(1_000, () -> {
            var txn = TxnRequest.newBuilder()
                    .addConditions(KeyCondition.newBuilder().setHolds(lock))
                    .addOperations(put("/hot/leader", 0));
            call(random.nextInt(100), 1, new StubMethod<>(KvServiceGrpc.getTxnMethod()), txn.build(), result -> {});
            var init = InitTransactionsRequest.newBuilder()
                    .setTransactionalId(TRANSACTIONAL_ID)
                    .setTimeoutMs(10_000)
                    .setLock(lock);
            call(
                    random.nextInt(100),
                    1,
                    new StubMethod<>(TransactionServiceGrpc.getInitTransactionsMethod()),
                    init.build(),
                    result -> {});
            within(
                    300,
                    () -> call(
                            random.nextInt(100),
                            3,
                            new StubMethod<>(KvServiceGrpc.getUnlockMethod()),
                            UnlockRequest.newBuilder().setLock(lock).build(),
                            result -> within(300, then)));
        });
    }

    private void end(long lease) {
        renewed = 0;
        call(
                random.nextInt(100),
                3,
                new StubMethod<>(KvServiceGrpc.getRevokeLeaseMethod()),
                RevokeLeaseRequest.newBuilder().setLease(lease).build(),
                result -> within(300, this::next));
    }
}
