package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Shell;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In the container image, Kafka's commands are in a directory that has a link to the launcher, but not its library. */
@Tag("unit")
class ImageLayoutTest {
    @Test
    void kafkaCommandFollowsTheLinkToTheLauncher(@TempDir Path root) throws Exception {
        Shell.Run run = Shell.run(Map.of("ROOT", root.toString(), "SCRIPTS", Shell.SCRIPTS.toString()), """
                cd "$ROOT" && cp -RP "$SCRIPTS/kafka" bin && ln -s "$SCRIPTS/flotilla" bin && ln -s bin kafka-bin &&
                  kafka-bin/kafka-e2e-latency.sh""");

        assertThat(run.output()).startsWith("kafka-e2e-latency.sh: Flotilla has no such tool");
    }
}
