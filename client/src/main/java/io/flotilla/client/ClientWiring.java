package io.flotilla.client;

import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.rpc.TransportWiring;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ThreadFactory;
import java.util.random.RandomGenerator;

/** Creates a client's clock, threads, random sources and network transport. */
final class ClientWiring {
    private ClientWiring() {}

    static Clock clock() {
        return new SystemClock();
    }

    /** For backoff jitter and the choice of brokers and partitions. Not cryptographically secure. */
    static RandomGenerator random() {
        return new SplittableRandom();
    }

    /** 16 random bytes by which the controller recognizes retries of a change. */
    static byte[] requestId() {
        UUID id = UUID.randomUUID();
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    static String memberId() {
        return UUID.randomUUID().toString();
    }

    static ThreadFactory threads(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    static ClientLoop loop(String name, Clock clock, ClientLoop.Body body) {
        return new ClientLoop(threads(name), clock, body);
    }

    static TransportWiring transport(ClientConfig config) {
        return new TransportWiring(config.clientId(), config.security().tls());
    }
}
