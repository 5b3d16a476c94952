package io.flotilla.server.security;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.metrics.MetricsPage;
import io.flotilla.testsupport.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The security of one node on 127.0.0.1, without its listeners, and with a clock that the test moves. */
final class SecuredNode {
    final Path keyStore;
    final Path trustStore;
    final NodeSecurity security;
    final ManualClock clock = new ManualClock(0, new SystemClock().wallMs());
    private final MetricsPage metrics = new MetricsPage();

    /** @param settings further lines of its server.properties */
    SecuredNode(Path folder, String key, String authorities, String settings) throws IOException, ConfigException {
        keyStore = Files.writeString(folder.resolve("node.pem"), key);
        trustStore = Files.writeString(folder.resolve("trusted.pem"), authorities);
        Path file = Files.writeString(folder.resolve("server.properties"), """
                node.id=1
                cluster.id=test
                process.roles=broker
                listeners=CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9093
                controller.quorum.bootstrap.servers=127.0.0.1:19093
                log.dirs=%s
                ssl.keystore.type=PEM
                ssl.keystore.location=%s
                ssl.truststore.type=PEM
                ssl.truststore.location=%s
                %s
                """.formatted(
                        folder.resolve("data"), keyStore, trustStore, settings));
        security = new NodeSecurity(NodeConfig.load(file, Map.of()).security(), Runnable::run, clock);
        security.follow(() -> Optional.of(MetadataImage.EMPTY));
        metrics.add(List.of(security));
    }

    double metric(String name) {
        return metrics.render()
                .lines()
                .filter(line -> line.startsWith("flotilla_" + name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .findFirst()
                .orElseThrow();
    }

    void advance(Duration time) {
        clock.passNanos(time.toNanos());
    }
}
