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
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Makes unary calls through random brokers. Each ends once, without a response if it fails or times out. */
record TrashClient(StubClient stub, String name) {
    private static final long TIMEOUT_NANOS = 3 * World.SECOND;

    void publish(PublishRequest request, Runnable then) {
        call(StreamServiceGrpc.getPublishMethod(), request, response -> then.run());
    }

    /** Empty unless the broker has listed all of its entries. */
    void list(int broker, Consumer<Optional<ListTrashResponse>> then) {
        call(
                TrashServiceGrpc.getListTrashMethod(),
                ListTrashRequest.newBuilder().setBrokerId(broker).build(),
                response -> then.accept(response.filter(
                        page -> isNone(page.getError()) && page.getNextAfter().isEmpty())));
    }

    void read(ReadTrashRequest request, Consumer<Optional<ReadTrashResponse>> then) {
        call(TrashServiceGrpc.getReadTrashMethod(), request, then);
    }

    void purge(int broker, String topic, Consumer<Optional<PurgeTrashResponse>> then) {
        call(
                TrashServiceGrpc.getPurgeTrashMethod(),
                PurgeTrashRequest.newBuilder()
                        .setBrokerId(broker)
                        .setTopic(topic)
                        .build(),
                then);
    }

    static boolean isNone(Error error) {
        return error.equals(Error.getDefaultInstance());
    }

    private <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Consumer<Optional<R>> then) {
        List<R> responses = new ArrayList<>();
        boolean[] closed = {false};
        StubClient.Call<Q> call = stub.call(method, name, responses::add, error -> {
            closed[0] = true;
            then.accept(responses.stream().findFirst());
        });
        call.send(request);
        call.halfClose();
        stub.process().at(TIMEOUT_NANOS, () -> {
            if (!closed[0]) {
                call.cancel();
            }
        });
    }
}
