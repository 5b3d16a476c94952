package io.flotilla.sim.kv;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.sim.rpc.StubMethod;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** The network, clock and randomness of one client. All its callbacks run on one thread. */
public interface KvPort {
    /**
     * Sends one request, and returns how to cancel the call.
     *
     * @param broker any number; it is taken modulo the number of brokers
     * @param onClose gets the error, if any; also runs after a cancellation
     */
    <Q, R> Runnable call(
            int broker,
            StubMethod<Q, R> method,
            Q request,
            Consumer<R> onResponse,
            Consumer<Optional<FlotillaError>> onClose);

    void after(int ms, Runnable task);

    long nanos();

    RandomGenerator random();

    void record(KvCall call);
}
