package io.flotilla.system.support;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.InProcessNode;
import io.flotilla.testkit.internal.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.slf4j.LoggerFactory;

/**
 * Nodes in the test's JVM, for tests that need no separate process. Register it in a static field, or call
 * {@link #start} and {@link #close}. Not thread-safe.
 */
public final class InProcessCluster extends LocalCluster<InProcessNode>
        implements BeforeAllCallback, AfterAllCallback, TestExecutionExceptionHandler {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.flotilla");
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.toString());
        }
    };

    private InProcessCluster(ClusterLayout layout, Map<String, String> overrides) {
        super(
                layout,
                Path.of("target", "fixtures", UUID.randomUUID().toString()).toAbsolutePath());
        for (int id : layout.ids()) {
            Map<String, String> properties =
                    layout.properties(id, home(id), !layout.initialVoters().contains(id));
            properties.put("offsets.topic.num.partitions", "1");
            TestCluster.keepLeadersInPlace(properties);
            properties.putAll(overrides);
            put(id, newNode(properties));
        }
    }

    public static InProcessNode newNode(Map<String, String> properties) {
        try {
            return new InProcessNode(NodeConfig.of("test", ServerProperties.of("test", properties, Map.of())));
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Nodes 1 to {@code size}, each a broker and controller. */
    public static InProcessCluster ofNodes(int size) {
        return ofNodes(size, Map.of());
    }

    /** @param overrides server keys for every node */
    public static InProcessCluster ofNodes(int size, Map<String, String> overrides) {
        return of(ClusterLayout.combined(size), overrides);
    }

    public static InProcessCluster of(ClusterLayout layout, Map<String, String> overrides) {
        return new InProcessCluster(layout, overrides);
    }

    /** These brokers, with node 1 as the only controller. */
    public static InProcessCluster ofBrokers(Integer... brokers) {
        return of(new ClusterLayout(List.of(1), List.of(1), List.of(brokers), false), Map.of());
    }

    /** Starts all nodes and waits until they are ready. */
    public InProcessCluster start() {
        return start(layout.ids());
    }

    /** Starts these nodes at once, and waits until they are ready. */
    public InProcessCluster start(List<Integer> ids) {
        appender.start();
        logger.addAppender(appender);
        ids.stream()
                .map(this::node)
                .map(node -> CompletableFuture.runAsync(node::start, task -> new Thread(task, "start-node").start()))
                .toList()
                .forEach(CompletableFuture::join);
        ids.forEach(this::awaitNodeReady);
        awaitReady((int) ids.stream().filter(layout.brokers()::contains).count());
        return this;
    }

    /** Starts the nodes in this order, each once the previous one is ready. */
    public void startInOrder(int... ids) {
        for (int id : ids) {
            node(id).start();
            awaitNodeReady(id);
        }
    }

    public void stop(int... ids) {
        IntStream.of(ids).forEach(id -> node(id).shutDown());
    }

    /** Starts a node that must exit, and returns the reason. */
    public static String startupFailure(InProcessNode node) {
        try {
            node.start();
        } catch (IllegalStateException e) {
            return String.valueOf(e.getMessage());
        }
        Await.until("the node exits", Duration.ofSeconds(60), () -> !node.isRunning());
        return node.tail();
    }

    public Path data(int id) {
        return home(id).resolve("data");
    }

    /** The client listener of a node, as host:port. */
    public String address(int id) {
        return layout.client(id);
    }

    /** The caller closes the socket. */
    public KafkaSocket connect(int id) throws IOException {
        return new KafkaSocket(address(id));
    }

    /** The warnings and errors that Flotilla has logged since the start, each as "[LEVEL] message". */
    public List<String> log() {
        return List.copyOf(log);
    }

    @Override
    public void close() {
        logger.detachAppender(appender);
        super.close();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        start();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        close();
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        reportFailure();
        throw failure;
    }
}
