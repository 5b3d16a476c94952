package io.flotilla.sim.kv;

import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.sim.rpc.StubMethod;

/** Keeps a key under a lease, which it renews through one broker, even if that is cut off. */
final class KvLeaseHolder extends KvClient {
    static final int SHORT_TTL_MS = 2_000;
    static final int LONG_TTL_MS = 12_000;

    private final int broker;
    private final int ttlMs;

    KvLeaseHolder(KvPort port, String name, int broker, int ttlMs) {
        super(port, name);
        this.broker = broker;
        this.ttlMs = ttlMs;
    }

    @Override
    void next() {
        call(
                broker,
                1,
                new StubMethod<>(KvServiceGrpc.getGrantLeaseMethod()),
                GrantLeaseRequest.newBuilder().setTtlMs(ttlMs).build(),
                granted -> granted.ifPresentOrElse(
                        lease -> {
                            var txn =
                                    TxnRequest.newBuilder().addOperations(put("/leased/" + unique(), lease.getLease()));
                            call(
                                    broker,
                                    1,
                                    new StubMethod<>(KvServiceGrpc.getTxnMethod()),
                                    txn.build(),
                                    result -> renew(lease.getLease()));
                        },
                        () -> within(1_000, this::next)));
    }

    private void renew(long lease) {
        within(
                SHORT_TTL_MS / 2,
                () -> call(
                        broker,
                        1,
                        new StubMethod<>(KvServiceGrpc.getKeepAliveMethod()),
                        KeepAliveRequest.newBuilder().setLease(lease).build(),
                        renewed -> {
                            if (renewed.isPresent()) {
                                renew(lease);
                            } else {
                                within(1_000, this::next);
                            }
                        }));
    }
}
