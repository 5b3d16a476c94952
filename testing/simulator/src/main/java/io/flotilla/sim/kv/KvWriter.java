package io.flotilla.sim.kv;

import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.GetResponse;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.sim.rpc.StubMethod;

/**
 * Puts, deletes, counts and compares. Each transaction puts a unique value, by which the checker finds its revision.
 */
final class KvWriter extends KvClient {
    static final int HOT_KEYS = 4;
    static final int COLD_KEYS = 30;

    private long knownRevision;

    KvWriter(KvPort port, String name) {
        super(port, name);
    }

    @Override
    void next() {
        String key = "/hot/" + random.nextInt(HOT_KEYS);
        call(
                random.nextInt(100),
                2,
                new StubMethod<>(KvServiceGrpc.getGetMethod()),
                GetRequest.newBuilder().setKey(key).build(),
                found -> {
                    found.ifPresent(response -> knownRevision = response.getRevision());
                    within(
                            100,
                            () -> write(key, found.map(GetResponse::getEntry).orElse(KeyValue.getDefaultInstance())));
                });
    }

    private void write(String key, KeyValue seen) {
        var txn = TxnRequest.newBuilder()
                .setRequestId(unique())
                .setKnownRevision(knownRevision)
                .addOperations(put(key, 0));
        var condition = KeyCondition.newBuilder().setKey(key);
        switch (random.nextInt(8)) {
            case 0, 1 -> txn.addConditions(condition.setModRevision(seen.getModRevision()));
            case 2 ->
                txn.addConditions(
                        random.nextBoolean() ? condition.setValue(seen.getValue()) : condition.setExists(false));
            case 3 ->
                txn.addOperationsBuilder()
                        .getAddBuilder()
                        .setKey("/hot/counter")
                        .setDelta(random.nextInt(9) - 2);
            case 4 -> txn.addOperationsBuilder().getDeleteBuilder().setKey("/hot/" + (key.endsWith("0") ? 1 : 0));
            case 5 -> txn.addOperations(put("/cold/" + random.nextInt(COLD_KEYS), 0));
            default -> {}
        }
        call(
                random.nextInt(100),
                1 + random.nextInt(4),
                new StubMethod<>(KvServiceGrpc.getTxnMethod()),
                txn.build(),
                result -> within(300, this::next));
    }
}
