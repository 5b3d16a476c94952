package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Invalid arguments of acls, users and configs fail before any request, and no error quotes a password. */
class SecurityUsageTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            acls --add --topic t                                              | 2 | needs --allow-principal
            acls --add --allow-principal User:a                               | 2 | name a resource
            acls --add --topic t --allow-principal a                          | 2 | User:NAME
            acls --add --group g --allow-principal User:a --operation Write   | 2 | a group supports only
            acls --add --topic t --allow-principal User:a --operation Wirte   | 2 | is not one of
            acls --add --topic t --allow-principal User:a --consumer          | 2 | --topic and --group
            acls --add --topic t --resource-pattern-type match                | 2 | literal or prefixed
            acls --add --transactional-id x --allow-principal User:a --operation Read   | 2 | All, Write, Describe
            acls --add --consumer --topic t --group g --transactional-id x --allow-principal User:a | 2 | not accept
            acls --list --producer                                            | 2 | --list accepts only
            acls --remove --force --topic t --operation Read                  | 2 | require --allow-principal
            acls --remove --force --topic=                                    | 2 | must not be empty
            users --create                                                    | 2 | --user is missing
            users --create --user a --password hunter2                        | 2 | use --password-file
            users --create --user a --iterations 1                            | 2 | use 4096 to 16384
            users --delete --user a --password-file f                         | 2 | require --create
            configs --describe --entity-type topics --entity-type users       | 2 | only once
            configs --alter --entity-type topics                              | 1 | --entity-name is missing
            configs --alter --entity-type topics --entity-default=false       | 1 | --entity-name is missing
            configs --describe --entity-type groups --entity-default          | 1 | groups have no default
            configs --describe --entity-type users --entity-name=             | 2 | non-empty
            configs --alter --entity-type users --add-config max_connections=1          | 1 | --entity-default
            configs --alter --entity-type users --entity-default --add-config a=1       | 1 | producer_byte_rate
            configs --alter --entity-type users --add-config SCRAM-SHA-256=[password=hunter2] | 1 | flotilla users
            """)
    void invalidArgumentsAreRejected(String command, int code, String message) throws IOException {
        assertThat(errorOf(code, command.split(" ", -1))).contains(message).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SASL_PLAINTEXT | sasl.mechanism=SCRAM-SHA512         | sasl.mechanism=SCRAM-SHA512 is not one of
            SASL_SSL       | sasl.mechanism=SCRAM-SHA512         | did you mean 'SCRAM-SHA-512'?
            SASL_SSL       | sasl.mechanism=${dir:HERE:secret}   | sasl.mechanism=${dir:
            SSL            | ssl.key.password=${dir:HERE:absent} | no such file
            SSL            | ssl.cipher.suites=TLS_AES           | TLS_AES is not a cipher suite
            """)
    void wrongValueIsNamedWithItsLine(String protocol, String line, String problem, @TempDir Path directory)
            throws IOException {
        Files.writeString(directory.resolve("secret"), "hunter2");
        Path file = Files.write(
                directory.resolve("client.properties"),
                List.of(
                        line.replace("HERE", directory.toString()),
                        "security.protocol=" + protocol,
                        line.contains("${")
                                ? "config.providers=dir\nconfig.providers.dir.class="
                                        + "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
                                : ""));

        assertThat(errorOf(1, "users", "--list", "--command-config", file.toString()))
                .contains("client.properties: line 1", problem)
                .doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sasl.jaas.config=M required username=\"a\" password=\"hunter2\";",
                "sasl.jaas.config=M required\n username=\"a\"\n password=\"hunter2\";",
                "security.protocol=SASL_SSL\nsasl.jaas.config=M required password=\"hunter2\";",
                "security.protocol=SSL\\\nssl.key.password=hunter2",
                "ssl.keystore.pasword=hunter2 # misspelled"
            })
    void aWrongClientFileIsReportedWithoutItsPassword(String text, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("client.properties"), text);

        assertThat(errorOf(1, "users", "--list", "--command-config", file.toString()))
                .contains("client.properties")
                .doesNotContain("hunter2");
    }

    private static String errorOf(int code, String... arguments) throws IOException {
        try (var broker = new ServerSocket(0, 1, InetAddress.getAllByName("127.0.0.1")[0])) {
            List<String> words = new ArrayList<>(List.of(arguments));
            words.add("--bootstrap-server=127.0.0.1:" + broker.getLocalPort());
            StringWriter err = new StringWriter();
            CommandLine flotilla = Main.commandLine().setErr(new PrintWriter(err));
            assertThat(flotilla.execute(words.toArray(String[]::new)))
                    .as(err.toString())
                    .isEqualTo(code);
            return err.toString();
        }
    }
}
