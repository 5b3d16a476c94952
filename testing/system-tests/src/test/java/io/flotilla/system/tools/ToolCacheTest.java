package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The class archive that the launcher keeps for a user's tools, if the installation has none. */
@Tag("process")
class ToolCacheTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String SECRET = "a-secret-of-the-user";

    /** A client's command that needs no broker. */
    private static final String COMMAND = Shell.SCRIPTS + "/flotilla topics --bootstrap-server 127.0.0.1:1 --help";

    private final Map<String, String> environment = new HashMap<>();

    @TempDir
    Path folder;

    @BeforeEach
    void useAnEmptyCache() {
        environment.put("XDG_CACHE_HOME", folder.resolve("my cache").toString());
        environment.put("FLOTILLA_LIB", folder.resolve("my lib").toString());
    }

    @Test
    void laterCommandsLoadTheirClassesFromItAndPrintTheSame() throws Exception {
        Files.createSymbolicLink(folder.resolve("my lib"), Repository.ROOT.resolve("cli/target/flotilla/lib"));
        environment.putAll(Map.of("PASSWORD", SECRET, "FLOTILLA_OPTS", "-Dpassword=" + SECRET));

        Shell.Run first = Shell.run(environment, COMMAND);
        Path archive = awaitArchives(1).getFirst();

        assertThat(first.output()).startsWith("Usage: flotilla topics");
        assertThat(Shell.run(environment, COMMAND)).isEqualTo(first);
        assertThat(run("FLOTILLA_OPTS=-Xlog:class+load " + COMMAND + " | grep ' io.flotilla.cli.Main '"))
                .contains("shared objects file");
        assertThat(Files.readString(archive, StandardCharsets.ISO_8859_1).contains(SECRET))
                .isFalse();
        assertThat(Shell.run(environment, "FLOTILLA_OPTS='-Xmx40g -XX:+UseG1GC' " + COMMAND))
                .isEqualTo(first);
        try (var file = new RandomAccessFile(archive.toFile(), "rw")) {
            file.seek(1 << 20);
            file.write(new byte[8 << 20]);
            assertThat(Shell.run(environment, COMMAND)).isEqualTo(first);
            file.setLength(1 << 20);
            assertThat(Shell.run(environment, COMMAND)).isEqualTo(first);
        }
    }

    @Test
    void concurrentCommandsTrainOnceAndDoNotWaitForIt() throws Exception {
        fakeJava("until [ -e " + folder + "/go ]; do sleep 0.1; done");

        // cat ends only when no process has the pipe open.
        assertThat(run("for run in 1 2 3 4; do " + COMMAND + " 7>&1 & done | cat"))
                .doesNotContain("tools.jsa");
        Files.createFile(folder.resolve("go"));

        awaitArchives(1);
        assertThat(trainings()).isEqualTo(1);
        assertThat(run(COMMAND)).contains("tools.jsa");
    }

    @Test
    void anInterruptedAttemptIsNotUsedAndIsRepeatedAfterAnHour() throws Exception {
        fakeJava("[ -e " + folder + "/go ] || { echo >tools.jsa; touch " + folder + "/go; kill -KILL $$; }");
        run(COMMAND);
        Await.until("the first attempt", TIMEOUT, () -> Files.exists(folder.resolve("go")));
        assertThat(run(COMMAND)).doesNotContain("tools.jsa");

        Files.setLastModifiedTime(files("tools.jsa").getFirst().getParent(), FileTime.fromMillis(0));
        run(COMMAND);

        awaitArchives(1);
        assertThat(trainings()).isEqualTo(2);
    }

    @Test
    void anotherJarOrJvmGetsANewArchiveAndThreeAreKept() throws Exception {
        fakeJava("");
        for (String changed : List.of("my lib/a.jar", "jdk/lib/modules", "my lib/b.jar", "my lib/c.jar")) {
            List<Path> before = files("tools.jsa.size");
            Files.writeString(folder.resolve(changed), "changed");

            assertThat(run(COMMAND)).doesNotContain("tools.jsa");

            Await.until("a new archive", TIMEOUT, () -> !before.containsAll(files("tools.jsa.size")));
        }
        assertThat(files("tools.jsa")).hasSize(3);
    }

    @Test
    void theArchiveOfAnotherUserIsNotUsed() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can give files away");
        fakeJava("");
        run(COMMAND);
        awaitArchives(1);

        assertThat(run("chown nobody \"$XDG_CACHE_HOME/flotilla\"; " + COMMAND)).doesNotContain("tools.jsa");
    }

    /** A JDK whose java prints its arguments, and runs this shell code before it writes an archive. */
    private void fakeJava(String training) throws IOException {
        Files.createFile(Files.createDirectories(folder.resolve("my lib")).resolve("a.jar"));
        Files.createFile(Files.createDirectories(folder.resolve("jdk/lib")).resolve("modules"));
        Files.writeString(folder.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
        Path java = Files.createDirectories(folder.resolve("jdk/bin")).resolve("java");
        Files.writeString(java, """
                #!/bin/sh
                echo "$@"
                case "$*" in *AOTCacheOutput*) ;; *) exit ;; esac
                echo >>%s/trainings
                %s
                echo classes >tools.jsa
                """.formatted(folder, training));
        assertThat(java.toFile().setExecutable(true)).isTrue();
        environment.put("JAVA_HOME", folder.resolve("jdk").toString());
    }

    private String run(String command) throws Exception {
        Shell.Run run = Shell.run(environment, command);
        assertThat(run.code()).as(run.output()).isZero();
        return run.output();
    }

    private int trainings() throws IOException {
        return Files.readAllLines(folder.resolve("trainings")).size();
    }

    private List<Path> awaitArchives(int count) {
        Await.until("an archive", TIMEOUT, () -> files("tools.jsa.size").size() == count);
        return files("tools.jsa");
    }

    /** The files of this name in the archives' directories, which may be deleted meanwhile. */
    private List<Path> files(String name) {
        return Stream.ofNullable(folder.resolve("my cache/flotilla").toFile().listFiles())
                .flatMap(Stream::of)
                .map(directory -> directory.toPath().resolve(name))
                .filter(Files::exists)
                .toList();
    }
}
