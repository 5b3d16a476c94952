package io.flotilla.server.jmx;

import io.flotilla.model.time.Clock;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node's beans in the platform MBean server, on a thread of its own. Kafka's names do not identify the node, so
 * of several nodes in one JVM only one reports at a time. Thread-safe; the node closes it.
 */
public final class JmxReporter implements AutoCloseable {
    public static final long TICK_MS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(JmxReporter.class);
    private static final AtomicReference<@Nullable JmxReporter> REPORTING = new AtomicReference<>();

    private final Clock clock;
    private final Queue<Consumer<BeanRegistry>> unregistered = new ConcurrentLinkedQueue<>();
    private final List<Runnable> refreshes = new ArrayList<>();
    private @Nullable BeanRegistry registry;
    private long tickedNanos;
    private boolean closed;

    public JmxReporter(Clock clock) {
        this.clock = clock;
        this.tickedNanos = clock.nanos();
    }

    /** Whether the JVM has a JMX option or an agent. Otherwise the beans would take heap without being read. */
    public static boolean isEnabled() {
        return System.getProperties().stringPropertyNames().stream()
                        .anyMatch(name -> name.startsWith("com.sun.management."))
                || ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                        .anyMatch(option -> option.startsWith("-javaagent:"));
    }

    public void addController(ControllerBeans controller) {
        unregistered.add(controller::register);
    }

    public void addBroker(BrokerBeans broker) {
        unregistered.add(beans -> refreshes.addAll(broker.register(beans)));
    }

    /** Adds and removes beans, and advances their rates. Call every {@link #TICK_MS}. */
    public synchronized void tick() {
        if (!closed && REPORTING.compareAndSet(null, this)) {
            registry = new BeanRegistry(ManagementFactory.getPlatformMBeanServer());
        }
        if (closed || registry == null) {
            return;
        }
        try {
            while (!unregistered.isEmpty()) {
                unregistered.remove().accept(registry);
            }
            refreshes.forEach(Runnable::run);
            long nowNanos = clock.nanos();
            registry.tick(Math.max(1, nowNanos - tickedNanos) / 1e9);
            tickedNanos = nowNanos;
        } catch (RuntimeException e) { // monitoring must not stop the node
            LOG.warn("Failed to update the JMX beans, which is a bug", e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (registry != null) {
            registry.clear();
        }
        REPORTING.compareAndSet(this, null);
    }
}
