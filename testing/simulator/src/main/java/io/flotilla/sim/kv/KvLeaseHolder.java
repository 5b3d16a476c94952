package io.flotilla.sim.kv;

import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.TxnRequest;

/** Keeps a key under a short lease, which it renews through one broker, even if that is cut off. */
final class KvLeaseHolder extends KvClient {
    private static final int TTL_MS = 2_000;

    private final int broker;

    KvLeaseHolder(KvPort port, String name, int broker) {
        super(port, name);
        this.broker = broker;
    }

    @Override
    void next() {
        call(
                broker,
                1,
                KvServiceGrpc.getGrantLeaseMethod(),
                GrantLeaseRequest.newBuilder().setTtlMs(TTL_MS).build(),
                granted -> granted.ifPresentOrElse(
                        lease -> {
                            var txn =
                                    TxnRequest.newBuilder().addOperations(put("/leased/" + unique(), lease.getLease()));
                            call(
                                    broker,
                                    1,
                                    KvServiceGrpc.getTxnMethod(),
                                    txn.build(),
                                    result -> renew(lease.getLease()));
                        },
                        () -> within(1_000, this::next)));
    }

    private void renew(long lease) {
        within(
                TTL_MS / 2,
                () -> call(
                        broker,
                        1,
                        KvServiceGrpc.getKeepAliveMethod(),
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
