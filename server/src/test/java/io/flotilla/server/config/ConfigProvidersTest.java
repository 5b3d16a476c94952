package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.server.backup.RestoredSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Variables in server.properties are resolved, and their values stay out of everything that is printed. */
class ConfigProvidersTest {
    private static final String SECRET = "hunter2";
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "ID",
            "1",
            "SECRET",
            SECRET,
            "NESTED",
            "${env:SECRET}",
            "LONG",
            (SECRET + "-").repeat(90),
            "LIST",
            "x," + SECRET + "\nmore");
    private static final String FILE = """
            config.providers=file, env,dir,vault
            config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
            config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
            config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
            config.providers.vault.class=com.example.Vault
            process.roles=broker,controller
            node.id=1
            log.dirs=HERE/data
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=SSL://localhost:9092,CONTROLLER://localhost:9093
            inter.broker.listener.name=SSL
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:SSL,SSL:SSL
            ssl.keystore.location=node.p12
            ssl.truststore.location=ca.p12
            """;

    @TempDir
    Path folder;

    @BeforeEach
    void writeSecrets() throws IOException {
        Files.writeString(folder.resolve("secrets"), "store=" + SECRET + " #1\nid=1\nhost=localhost\nodd=$1\\\\x");
        Files.writeString(folder.resolve("token"), SECRET + "\n");
        Files.createSymbolicLink(
                Files.createDirectory(folder.resolve("open")).resolve("link"), folder.resolve("secrets"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ${file:HERE/secrets:store}          | hunter2 #1
            ${file:HERE/secrets:odd}            | $1\\x
            ${dir:HERE:token}                   | hunter2
            a${env:SECRET}-${env:ID}            | ahunter2-1
            ${env:NESTED}                       | ${env:SECRET}
            ${other:SECRET}${SECRET}            | ${other:SECRET}${SECRET}
            ${env:SECRET};config.providers.env.param.allowlist.pattern=SEC.*       | hunter2
            ${dir:HERE:token};config.providers.dir.param.allowed.paths=HERE/open,HERE | hunter2
            """)
    void passwordIsResolvedOnceAndIsNeitherDescribedNorSaved(String value, String expected) throws Exception {
        NodeConfig config = load("ssl.keystore.password=" + value);

        assertThat(password(config)).isEqualTo(expected);
        assertThat(config + " " + RestoredSettings.toSave(config)).doesNotContain(SECRET);
    }

    @Test
    void quotesInAProvidersFileGetAWarningWithoutTheValue() throws Exception {
        Files.writeString(folder.resolve("quoted"), "store2=\"a\"\nstore=\"" + SECRET + "\"");

        assertThat(load("ssl.keystore.password=${file:HERE/quoted:store}")
                        .remarks()
                        .toString())
                .contains("quoted: line 2: store: the quotes are part of the value")
                .doesNotContain(SECRET, "store2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ${env:ABSENT}              | ABSENT is not set
            ${env:a:SECRET}            | takes no path
            ${file:store}              | needs a path
            ${file:HERE/absent:store}  | no such file
            ${file:HERE/token:store}   | has no key store
            ${dir:HERE/open:../token}  | must be a file name
            ${vault:a:b}               | config.providers.vault.class
            ${env:SECRET};config.providers.env.param.allowlist.pattern=SEC | does not match
            ${env:SECRET};config.providers.env.param.allowlist.pattern=(   | not a regular expression
            ${env:SECRET};config.providers.env.param.allowlist.patern=A    | unknown key
            ${dir:HERE:token};config.providers.dir.param.allowed.paths=open | absolute
            ${dir:HERE/open/..:token};config.providers.dir.param.allowed.paths=HERE/open     | is outside
            ${file:HERE/open/link:store};config.providers.file.param.allowed.paths=HERE/open | is outside
            """)
    void unresolvedVariableIsNamedWithItsLine(String value, String cause) {
        assertThatThrownBy(() -> load("ssl.keystore.password=" + value))
                .hasMessageContainingAll("1 problem", "line 16: ssl.keystore.password: cannot resolve ${", cause)
                .hasMessageNotContaining(SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SECRET", "LONG", "LIST"})
    void secretUnderAnyWrongKeyIsNotQuoted(String variable) throws Exception {
        assertThatThrownBy(() -> load("num.partitions=${env:" + variable + "}"))
                .hasMessageContainingAll("1 problem", "num.partitions=${env:" + variable + "}: must be");
        for (String key : Stream.concat(ServerKey.names().stream(), KraftFile.KEYS.stream())
                .toList()) {
            String printed;
            try {
                printed = load(key + "=${env:" + variable + "}").remarks().toString();
            } catch (ConfigException e) {
                printed = e.getMessage();
            }
            assertThat(printed).as(key).doesNotContainIgnoringCase(SECRET);
        }
    }

    @Test
    void overrideMayNameASecretAndReplacesAVariableOfTheFile() throws Exception {
        Path file = write("ssl.keystore.password=${env:ABSENT};broker.id=${env:ID}");

        assertThat(password(NodeConfig.load(file, Map.of("ssl.keystore.password", "${env:SECRET}"), ENVIRONMENT)))
                .isEqualTo(SECRET);
    }

    @Test
    void variableOfAnUnlistedProviderStaysWithAWarning() throws Exception {
        NodeConfig config = load("ssl.keystore.password=${env:SECRET};config.providers=");

        assertThat(password(config)).isEqualTo("${env:SECRET}");
        assertThat(config.remarks()).anyMatch(remark -> remark.matches(".*line 16: .*not in config.providers.*"));
    }

    @Test
    void migrationKeepsTheVariablesOfRenamedKeys() throws Exception {
        String migrated = ConfigMigration.migrate(write("""
                listener.name.ssl.ssl.keystore.password=${file:HERE/secrets:store}
                listener.name.controller.ssl.keystore.password=${file:HERE/secrets:store}
                ssl.key.password=${dir:HERE:token}
                node.id=${file:HERE/secrets:id}
                num.partitions=1
                advertised.listeners=SSL://${file:HERE/secrets:host}:9092
                """), "");

        assertThat(migrated)
                .contains("\nssl.keystore.password=${file:", "\nnode.id=${file:", "\nnum.partitions=1\n")
                .contains("warning: advertised.listeners")
                .doesNotContain(SECRET);
        assertThat(password(NodeConfig.load(Files.writeString(folder.resolve("new"), migrated), Map.of())))
                .isEqualTo(SECRET + " #1");
    }

    @Test
    void storageIsFormattedWithAResolvedClusterId() throws Exception {
        assertThat(StorageBootstrap.format(
                        write("cluster.id=c${env:ID}"),
                        ENVIRONMENT,
                        "c1",
                        new StorageBootstrap.Format(Optional.empty(), "", List.of())))
                .containsExactly(folder.resolve("data"));
    }

    private static String password(NodeConfig config) {
        return config.security().stores().keyStore().password().value();
    }

    private NodeConfig load(String lines) throws IOException, ConfigException {
        return NodeConfig.load(write(lines), ENVIRONMENT);
    }

    private Path write(String lines) throws IOException {
        return Files.writeString(
                folder.resolve("server.properties"),
                (FILE + lines.replace(';', '\n')).replace("HERE", folder.toString()));
    }
}
