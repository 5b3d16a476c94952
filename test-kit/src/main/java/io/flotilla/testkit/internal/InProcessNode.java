package io.flotilla.testkit.internal;

import com.google.common.base.Throwables;
import io.flotilla.model.disk.Disk;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A node in the test's JVM. Not thread-safe. */
public final class InProcessNode implements TestNode {
    private final NodeConfig config;
    private final UnaryOperator<Disk> disks;
    private @Nullable EmbeddedServer server;

    public InProcessNode(NodeConfig config) {
        this(config, UnaryOperator.identity());
    }

    /** Wraps the disk of each log directory. */
    public InProcessNode(NodeConfig config, UnaryOperator<Disk> disks) {
        this.config = config;
        this.disks = disks;
    }

    /** Called by {@link IsolatedNode} from another class loader, so it takes and throws only the JDK's types. */
    public static TestNode of(Map<String, String> properties) {
        try {
            return new InProcessNode(
                    NodeConfig.of("withConfig", ServerProperties.of("withConfig", properties, Map.of())));
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public void start() {
        server = EmbeddedServer.start(config, disks);
    }

    @Override
    public boolean isRunning() {
        return server != null && server.isRunning();
    }

    @Override
    public void shutDown() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    public String tail() {
        return Optional.ofNullable(server)
                .flatMap(EmbeddedServer::fault)
                .map(Throwables::getStackTraceAsString)
                .orElse("(an in-process node logs through SLF4J, under io.flotilla)");
    }

    @Override
    public void close() {
        if (server != null) {
            server.closeNow();
        }
    }
}
