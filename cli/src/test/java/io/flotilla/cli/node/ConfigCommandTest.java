package io.flotilla.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class ConfigCommandTest {
    private static final String MINIMAL = """
            node.id=1
            cluster.id=test
            controller.quorum.voters=1@127.0.0.1:9094
            controller.quorum.bootstrap.servers=127.0.0.1:9093
            log.dirs=/data
            """;

    @TempDir
    Path folder;

    @Test
    void validFileIsAcceptedWithWarningForUnusedKey() throws IOException {
        Path file = Files.writeString(folder.resolve("server.properties"), """
                process.roles=broker
                node.id=4
                cluster.id=test
                controller.quorum.bootstrap.servers=a:9093
                metadata.log.dir=/quorum
                log.dirs=/data
                """);
        StringWriter console = new StringWriter();
        CommandLine flotilla = Main.commandLine();
        // Like the real console, it shows nothing that was not flushed.
        flotilla.setOut(new PrintWriter(new BufferedWriter(console)));

        assertThat(flotilla.execute("config", "check", file.toString())).isZero();
        assertThat(console.toString())
                .contains(
                        "is valid: node 4 of cluster test", "metadata.log.dir has no effect on a node that is only a");
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,true", "UTF-16LE,true", "UTF-16BE,true", "GBK,false"})
    void encodingDoesNotChangeTheResult(Charset charset, boolean bom) throws IOException {
        String text = (bom ? "\uFEFF" : "") + (MINIMAL + "# 数据目录\n").replace("\n", "\r\n");

        assertThat(check(0, text, charset))
                .endsWith("is valid: node 1 of cluster test\n")
                .hasLineCount(1);
    }

    @ParameterizedTest
    @CsvSource({"UTF-16LE", "UTF-16BE"})
    void utf16WithoutAByteOrderMarkIsRefused(Charset charset) throws IOException {
        assertThat(check(1, MINIMAL, charset))
                .contains("UTF-16 without a byte order mark; save it as plain text in UTF-8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listeners=CLIENT://127.0.0.1:9093,INTERNAL://127.0.0.1:9093 | CLIENT and INTERNAL both bind port 9093
            listeners=CLIENT://0.0.0.0:9093,INTERNAL://127.0.0.1:9093   | CLIENT and INTERNAL both bind port 9093
            listeners=CLIENT://a:1,INTERNAL://a:2,RAFT://a:1            | CLIENT and RAFT both bind port 1
            controller.quorum.voters=1@localhost:9093                   | INTERNAL and RAFT both bind port 9093
            http.listener=127.0.0.1:9092                                | port 9092 of the CLIENT listener
            log.dirs=,                                                  | must list at least one directory
            metadata.log.dir=a\\u0000b                                  | is not a valid path
            metadata.log.dir=C:\\users                                  | four hex digits
            broker.rack=东                                              | save the file as UTF-8
            """)
    void problemsNameFileLineAndCause(String line, String cause) throws IOException {
        assertThat(check(1, MINIMAL + line, Charset.forName("GBK")))
                .contains("server.properties has")
                .containsPattern("line 6: .*" + cause);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listeners=CLIENT://a:1,INTERNAL://a:2,RAFT://a:4 | port 4 of the RAFT listener
            listeners=CLIENT://a:1,INTERNAL://a:65535        | default port 65537
            """)
    void theDefaultHttpPortIsChecked(String line, String cause) throws IOException {
        assertThat(check(1, MINIMAL + line, UTF_8)).contains("http.listener is not set", cause);
    }

    @Test
    void listenersOnDifferentAddressesMayShareAPort() throws IOException {
        assertThat(check(0, MINIMAL + "listeners=CLIENT://127.0.0.2:9093,INTERNAL://127.0.0.1:9093", UTF_8))
                .contains("is valid");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            metadata.log.dir=data # fast disk | 0 | inline comment
            metadata.log.dir="data"           | 0 | quotes
            metadata.log.dir=~/data           | 0 | not expanded
            log.dirs=/other                   | 0 | different value on line 5
            num.partitions=3 # per topic      | 1 | inline comment
            """)
    void likelyMistakesGetAWarning(String line, int exitCode, String warning) throws IOException {
        assertThat(check(exitCode, MINIMAL + line, UTF_8)).containsPattern("warning: .*line 6: .*" + warning);
    }

    @Test
    void allProblemsAreReportedInOneRun() throws IOException {
        String text = """
                node.id=one
                num.partition=3
                listeners=CLIENT://a:1,INTERNAL://a:1
                broker.heartbeat.interval.ms=9000
                controller.quorum.voters=a
                controller.quorum.bootstrap.servers=a
                """;

        assertThat(check(1, text, UTF_8))
                .contains("has 8 problems", "cluster.id is not set", "log.dirs is not set")
                .contains("line 1: ", "line 2: ", "line 3: ", "line 4: ", "line 5: ", "line 6: ");
    }

    private String check(int exitCode, String text, Charset charset) throws IOException {
        Path file = Files.writeString(folder.resolve("server.properties"), text, charset);
        StringWriter console = new StringWriter();
        CommandLine command = new CommandLine(new ConfigCommand())
                .setOut(new PrintWriter(console))
                .setErr(new PrintWriter(console));

        assertThat(command.execute("check", file.toString()))
                .as(console.toString())
                .isEqualTo(exitCode);
        assertThat(console.toString()).doesNotContain("Exception");
        return console.toString();
    }
}
