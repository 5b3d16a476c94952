package io.flotilla.sim.kv;

import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.sim.rpc.StubMethod;

/** Gets and lists through one broker, even if that is cut off. */
final class KvReader extends KvClient {
    private final int broker;

    KvReader(KvPort port, String name, int broker) {
        super(port, name);
        this.broker = broker;
    }

    @Override
    void next() {
        if (random.nextInt(4) == 0) {
            list(ListRequest.newBuilder()
                    .setPrefix(random.nextBoolean() ? "/hot/" : "")
                    .setLimit(2 + random.nextInt(20)));
        } else {
            String key = random.nextInt(4) == 0
                    ? "/cold/" + random.nextInt(KvWriter.COLD_KEYS)
                    : "/hot/" + random.nextInt(KvWriter.HOT_KEYS);
            call(
                    broker,
                    1,
                    new StubMethod<>(KvServiceGrpc.getGetMethod()),
                    GetRequest.newBuilder().setKey(key).build(),
                    found -> within(800, this::next));
        }
    }

    private void list(ListRequest.Builder request) {
        call(
                broker,
                1,
                new StubMethod<>(KvServiceGrpc.getListMethod()),
                request.build(),
                found -> within(
                        400,
                        () -> found.filter(ListResponse::getMore)
                                .ifPresentOrElse(
                                        page -> list(request.setRevision(page.getRevision())
                                                .setStartAfter(page.getEntries(page.getEntriesCount() - 1)
                                                        .getKey())),
                                        this::next)));
    }
}
