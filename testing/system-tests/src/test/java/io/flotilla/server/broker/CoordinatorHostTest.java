package io.flotilla.server.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Int64Value;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.server.network.InternalNetwork;
import io.flotilla.server.network.Listener;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.runtime.StartupException;
import io.flotilla.server.security.NodeSecurity;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hosts a {@link CounterCoordinator} on real brokers in this JVM. In the server's package, because the host is not
 * public.
 */
@Tag("slow")
class CoordinatorHostTest {
    private static final int CONTROLLER = 4;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** They hash to the partitions of these numbers. */
    private static final List<String> KEYS = List.of("0", "1", "2");

    @TempDir
    Path directory;

    private final ClusterLayout layout =
            new ClusterLayout(List.of(CONTROLLER), List.of(CONTROLLER), List.of(1, 2, 3), false);
    private final Map<Integer, TestBroker> brokers = new TreeMap<>();
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private EmbeddedServer controller;

    /** A broker with only its internal listener. */
    private final class TestBroker {
        final FatalFaultHandler faultHandler =
                new FatalFaultHandler((reason, cause) -> faults.add(reason + ": " + cause), () -> {});
        final NodeThreads threads = new NodeThreads(faultHandler);
        final InternalNetwork network = new InternalNetwork();
        final BrokerContext base;
        final CoordinatorHost.Hosted<CounterCoordinator> counters;
        final Router<ShareRequest, Int64Value> router;
        final BrokerRole role;
        final Listener listener;

        TestBroker(NodeConfig config) throws StartupException {
            var clock = new SystemClock();
            var security = NodeSecurity.withoutTls(config.security(), clock);
            base = new BrokerContext(config, BrokerPorts.real(clock, threads, config, security::openChannel), security);

            // The registration.
            counters = base.coordinators.register(
                    CounterCoordinator.TOPIC,
                    () -> new InternalTopicCreator.Settings(KEYS.size(), 0),
                    CounterCoordinator::create);
            router = counters.serve(
                    CounterCoordinator.INCREMENT, ShareRequest::getClusterId, CounterCoordinator::increment);

            role = BrokerRole.open(base, UnaryOperator.identity(), threads, faultHandler, PATIENCE.toMillis());
            String name = BrokerRegistration.INTERNAL_LISTENER;
            listener = Listener.open(
                    name,
                    config.listeners().bound(name),
                    builder -> ListenerOptions.configureInternal(
                            security.secureInternal(network.configure(builder, role.newReplicationTransport())),
                            role.internalServices()),
                    () -> {});
            role.awaitLogs();
            role.start();
        }

        /** Repeats only a request that was not applied, so the count is exact. */
        long increment(String key) {
            ShareRequest request = ShareRequest.newBuilder().setGroup(key).build();
            return whenServed(() -> router.ensureTopicExists()
                            .thenCompose(created -> router.toExisting(key, request, PATIENCE.toMillis())))
                    .getValue();
        }

        /** Runs the action as a timer of the key's shard. */
        void schedule(String key, Runnable action) {
            counters.coordinator.runtime().notifyShard(key, shard -> {
                shard.ifLoaded(state -> state.schedule(base.clock.nanos() + 200_000_000L, action));
                shard.onDeadlineChanged();
            });
        }

        /** Without a controlled shutdown, so the controller must notice. */
        void stop() {
            listener.close();
            role.shutDown(false);
            role.close();
            threads.close();
            network.close();
        }
    }

    @AfterEach
    void stop() {
        brokers.values().forEach(TestBroker::stop);
        controller.close();
        assertThat(faults).isEmpty();
    }

    @Test
    void registeredCoordinatorIsHostedRoutedToAndFailedOverWithItsState() throws Exception {
        start(3);
        brokers.forEach((id, broker) ->
                KEYS.forEach(key -> assertThat(broker.increment(key)).isEqualTo((long) id)));
        Router<?, ?> router = brokers.get(1).router;
        assertThat(KEYS).map(router::coordinatorOf).doesNotHaveDuplicates();

        int lost = router.coordinatorOf("0").orElseThrow();
        brokers.remove(lost).stop();

        long count = 3;
        for (TestBroker survivor : brokers.values()) {
            await().atMost(PATIENCE)
                    .until(() -> survivor.router.coordinatorOf("0").orElse(lost) != lost);
            assertThat(survivor.increment("0")).isEqualTo(++count);
        }
    }

    @Test
    void blockedShardDelaysNeitherTheRequestsNorTheTimersOfAnother() throws Exception {
        start(1);
        TestBroker broker = brokers.get(1);
        broker.increment("0");
        var blocked = new CompletableFuture<Boolean>();
        var released = new CompletableFuture<Boolean>();
        var ticked = new CompletableFuture<Boolean>();
        try {
            broker.schedule("0", () -> {
                blocked.complete(true);
                released.join();
            });
            assertThat(blocked).succeedsWithin(PATIENCE);

            assertThat(broker.increment("1")).isEqualTo(1);
            broker.schedule("1", () -> ticked.complete(true));
            assertThat(ticked).succeedsWithin(PATIENCE);
        } finally {
            released.complete(true);
        }
        assertThat(broker.increment("0")).isEqualTo(2);
    }

    private static <R> R whenServed(Supplier<CompletableFuture<R>> call) {
        return await().atMost(PATIENCE)
                .ignoreExceptionsMatching(
                        failure -> StatusErrors.ofFailure(failure).outcome() == Outcome.NOT_APPLIED)
                .until(() -> call.get().join(), Objects::nonNull);
    }

    private void start(int count) throws Exception {
        controller = EmbeddedServer.start(config(CONTROLLER));
        for (int id = 1; id <= count; id++) {
            brokers.put(id, new TestBroker(config(id)));
        }
        await().atMost(PATIENCE)
                .until(() -> brokers.values().stream()
                        .allMatch(broker -> broker.role.health().ready()
                                && broker.role.image().placeable().size() == count));
    }

    private NodeConfig config(int id) throws Exception {
        Map<String, String> properties = layout.properties(id, directory.resolve("node" + id), false);
        if (id != CONTROLLER) {
            properties.putAll(Map.of(
                    "num.partition.loops",
                    "2",
                    "controlled.shutdown.enable",
                    "false",
                    "log.free.bytes.min",
                    "0",
                    "log.cleaner.dedupe.buffer.size",
                    "8388608"));
        } else {
            properties.put("metadata.log.free.bytes.min", "0");
        }
        return NodeConfig.of("test", ServerProperties.of("test", properties, Map.of()));
    }
}
