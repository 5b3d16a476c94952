package io.flotilla.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.mirror.source.Credentials;
import io.flotilla.mirror.source.NetworkSources;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.error.FlotillaException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Which file a source gets, and the errors for a wrong file or address. */
@Timeout(120)
class MirrorCredentialsTest {
    private static final String SECRET = "s3cret";
    private static final String SASL = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n";
    private static final String JAAS = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule ";
    private static final String LOGIN = SASL + JAAS + "required username=\"a\" password=\"" + SECRET + "\";";

    @TempDir
    private Path folder;

    @Test
    void fileAppliesOnlyIfItListsEveryAddress() throws IOException {
        write("old", "SASL_SSL://One:1, two:2,", LOGIN);
        write("other", "three:3", "security.protocol=SSL");

        assertThat(find("two:2,one:1").properties()).containsEntry("sasl.mechanism", "PLAIN");
        assertThat(find("two:2")).hasToString(folder.resolve("old.properties").toString());
        assertThat(find("one:2").properties()).isEmpty();
        assertThat(find("one:1,three:3").properties()).isEmpty();
    }

    @Test
    void variablesAreResolvedAndNeverQuoted() throws IOException {
        Path secrets = Files.writeString(folder.resolve("secrets"), "servers=one:1\npassword=" + SECRET);
        String password = "${file:" + secrets + ":password}";
        String providers = """
                config.providers=file
                config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
                """;
        write("old", "${file:" + secrets + ":servers}", providers + LOGIN.replace(SECRET, password));
        write("other", "two:2", providers + "ssl.key.password=${file:" + secrets + ":absent}");

        assertThat(find("one:1").properties().get("sasl.jaas.config")).contains(SECRET);
        assertThatThrownBy(() -> find("two:2")).hasMessageContainingAll("other.properties: line 4", "no key absent");
        for (String key :
                List.of("security.protocol", "sasl.mechanism", "ssl.truststore.location", "ssl.cipher.suites")) {
            assertThat(failureOf(
                            providers + LOGIN + "\nsecurity.protocol=SASL_SSL\n" + key + "=" + password, new byte[0]))
                    .contains(password)
                    .doesNotContain(SECRET);
        }
    }

    @Test
    void twoFilesForOneSourceAreRejected() throws IOException {
        write("a", "one:1", LOGIN);
        write("b", "one:1", LOGIN);

        assertThatThrownBy(() -> find("one:1")).hasMessageContainingAll("a.properties", "b.properties", "keep one");
    }

    @Test
    void fileWithoutValidAddressesDoesNotFallBackToPlaintext() throws IOException {
        write("old", "one:1\\", "ssl.key.password=" + SECRET);

        assertThatThrownBy(() -> find("one:1"))
                .hasMessageContaining("old.properties: bootstrap.servers must")
                .hasMessageNotContaining(SECRET);
    }

    static Stream<Arguments> wrongFiles() {
        return Stream.of(
                Arguments.of(SASL + JAAS + "required password=a " + SECRET + ";", "sasl.jaas.config is malformed"),
                Arguments.of(SASL + JAAS + SECRET + ";", "sasl.jaas.config is malformed"),
                Arguments.of(SASL, "sasl.jaas.config is missing"),
                Arguments.of(LOGIN + "\nsasl.mechanism=SCRAM-SHA512", "sasl.mechanism=SCRAM-SHA512 is not one of"),
                Arguments.of(LOGIN + "\nsasl.mechanism=plain", "did you mean PLAIN?"),
                Arguments.of(LOGIN.replace("mechanism", "mechanisms"), "sasl.mechanism is missing"),
                Arguments.of("security.protocol=SSL\nssl.cipher.suites=TLS_AES", "TLS_AES is not a cipher suite"),
                Arguments.of("ssl.key.password=" + SECRET, "set security.protocol"),
                Arguments.of("security.protocol=TLS", "SASL_SSL"),
                Arguments.of("security.protocol=SSL\\\nssl.key.password=" + SECRET, "contains another setting"),
                Arguments.of("security.protocol=SSL\nssl.truststore.location=absent.jks", "absent.jks (NoSuchFile"));
    }

    @ParameterizedTest
    @MethodSource("wrongFiles")
    void wrongFileIsNamedWithoutItsSecrets(String content, String problem) throws IOException {
        assertThat(failureOf(content, new byte[0]))
                .contains("old.properties", problem)
                .doesNotContain(SECRET);
    }

    /** The first two read as sizes of 1.2 GB and 352 MB. */
    @ParameterizedTest
    @CsvSource({
        "485454502f312e3120343030, not in Kafka's protocol",
        "15030300020250, requires TLS; set",
        "0000000101, check",
        "ffffffff, check the address",
        "'', cannot connect"
    })
    void otherProtocolIsRejectedWithAndWithoutSasl(String reply, String problem) throws IOException {
        for (String content : List.of("", LOGIN)) {
            assertThat(failureOf(content, HexFormat.of().parseHex(reply)))
                    .contains("source 127.0.0.1:", problem)
                    .doesNotContain(SECRET);
        }
    }

    private String failureOf(String content, byte[] reply) throws IOException {
        try (var server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String address = "127.0.0.1:" + server.getLocalPort();
            write("old", address, content);
            new Thread(new FutureTask<>(() -> {
                        try (Socket socket = server.accept()) {
                            socket.getInputStream().skipNBytes(1);
                            socket.getOutputStream().write(reply);
                            socket.shutdownOutput();
                            return socket.getInputStream().readAllBytes();
                        }
                    }))
                    .start();
            var sources = new NetworkSources(servers -> find(address), Runnable::run);
            return Throwables.getStackTraceAsString(
                    assertThatThrownBy(() -> sources.admin(address, new MemoryPool(0, bytes -> {})))
                            .isInstanceOf(FlotillaException.class)
                            .actual());
        }
    }

    private void write(String name, String servers, String content) throws IOException {
        Files.writeString(folder.resolve(name + ".properties"), "bootstrap.servers=" + servers + "\n" + content);
    }

    private Credentials find(String servers) {
        return MirrorCredentials.find(folder.toString(), Sources.parse(servers));
    }
}
