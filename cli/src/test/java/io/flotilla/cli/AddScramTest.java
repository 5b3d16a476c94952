package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.server.config.ConfigMigration;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.StorageBootstrap;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code storage format --add-scram} stores, and that neither a file nor a message has the password. */
class AddScramTest {
    private static final String ALICE = "SCRAM-SHA-256=[name=alice,password=hunter2]";

    @TempDir
    Path folder;

    private Path config;
    private Path stored;

    @BeforeEach
    void writeConfig() throws IOException {
        stored = folder.resolve("data/bootstrap.properties");
        config = Files.writeString(folder.resolve("server.properties"), """
                process.roles=broker,controller
                node.id=1
                controller.quorum.bootstrap.servers=localhost:9093
                listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
                controller.listener.names=CONTROLLER
                log.dirs=""" + stored.getParent());
    }

    @Test
    void bothFormsStoreOnlyTheDerivedKeys() throws Exception {
        ScramMechanism mechanism = ScramMechanism.SCRAM_SHA_512;
        byte[] salt = "salt".getBytes(UTF_8);
        byte[] salted = mechanism.saltedPassword("hunter2, =]", salt, 8192);
        String common = "SCRAM-SHA-512=[iterations=8192,salt=\"c2FsdA==\",";

        format(
                0,
                "-S",
                common + "password=\"hunter2, =]\", name=a]",
                "--add-scram=" + common + "name=b,saltedpassword="
                        + Base64.getEncoder().encodeToString(salted) + "]");

        var keys = Optional.of(mechanism.credential(salt, salted, 8192));
        assertThat(users())
                .containsExactly(
                        new ScramCredentialSet(new ScramUser("a", mechanism), keys),
                        new ScramCredentialSet(new ScramUser("b", mechanism), keys));
        assertThat(stored).content().doesNotContain("hunter2");
        assertThat(Files.getPosixFilePermissions(stored)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(ConfigMigration.migrate(config, "")).doesNotContain("scram");
    }

    @Test
    void anArgumentFileKeepsThePasswordOffTheCommandLine() throws Exception {
        format(0, "@" + Files.writeString(folder.resolve("users"), "--add-scram '" + ALICE + "'\r\n"));

        assertThat(users()).extracting(set -> set.user().name()).containsExactly("alice");
    }

    @Test
    void aStraySpaceDoesNotBecomePartOfAName() {
        assertThat(format(1, "-S", ALICE.replace(",", " , "))).contains("name starts or ends with a space");
    }

    @Test
    void aFormattedNodeTakesNoUsers() throws Exception {
        format(0);

        assertThat(format(0, "-g", "-S", ALICE)).contains("--add-scram had no effect");
        assertThat(users()).isEmpty();
    }

    @Test
    void aJoiningControllerStoresNoUsers() throws Exception {
        assertThat(format(0, "-N", "-S", ALICE)).contains("every initial controller");
        assertThat(users()).isEmpty();
    }

    @Test
    void aCorruptCredentialNamesItsFile() throws Exception {
        format(0, "-S", ALICE);
        Files.writeString(stored, Files.readString(stored).strip() + "?");

        assertThatThrownBy(this::users).hasMessageContaining(stored + ": scram.credentials is corrupt");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            -S name=a,password=hunter2                                  | 1 | write it as
            -S SCRAM-SHA-1=[name=a,password=hunter2]                    | 1 | SCRAM-SHA-256 or SCRAM-SHA-512
            -S SCRAM-SHA-256=[password=hunter2]                         | 1 | name is missing
            -S SCRAM-SHA-256=[name=a,password=]                         | 1 | password is empty
            -S SCRAM-SHA-256=[name=a,password=x,hunter2=y]              | 1 | field 3 must start with
            -S SCRAM-SHA-256=[name=a,password=hunter2,name=b]           | 1 | name is given twice
            -S SCRAM-SHA-256=[name=a,password=hunter2,iterations=1]     | 1 | use 4096 to 16384
            -S SCRAM-SHA-256=[name=a,password=x,iterations=hunter2]     | 1 | must be a number
            -S SCRAM-SHA-256=[name=a,saltedpassword=hunter2]            | 1 | salt and saltedpassword
            -S SCRAM-SHA-256=[name=a,salt=AAAA,saltedpassword=hunter2]  | 1 | needs 32
            -S SCRAM-SHA-256=[name=a,salt=AAAA,saltedpassword=hunter2!] | 1 | must be in base64
            -S SCRAM-SHA-256=[name=a,password=x hunter2]                | 2 | in single quotes
            --add-scarm SCRAM-SHA-256=[name=a,password=hunter2]         | 2 | check the spelling
            -I --add-scram=SCRAM-SHA-256=[name=a,password=hunter2]      | 2 | Expected parameter
            """)
    void aMistakeFormatsNothing(String arguments, int code, String message) {
        assertThat(format(code, arguments.split(" "))).contains(message);
        assertThat(stored).doesNotExist();
    }

    private List<ScramCredentialSet> users() throws Exception {
        return StorageBootstrap.initialUsers(NodeConfig.load(config, Map.of()));
    }

    private String format(int code, String... options) {
        List<String> words = new ArrayList<>(List.of("storage", "format", "-t", "id", "-c", config.toString()));
        words.addAll(List.of(options));
        var output = new StringWriter();
        var writer = new PrintWriter(output);
        assertThat(Main.commandLine().setOut(writer).setErr(writer).execute(words.toArray(String[]::new)))
                .as(output.toString())
                .isEqualTo(code);
        assertThat(output.toString()).doesNotContain("hunter2");
        return output.toString();
    }
}
