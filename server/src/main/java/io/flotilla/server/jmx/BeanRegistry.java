package io.flotilla.server.jmx;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The beans that one node has registered. Not thread-safe. */
final class BeanRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(BeanRegistry.class);

    private final MBeanServer server;

    /** By owner: what the beans are removed with. */
    private final Map<Object, List<Registered>> beans = new HashMap<>();

    private record Registered(ObjectName name, Bean bean) {}

    BeanRegistry(MBeanServer server) {
        this.server = server;
    }

    boolean has(Object owner) {
        return beans.containsKey(owner);
    }

    void add(String name, Bean bean) {
        add(this, name, bean);
    }

    /** @param name its keys must be in Kafka's order, on which the rules of Prometheus's exporter depend */
    void add(Object owner, String name, Bean bean) {
        List<Registered> owned = beans.computeIfAbsent(owner, any -> new ArrayList<>());
        try {
            var objectName = new ObjectName(name);
            server.registerMBean(bean, objectName);
            owned.add(new Registered(objectName, bean));
        } catch (JMException e) {
            LOG.warn("Failed to register the JMX bean {}: {}", name, e.toString());
        }
    }

    void remove(Object owner) {
        for (Registered registered : beans.getOrDefault(owner, List.of())) {
            try {
                server.unregisterMBean(registered.name());
            } catch (JMException e) {
                LOG.debug("Failed to unregister the JMX bean {}", registered.name(), e);
            }
        }
        beans.remove(owner);
    }

    void clear() {
        List.copyOf(beans.keySet()).forEach(this::remove);
    }

    void tick(double elapsedSeconds) {
        beans.values()
                .forEach(owned -> owned.forEach(registered -> registered.bean().tick(elapsedSeconds)));
    }
}
