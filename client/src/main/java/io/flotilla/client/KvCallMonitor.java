package io.flotilla.client;

import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.rpc.KvCalls;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches the brokers from the first call of a {@link Kv} on, so that the client learns of new brokers, and the calls
 * to one that gets fenced fail and are retried. Thread-safe. Its client starts and closes the engine.
 */
final class KvCallMonitor implements KvCalls.Monitor, ClientLoop.Body {
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    final ClientEngine engine;

    private final Clock clock;
    private final Map<Object, Call> calls = new ConcurrentHashMap<>();

    private volatile @Nullable MetadataFollower metadata;

    /** Whether the loop will look at the calls within {@link #SLOW_NANOS}, so that a call need not wake it. */
    private volatile boolean armed;

    private volatile boolean called;

    private record Call(Endpoint broker, long startNanos) {}

    KvCallMonitor(ClientConfig config, Clock clock) {
        this.clock = clock;
        this.engine = new ClientEngine("flotilla-kv", config, this);
    }

    @Override
    public void onStarted(Object caller, Endpoint broker) {
        called = true;
        calls.put(caller, new Call(broker, clock.nanos()));
        if (!armed) {
            engine.loop().wake();
        }
    }

    @Override
    public void onEnded(Object caller) {
        calls.remove(caller);
    }

    @Override
    public ClusterView view() {
        MetadataFollower follower = metadata;
        return follower == null ? ClusterView.EMPTY : follower.view();
    }

    @Override
    public long advance(long now) {
        armed = false; // first, so that a concurrent call is either seen or wakes the loop
        armed = !calls.isEmpty();
        List<Endpoint> slow = calls.values().stream()
                .filter(call -> now - call.startNanos() >= SLOW_NANOS)
                .map(Call::broker)
                .toList();
        MetadataFollower follower = metadata;
        if (follower == null && called) {
            follower = engine.metadata(ClientWiring.random());
            follower.followBrokers();
            metadata = follower;
        }
        long wait = armed ? SLOW_NANOS : Long.MAX_VALUE;
        if (follower == null) {
            return wait;
        }
        follower.dependOn(slow);
        return Math.min(wait, follower.advance(now));
    }

    /** Calls then end by their deadlines. */
    @Override
    public void crashed(Throwable cause) {
        metadata = null;
    }
}
