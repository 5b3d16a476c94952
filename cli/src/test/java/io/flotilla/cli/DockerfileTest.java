package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The container tests pull no image, so they run only docker/Dockerfile. The one in the root must match it. */
class DockerfileTest {
    @Test
    void bothDockerfilesEndInTheSameImage() throws IOException {
        List<String> fromSources = lastStage("Dockerfile").stream()
                .map(line -> line.replace("COPY --from=build /context/", "COPY "))
                .toList();

        assertThat(fromSources).isEqualTo(lastStage("docker/Dockerfile"));
    }

    private static List<String> lastStage(String dockerfile) throws IOException {
        String text = Files.readString(Path.of("..", dockerfile));
        return text.substring(text.lastIndexOf("\nFROM "))
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }
}
