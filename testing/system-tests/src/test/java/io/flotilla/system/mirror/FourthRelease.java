package io.flotilla.system.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * A source and a standby that 0.4.0 creates once. They stay at its feature level, which allocates small producer ids as
 * Kafka does. Not thread-safe.
 */
final class FourthRelease {
    private final ClusterLayout source = ClusterLayout.combined(1);
    private final ClusterLayout standby = ClusterLayout.combined(1);
    private final Path folder;

    /** @param folder keeps the nodes' data as the release left it */
    FourthRelease(Path folder) {
        this.folder = folder;
    }

    /** All have the same ports, so the test closes one before it starts the next. */
    Failover startFailover() throws Exception {
        Path lib = Release.of(Release.FOURTH).lib();
        return new Failover(source, standby, (home, config) -> {
            Path saved = folder.resolve(config.get("cluster.id"));
            if (Files.exists(saved)) {
                copy(saved, home.resolve("data"));
            } else {
                create(lib, home, config);
                copy(home.resolve("data"), saved);
            }
        });
    }

    private static void create(Path lib, Path home, Map<String, String> config) {
        var node = new NodeProcess(home, config);
        node.useDistribution(lib);
        node.start();
        try (var admin = new Admin(Map.of(
                "bootstrap.servers",
                config.get("listeners").replaceAll("CLIENT://|,.*", ""),
                "default.api.timeout.ms",
                180_000))) {
            assertThat(admin.describeFeatures().level()).isEqualTo(FeatureRange.MIRRORS);
        } finally {
            node.stop();
        }
    }

    /** The target must not exist. */
    static void copy(Path from, Path to) {
        try (var files = Files.walk(from)) {
            Files.createDirectories(to.getParent());
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
