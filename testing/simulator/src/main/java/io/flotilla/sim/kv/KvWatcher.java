package io.flotilla.sim.kv;

import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import io.flotilla.sim.rpc.StubMethod;

/** Watches a prefix. It often resumes through another broker, sometimes so late that it needs a new snapshot. */
final class KvWatcher extends KvClient {
    private final WatchKeysRequest.Builder request;
    private final boolean witness;

    /** @param witness starts at revision 0, and never pauses */
    KvWatcher(KvPort port, String prefix, boolean witness) {
        super(port, "watcher");
        this.request = WatchKeysRequest.newBuilder().setKey(prefix).setPrefix(true);
        this.witness = witness;
        if (witness) {
            request.setAfterRevision(0);
        }
    }

    @Override
    void next() {
        long startNanos = port.nanos();
        WatchKeysResponse.Builder update = WatchKeysResponse.newBuilder();
        Runnable cancel = port.call(
                random.nextInt(100),
                new StubMethod<>(KvServiceGrpc.getWatchKeysMethod()),
                request.build(),
                response -> {
                    update.mergeFrom(response);
                    if (response.hasRevision()) {
                        port.record(new KvCall(request.build(), update.build(), false, startNanos, port.nanos()));
                        request.setAfterRevision(response.getRevision());
                        update.clear();
                    }
                },
                error -> {
                    error.ifPresent(KvClient::requireExpected);
                    if (!witness
                            && error.filter(cause -> !cause.code().mayPass()).isPresent()) {
                        request.clearAfterRevision();
                    }
                    within(witness || random.nextInt(4) > 0 ? 200 : 10_000, this::next);
                });
        port.after(2_000 + random.nextInt(6_000), cancel);
    }
}
