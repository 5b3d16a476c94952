package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VotersFileTest {
    @Test
    void votersAreStoredOnlyInAFormattedDirectory(@TempDir Path folder) throws Exception {
        Path data = Files.createDirectory(folder.resolve("data"));
        Path properties = Files.writeString(folder.resolve("server.properties"), """
                node.id=1
                cluster.id=one
                controller.quorum.bootstrap.servers=127.0.0.1:9093
                listeners=CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9093
                controller.quorum.voters=1@127.0.0.1:9094
                """);
        var file = new VotersFile(NodeConfig.load(properties, Map.of("log.dirs", data.toString()), Map.of()));
        var voters = Map.of(2, Optional.of(new Endpoint("127.0.0.1", 9103)));

        file.write(voters);
        assertThat(data).isEmptyDirectory();

        Files.createFile(data.resolve("meta.properties"));
        file.write(voters);
        assertThat(file.read()).isEqualTo(voters);
    }
}
