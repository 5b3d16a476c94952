package io.flotilla.sim.schema;

import com.google.protobuf.Message;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.schema.SchemaHash;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.rpc.StubMethod;
import io.flotilla.sim.world.World;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;

/** A client that calls the registry through a plain stub, one call at a time, and never retries. */
final class SchemaClient {
    /** Writers start their calls at multiples of this, so that they race for the same subject. */
    private static final long TICK_NANOS = 250 * World.MS;

    private static final long SUBJECT_NANOS = 6 * World.SECOND;
    private static final long TIMEOUT_NANOS = 6 * World.SECOND;
    private static final int READ_PAUSE_MS_MAX = 400;

    private static final int ID_MIN = 1 << 24;
    private static final int ID_END = 1 << 30;

    /** Few enough for imports to conflict. */
    private static final int IMPORTED_IDS = 30;

    /** Where a client reports its calls. */
    interface Listener {
        SchemaCall onStart(Message request);

        void onEnd(String client, SchemaCall call);
    }

    private final StubClient client;
    private final String name;
    private final Random random;
    private final Listener listener;
    private final Supplier<RegistryState> committed;

    /** @param committed only helps to choose requests that have an effect */
    SchemaClient(StubClient client, String name, Listener listener, Supplier<RegistryState> committed) {
        this.client = client;
        this.name = name;
        this.random = client.random();
        this.listener = listener;
        this.committed = committed;
    }

    /** The id that the schema gets unless another one has it. */
    static int derivedId(Schema schema) {
        byte[] hash = SchemaHash.of(Schemas.parse(SchemaFormat.AVRO, schema.getText(), List.of()), new TreeMap<>());
        return ID_MIN + (int) Long.remainderUnsigned(ByteBuffer.wrap(hash).getLong(), ID_END - ID_MIN);
    }

    void writeForever() {
        client.process().at(TICK_NANOS - nowNanos() % TICK_NANOS, this::write);
    }

    private void write() {
        String subject = random.nextInt(10) == 0 ? ValidatedTopic.SUBJECT : subject(random.nextInt(8) == 0 ? 1 : 0);
        Schema schema = RecordSchema.drawn(random).spelled(random);
        var register = RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(schema);
        switch (random.nextInt(12)) {
            case 0 -> configure(random.nextInt(4) == 0 ? "" : subject);
            case 1, 2 -> delete(subject);
            case 3 -> {
                register.getImportedBuilder()
                        .setId(1 + random.nextInt(IMPORTED_IDS))
                        .setVersion(random.nextInt(2) * random.nextInt(12))
                        .setForce(true);
                register(register, this::writeForever);
            }
            case 4 -> { // takes the id that the next registration derives
                var thief =
                        register.clone().setSchema(RecordSchema.drawn(random).spelled(random));
                thief.setSubject("imported-" + subject)
                        .getImportedBuilder()
                        .setId(derivedId(schema))
                        .setForce(true);
                register(thief, () -> register(register, this::writeForever));
            }
            default -> register(register, this::writeForever);
        }
    }

    private void register(RegisterSchemaRequest.Builder request, Runnable then) {
        call(random.nextInt(60), new StubMethod<>(SchemaServiceGrpc.getRegisterSchemaMethod()), request.build(), then);
    }

    private void configure(String subject) {
        var request = ConfigureSubjectRequest.newBuilder()
                .setSubject(subject)
                .setCompatibilityValue(random.nextInt(Compatibility.COMPATIBILITY_FULL_TRANSITIVE_VALUE + 1));
        call(
                random.nextInt(60),
                new StubMethod<>(SchemaServiceGrpc.getConfigureSubjectMethod()),
                request.build(),
                this::writeForever);
    }

    private void delete(String subject) {
        var request = DeleteSchemasRequest.newBuilder().setSubject(subject);
        var versions = committed.get().subject(subject).getVersionsList();
        if (versions.isEmpty() || random.nextInt(4) == 0) {
            request.setPermanent(committed.get().live(subject).isEmpty());
            if (random.nextBoolean()) {
                request.setVersion(-1);
            }
        } else {
            var version = versions.get(random.nextInt(versions.size()));
            request.setVersion(version.getVersion()).setPermanent(version.getDeleted());
        }
        call(
                random.nextInt(60),
                new StubMethod<>(SchemaServiceGrpc.getDeleteSchemasMethod()),
                request.build(),
                this::writeForever);
    }

    /** Stays with one broker, and so keeps reading from a coordinator that is cut off from the writers. */
    void readForever(int broker) {
        client.within(READ_PAUSE_MS_MAX, () -> read(broker, () -> readForever(broker)));
    }

    private void read(int broker, Runnable then) {
        String subject = subject(random.nextInt(4) == 0 ? random.nextInt(20) : 0);
        List<Integer> ids = List.copyOf(committed.get().ids().keySet());
        int kind = random.nextInt(3);
        if (kind == 0 && !ids.isEmpty()) {
            var request = GetSchemaRequest.newBuilder().setId(ids.get(random.nextInt(ids.size())));
            call(broker, new StubMethod<>(SchemaServiceGrpc.getGetSchemaMethod()), request.build(), then);
        } else if (kind == 1) {
            var request = GetSchemaVersionRequest.newBuilder().setSubject(subject);
            call(broker, new StubMethod<>(SchemaServiceGrpc.getGetSchemaVersionMethod()), request.build(), then);
        } else {
            var request = DescribeSubjectRequest.newBuilder().setSubject(subject);
            call(broker, new StubMethod<>(SchemaServiceGrpc.getDescribeSubjectMethod()), request.build(), then);
        }
    }

    /** Publishes records with the ids of the topic's subject, deleted or not, and with those of other subjects. */
    void publishForever() {
        client.within(READ_PAUSE_MS_MAX, this::publish);
    }

    private void publish() {
        RegistryState state = committed.get();
        var versions = state.subject(random.nextInt(3) > 0 ? ValidatedTopic.SUBJECT : subject(0))
                .getVersionsList();
        if (versions.isEmpty()) {
            publishForever();
            return;
        }
        int id = versions.get(versions.size() - 1 - random.nextInt(Math.min(3, versions.size())))
                .getId();
        call(
                random.nextInt(60),
                new StubMethod<>(StreamServiceGrpc.getPublishMethod()),
                ValidatedTopic.request(id),
                this::publishForever);
    }

    /** All clients move on to a new subject every few seconds, before its versions rule out most schemas. */
    private String subject(int age) {
        return "s" + Math.max(0, nowNanos() / SUBJECT_NANOS - age);
    }

    private long nowNanos() {
        return client.process().world().nowNanos();
    }

    private <Q extends Message, R extends Message> void call(
            int broker, StubMethod<Q, R> method, Q request, Runnable then) {
        SchemaCall call = listener.onStart(request);
        StubClient.Call<Q> stream =
                client.call(broker, method.descriptor(), name, response -> call.response = response, error -> {
                    call.error = call.response == null ? error.orElseThrow() : null;
                    listener.onEnd(name, call);
                    then.run();
                });
        stream.send(request);
        stream.halfClose();
        client.process().at(TIMEOUT_NANOS, () -> {
            if (call.response == null && call.error == null) {
                stream.cancel();
            }
        });
    }
}
