package io.flotilla.chaos.runbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManualTest {
    private static final String PAGE = """
            # Operations

            ```sh
            # not a heading
            admin="--bootstrap-server a:9092"
            flotilla topics $admin \\
              --list    # or --describe
            ```

            ## Replace a broker's host

            1. Run `flotilla brokers
               --cordon 3`, then:

               ```sh
               flotilla brokers --drain 3
               ```
            """;

    private Manual manual;

    @BeforeEach
    void readPage(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("page.md"), PAGE);
        manual = new Manual(directory);
    }

    @Test
    void commandsComeFromBlocksAndFromTheText() {
        assertThat(manual.section("page.md").commands()).containsExactly("flotilla topics $admin --list");
        Manual.Section section = manual.section("page.md#replace-a-brokers-host");
        assertThat(section.command("--drain")).isEqualTo("flotilla brokers --drain 3");
        assertThat(section.command("--cordon")).isEqualTo("flotilla brokers --cordon 3");
    }

    @Test
    void aSectionOrCommandThatThePageLacksIsAnError() {
        assertThatThrownBy(() -> manual.section("page.md#gone")).hasMessageContaining("no section page.md#gone");
        assertThatThrownBy(() -> manual.section("page.md").command("--drain")).hasMessageContaining("--drain");
    }

    @Test
    void commandsThatHaveNotRunAreListed() {
        manual.markExecuted(manual.section("page.md"), "flotilla topics $admin --list");
        assertThat(manual.notExecuted()).containsExactly("page.md#replace-a-brokers-host: flotilla brokers --drain 3");
    }
}
