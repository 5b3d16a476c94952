package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bad input is reported by its cause, never by the name of a Java exception. */
class CommandErrorsTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topics --list --command-config FILE.missing               | input.missing: there is no such file
            topics @/                                                 | Could not read argument file @/
            cluster ready --command-config FILE                       | input: line 2: unknown configuration
            console-producer --topic t --reader-config /              | /: cannot be read
            console-producer --topic t --producer-property acks=5     | console-producer: acks=5 is not one of
            console-consumer --topic t --partition -1                 | partition -1 is negative
            consumer-groups --reset-offsets --by-duration 5           | --by-duration
            producer-perf-test --topic t --num-records 1 --record-size 2000000000 | above the batch limit
            delete-records --offset-json-file FILE.missing            | there is no such file
            producer-perf-test --topic t --num-records 1 --payload-file FILE.missing | there is no such file
            """)
    void theErrorNamesTheCauseOfBadInput(String command, String cause) throws IOException {
        assertThat(fail(command, "acks=1\nclient.di=x")).contains(cause);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ]} {"partitions": []} | a second JSON document
            ], "partitions": []}  | invalid JSON: Duplicate field
            NaN]}                 | invalid JSON
            }                     | invalid JSON
            {                     | invalid JSON
            """)
    void malformedJsonIsReportedByLine(String secondLine, String cause) throws IOException {
        assertThat(fail("delete-records --offset-json-file FILE", "{\"partitions\": [\n" + secondLine))
                .contains("input: line 2: " + cause)
                .doesNotContain("Feature");
    }

    private String fail(String command, String content) throws IOException {
        Path file = Files.writeString(folder.resolve("input"), content);
        StringWriter err = new StringWriter();
        try (ServerSocket broker = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String line =
                    command.replace("FILE", file.toString()) + " --bootstrap-server 127.0.0.1:" + broker.getLocalPort();
            assertThat(Main.commandLine().setErr(new PrintWriter(err)).execute(line.split(" ")))
                    .isNotZero();
        }
        assertThat(err.toString()).doesNotContain("Exception");
        return err.toString();
    }
}
