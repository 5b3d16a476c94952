package io.flotilla.sim.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.rpc.StubMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A client that calls KvService through a plain stub, and records what it sees. */
public abstract class KvClient {
    private static final int ATTEMPT_MS = 4_000;

    final KvPort port;
    final RandomGenerator random;
    final String name;

    private int unique;
    private boolean stopped;

    KvClient(KvPort port, String name) {
        this.port = port;
        this.random = port.random();
        this.name = name;
    }

    /** The clients of a run. Those whose name starts with "writer" or "locker" write often. */
    public static List<KvClient> startAll(int brokers, Function<String, KvPort> ports) {
        List<KvClient> clients = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            clients.add(new KvWriter(ports.apply("writer" + i), "writer" + i));
            clients.add(new KvLocker(ports.apply("locker" + i), "locker" + i));
        }
        // Only one lease is short: its expiry at a cut-off leader would block that leader's later responses.
        int hurried = clients.get(0).random.nextInt(brokers);
        for (int i = 0; i < brokers; i++) {
            clients.add(new KvReader(ports.apply("reader" + i), "reader" + i, i));
            clients.add(new KvLeaseHolder(
                    ports.apply("holder" + i),
                    "holder" + i,
                    i,
                    i == hurried ? KvLeaseHolder.SHORT_TTL_MS : KvLeaseHolder.LONG_TTL_MS));
        }
        clients.add(new KvWatcher(ports.apply("watcher"), "/hot/", false));
        clients.forEach(client -> client.port.after(1, client::next));
        return clients;
    }

    /** Starts a watch of every change since the store was empty. */
    public static KvClient startWitness(KvPort port) {
        var witness = new KvWatcher(port, "", true);
        port.after(1, witness::next);
        return witness;
    }

    /** Starts the next call. */
    abstract void next();

    /** Starts no further call. Any thread. */
    public void stop() {
        port.after(0, () -> stopped = true);
    }

    final void within(int maxMs, Runnable task) {
        port.after(1 + random.nextInt(maxMs), () -> {
            if (!stopped) {
                task.run();
            }
        });
    }

    /** Text that no other call of the run has. */
    final String unique() {
        return name + "-" + ++unique;
    }

    final KeyOperation put(String key, long lease) {
        return KeyOperation.newBuilder()
                .setPut(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFromUtf8(unique()))
                        .setLease(lease))
                .build();
    }

    /** Makes and records a call. Each retry goes to the next broker. The result is empty if it failed. */
    final <Q extends Message, R extends Message> void call(
            int broker, int attempts, StubMethod<Q, R> method, Q request, Consumer<Optional<R>> then) {
        new Call<>(method, request, then).attempt(broker, attempts);
    }

    private final class Call<Q extends Message, R extends Message> {
        private final StubMethod<Q, R> method;
        private final Q request;
        private final Consumer<Optional<R>> then;
        private final long startNanos = port.nanos();
        private @Nullable R response;
        private boolean inDoubt;

        Call(StubMethod<Q, R> method, Q request, Consumer<Optional<R>> then) {
            this.method = method;
            this.request = request;
            this.then = then;
        }

        void attempt(int broker, int attempts) {
            var closed = new AtomicBoolean();
            Runnable cancel = port.call(broker, method, request, result -> response = result, error -> {
                closed.set(true);
                inDoubt |= error.filter(cause -> cause.outcome() == Outcome.UNKNOWN)
                        .isPresent();
                if (response == null
                        && attempts > 1
                        && error.orElseThrow().code().mayPass()) {
                    port.after(100, () -> attempt(broker + 1, attempts - 1));
                    return;
                }
                error.ifPresent(KvClient::requireExpected);
                port.record(new KvCall(request, response, response == null && !inDoubt, startNanos, port.nanos()));
                then.accept(Optional.ofNullable(response));
            });
            port.after(ATTEMPT_MS, () -> {
                if (!closed.get()) {
                    cancel.run();
                }
            });
        }
    }

    /** A revision that is ahead of the store's, INVALID_REQUEST, follows a loss that the checker judges. */
    static void requireExpected(FlotillaError error) {
        Set<ErrorCode> expected =
                Set.of(ErrorCode.LEASE_NOT_FOUND, ErrorCode.REVISION_COMPACTED, ErrorCode.PRODUCER_FENCED);
        if (!error.code().mayPass()
                && !expected.contains(error.code())
                && !error.message().contains("is ahead of the store's")) {
            throw new Violation("NoErrors", "a client of the key-value store got " + error);
        }
    }
}
