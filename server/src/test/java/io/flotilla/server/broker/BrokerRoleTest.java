package io.flotilla.server.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.security.NodeSecurity;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The clean shutdown marker that a broker writes when it stops. */
class BrokerRoleTest {
    private static final String CLEAN_STOP = ".clean-stop";
    private static final long LONG_TIMEOUT_MS = 10_000;
    private static final long SHORT_TIMEOUT_MS = 50;

    @TempDir
    Path directory;

    private final FatalFaultHandler faultHandler = new FatalFaultHandler();
    private final NodeThreads threads = new NodeThreads(faultHandler);

    @AfterEach
    void endThreads() {
        threads.close();
    }

    @Test
    void cleanShutdownWritesTheMarker() throws Exception {
        BrokerRole broker = BrokerRole.open(base(), UnaryOperator.identity(), threads, faultHandler, LONG_TIMEOUT_MS);
        assertThat(directory.resolve(CLEAN_STOP)).doesNotExist();

        broker.close();

        assertThat(directory.resolve(CLEAN_STOP)).exists();
    }

    @Test
    void partitionStopTimeoutSkipsTheCleanShutdownMarker() throws Exception {
        BrokerContext base = base();
        BrokerRole broker = BrokerRole.open(base, UnaryOperator.identity(), threads, faultHandler, SHORT_TIMEOUT_MS);
        CountDownLatch stuck = new CountDownLatch(1);
        base.ports.metadataLoop().execute(() -> awaitEnd(stuck));

        broker.close();

        assertThat(directory.resolve(CLEAN_STOP)).doesNotExist();
        stuck.countDown();
    }

    private BrokerContext base() throws Exception {
        Map<String, String> properties = new TreeMap<>(Map.of(
                "node.id", "1",
                "cluster.id", "test",
                "controller.quorum.voters", "1@127.0.0.1:9094",
                "controller.quorum.bootstrap.servers", "127.0.0.1:9093",
                "log.dirs", directory.toString()));
        NodeConfig config = NodeConfig.of("test", ServerProperties.of("test", properties, Map.of()));
        var security = NodeSecurity.withoutTls(config.security(), new SystemClock());
        return new BrokerContext(
                config, BrokerPorts.real(new SystemClock(), threads, config, security::openChannel), security);
    }

    private static void awaitEnd(CountDownLatch stuck) {
        try {
            stuck.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
