package io.flotilla.sim.trash;

import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.ListTrashRequest;
import io.flotilla.proto.v1.ListTrashResponse;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TrashServiceGrpc;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.World;
import java.util.Optional;
import java.util.function.Consumer;

/** Makes unary calls through random brokers. Each ends once, without a response if it fails or times out. */
record TrashClient(StubClient stub, String name) {
    private static final long TIMEOUT_NANOS = 3 * World.SECOND;

    void publish(PublishRequest request, Runnable then) {
        stub.unary(StreamServiceGrpc.getPublishMethod(), name, TIMEOUT_NANOS, request, response -> then.run());
    }

    /** Empty unless the broker has listed all of its entries. */
    void list(int broker, Consumer<Optional<ListTrashResponse>> then) {
        stub.unary(
                TrashServiceGrpc.getListTrashMethod(),
                name,
                TIMEOUT_NANOS,
                ListTrashRequest.newBuilder().setBrokerId(broker).build(),
                response -> then.accept(response.filter(
                        page -> isNone(page.getError()) && page.getNextAfter().isEmpty())));
    }

    void read(ReadTrashRequest request, Consumer<Optional<ReadTrashResponse>> then) {
        stub.unary(TrashServiceGrpc.getReadTrashMethod(), name, TIMEOUT_NANOS, request, then);
    }

    void purge(int broker, String topic, Consumer<Optional<PurgeTrashResponse>> then) {
        stub.unary(
                TrashServiceGrpc.getPurgeTrashMethod(),
                name,
                TIMEOUT_NANOS,
                PurgeTrashRequest.newBuilder()
                        .setBrokerId(broker)
                        .setTopic(topic)
                        .build(),
                then);
    }

    static boolean isNone(Error error) {
        return error.equals(Error.getDefaultInstance());
    }
}
