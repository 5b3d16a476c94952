package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher and the cluster scripts with different JDKs, locales, core counts and class archives. */
@Tag("process")
class LauncherTest {
    private static final Path SCRIPTS = Shell.SCRIPTS;
    private static final String VERSION = "flotilla [0-9.]+ \\(commit ([0-9a-f]{10,}(-dirty)?|unknown)\\)";
    private static final Path LIB = Repository.ROOT.resolve("cli/target/flotilla/lib");

    @TempDir
    Path folder;

    @Test
    void missingJdkIsReportedWithThePackageToInstall() throws Exception {
        Path machine = machineWith("java", "mvn");

        Shell.Run run = Shell.run(Map.of("PATH", machine.toString()), ". " + SCRIPTS + "/lib.sh; ensure_tools");

        assertThat(run.code()).as(run.output()).isNotZero();
        assertThat(run.output()).contains("please install: openjdk-25-jdk-headless");
    }

    @Test
    void olderJavaIsReported() throws Exception {
        Path machine = machineWith("java");
        Files.writeString(folder.resolve("jre/release"), "JAVA_VERSION=\"21.0.9\"\n");

        Shell.Run run = Shell.run(Map.of("PATH", machine.toString()), ". " + SCRIPTS + "/lib.sh; require_java");

        assertThat(run.code()).as(run.output()).isNotZero();
        assertThat(run.output()).contains("Java 21 found", "needs 25 or later");
    }

    @Test
    void olderMavenIsNotUsed() throws Exception {
        Path bin = Files.createDirectories(folder.resolve("bin"));
        executable(bin.resolve("mvn"), "echo 'Apache Maven 3.9.9'");

        Shell.Run run = Shell.run(
                Map.of("PATH", bin + ":" + System.getenv("PATH"), "MAVEN_USER_HOME", folder.toString()),
                "MVNW_REPOURL= " + Repository.ROOT.resolve("mvnw") + " verify");

        assertThat(run.code()).as(run.output()).isNotZero();
        assertThat(run.output()).contains("Maven 3.10 or later is not installed");
    }

    @Test
    void javaHomeWithoutACompilerIsReported() throws Exception {
        Path machine = machineWith("java", "mvn");

        Shell.Run run = Shell.run(
                Map.of(
                        "PATH",
                        machine.toString(),
                        "JAVA_HOME",
                        folder.resolve("jre").toString()),
                ". " + SCRIPTS + "/lib.sh; ensure_tools");

        assertThat(run.code()).as(run.output()).isNotZero();
        assertThat(run.output()).contains("JAVA_HOME=" + folder.resolve("jre"), "needs a JDK");
    }

    @ParameterizedTest
    @ValueSource(strings = {"LC_ALL=C", "LC_ALL= LANG=C.UTF-8 LC_TIME=xx_XX.UTF-8"})
    void nonAsciiPathsWorkWithoutAUtf8Locale(String locale) throws Exception {
        Files.writeString(folder.resolve("node"), """
                process.roles=broker
                node.id=1
                cluster.id=test
                controller.quorum.bootstrap.servers=127.0.0.1:9093
                log.dirs=/数据
                """);

        Shell.Run run = Shell.run(
                Map.of(),
                "cd " + folder + "; name=$'gr\\303\\274n'; mv node $name; env " + locale + " " + SCRIPTS
                        + "/flotilla config check $name");

        assertThat(run).isEqualTo(new Shell.Run(0, "grün is valid: node 1 of cluster test\n"));
    }

    @Test
    void jdkOnThePathIsAccepted() throws Exception {
        Path machine = machineWith("java", "javac", "mvn");

        Shell.Run run = Shell.run(
                Map.of("PATH", machine.toString()), ". " + SCRIPTS + "/lib.sh; ensure_tools; echo $JAVA_HOME");

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(run.output()).contains(folder.resolve("jre").toString());
    }

    @Test
    void quickstartFindsADefaultTextFile() throws Exception {
        Shell.Run run = Shell.run(
                Map.of(),
                "set -euo pipefail; FLOTILLA_ROOT=" + folder + "; ln -s " + Repository.ROOT.resolve("broker") + " "
                        + folder + "; eval \"$(sed -n '/^find_text()/,/^}/p' " + SCRIPTS
                        + "/quickstart.sh)\"; text=$(find_text); wc -l <\"$text\"");

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(Integer.parseInt(run.output().strip())).isBetween(10_000, 50_000);
    }

    /** The scripts find a node by the path of its file, which released versions resolved with GNU realpath. */
    @ParameterizedTest
    @ValueSource(strings = {".", "/", "link", "link/../new dir//x/", "absolute/./new/..", "dangling/x", "/../.."})
    void pathsResolveAsWithRealpath(String path) throws Exception {
        Files.createSymbolicLink(
                folder.resolve("link"), folder.relativize(Files.createDirectories(folder.resolve("a/b"))));
        Files.createSymbolicLink(folder.resolve("absolute"), folder.resolve("link"));
        Files.createSymbolicLink(folder.resolve("dangling"), Path.of("../missing"));
        String prefix = "cd " + folder + "; . " + SCRIPTS + "/lib.sh; ";

        assertThat(Shell.run(Map.of("NAME", path), prefix + "real_path \"$NAME\""))
                .isEqualTo(Shell.run(Map.of("NAME", path), prefix + "realpath -m \"$NAME\""));
    }

    /**
     * The relative link is in a directory that is a link itself, so its ".." is not that directory's apparent parent.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "archive-classes",
                "cluster-status",
                "make-certificate",
                "renew-certificates",
                "replace-node",
                "start-cluster",
                "stop-cluster",
                "upgrade-cluster"
            })
    void packagedScriptRunsThroughLinks(String name) throws Exception {
        Path real = Files.createDirectories(folder.resolve("my apps/bin"));
        Files.createSymbolicLink(real.resolveSibling("absolute"), SCRIPTS.resolve(name + ".sh"));
        Files.createSymbolicLink(real.resolve("relative"), Path.of("../absolute"));
        Path bin = Files.createSymbolicLink(folder.resolve("bin"), real);

        Shell.Run run = Shell.run(Map.of(), bin + "/relative --help");

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(run.output()).contains("Usage: " + name + ".sh");
    }

    /** After a restart, members' sessions run down while the coordinator loads its classes. */
    @Test
    void classArchiveCoversTheGroupCoordinator() throws Exception {
        Shell.Run run = Shell.run(
                Map.of("FLOTILLA_OPTS", "-XX:+PrintSharedArchiveAndExit"),
                SCRIPTS + "/flotilla --version | grep io.flotilla.broker.coordinator.group");

        assertThat(run.output()).contains("GroupRecordSerde");
    }

    /** A truncated class archive would crash the JVM. */
    @Test
    void truncatedClassArchiveIsIgnored() throws Exception {
        Path lib = Files.createSymbolicLink(folder.resolve("lib"), LIB);
        Path whole = LIB.resolveSibling("classes.jsa");
        assertThat(whole).as("the build's archive; build with -Pfull").exists();
        try (InputStream bytes = Files.newInputStream(whole)) {
            Files.write(folder.resolve("classes.jsa"), bytes.readNBytes(1_000_000));
        }
        Files.copy(LIB.resolveSibling("classes.jsa.size"), folder.resolve("classes.jsa.size"));

        Shell.Run run = Shell.run(Map.of("FLOTILLA_LIB", lib.toString()), SCRIPTS + "/flotilla --version");

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(run.output().trim()).matches(VERSION);
    }

    @Test
    void classArchiveThatIsOlderThanAJarIsIgnored() throws Exception {
        Path lib = Files.createSymbolicLink(folder.resolve("lib"), LIB);
        Path archive = Files.write(folder.resolve("classes.jsa"), new byte[1_000]);
        Files.writeString(folder.resolve("classes.jsa.size"), "1000\n");
        var environment = Map.of("FLOTILLA_LIB", lib.toString());
        String command = ". " + SCRIPTS + "/lib.sh; class_archive";
        assertThat(Shell.run(environment, command).output()).contains("classes.jsa");

        Files.setLastModifiedTime(archive, FileTime.fromMillis(0));

        assertThat(Shell.run(environment, command).output()).isEmpty();
    }

    /** The .deb creates the archive in the service's environment. */
    @Test
    void trainingRunGetsNoConfigVariables() throws Exception {
        Path lib = Files.createSymbolicLink(folder.resolve("lib"), LIB);
        Path java = Files.createDirectories(folder.resolve("jdk/bin")).resolve("java");
        Files.writeString(folder.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
        Files.writeString(java, "#!/bin/sh\necho \"log dirs: ${FLOTILLA_LOG_DIRS:-none}\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();

        Shell.Run run = Shell.run(
                Map.of("FLOTILLA_LIB", lib.toString(), "JAVA_HOME", folder + "/jdk", "FLOTILLA_LOG_DIRS", "/data"),
                SCRIPTS + "/archive-classes.sh");

        assertThat(run.output()).contains("log dirs: none");
    }

    @Test
    void invalidClassArchiveIsIgnoredSilently() throws Exception {
        Path lib = Files.createSymbolicLink(folder.resolve("lib"), LIB);
        Path archive = Files.write(folder.resolve("classes.jsa"), new byte[1_000]);
        Files.writeString(folder.resolve("classes.jsa.size"), Files.size(archive) + "\n");

        Shell.Run run = Shell.run(Map.of("FLOTILLA_LIB", lib.toString()), SCRIPTS + "/flotilla --version");

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(run.output().trim()).matches(VERSION);
    }

    @Test
    void versionIsThatOfThePomAndHasUpgradeNotes() throws Exception {
        String pom = Files.readString(SCRIPTS.resolveSibling("pom.xml"));
        String version = pom.replaceFirst("(?s).*?<version>([0-9.]+).*", "$1");

        assertThat(Shell.run(Map.of(), SCRIPTS + "/flotilla --version").output())
                .startsWith("flotilla " + version + " (commit ");
        assertThat(SCRIPTS.resolveSibling("docs/operate/upgrading.md"))
                .content()
                .contains("## Version " + version);
    }

    @ParameterizedTest
    @CsvSource({"3, 2, '', true", "3, 6, '', false", "1, 1, '', false", "3, 2, -XX:TieredStopAtLevel=4, false"})
    void aLocalClusterOnFewCoresReportsThatItDisablesC2(int nodes, int cores, String options, boolean disabled)
            throws Exception {
        Shell.Run run = Shell.run(
                Map.of("FLOTILLA_OPTS", options),
                "nproc() { echo %d; }; export -f nproc; %s/start-cluster.sh --dry-run --nodes %d --dir %s"
                        .formatted(cores, SCRIPTS, nodes, folder));

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(run.output().contains("disabling the C2 compiler"))
                .as(run.output())
                .isEqualTo(disabled);
    }

    @ParameterizedTest
    @CsvSource({"server, 4", "producer-perf-test, 4", "consumer-perf-test, 4", "topics, 1"})
    void serversAndPerfTestsRunWithC2(String command, int level) throws Exception {
        Path properties = Files.writeString(folder.resolve("server.properties"), """
                listeners=CLIENT://127.0.0.1:1,INTERNAL://127.0.0.1:2
                controller.quorum.bootstrap.servers=127.0.0.1:2,127.0.0.1:12,127.0.0.1:22
                """);

        Shell.Run run = Shell.run(
                Map.of("FLOTILLA_OPTS", "-XX:+PrintFlagsFinal -version"),
                "nproc() { echo 2; }; export -f nproc; " + SCRIPTS + "/flotilla " + command + " " + properties);

        assertThat(run.output()).containsPattern("TieredStopAtLevel += " + level);
    }

    @ParameterizedTest
    @CsvSource({
        "server, FLOTILLA_OPTS, Parallel",
        "server, KAFKA_OPTS, Serial",
        "topics, FLOTILLA_OPTS, G1",
        "topics, JAVA_TOOL_OPTIONS, Parallel"
    })
    void theUsersCollectorReplacesTheLaunchers(String command, String variable, String collector) throws Exception {
        Shell.Run run = Shell.run(
                Map.of(variable, "-XX:+Use" + collector + "GC -XX:+PrintCommandLineFlags"),
                SCRIPTS + "/flotilla " + command + " --help");

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(run.output()).contains("-XX:+Use" + collector + "GC").doesNotContain("MaxGCPauseMillis");
    }

    @Test
    void startClusterVerifiesAFirstWriteAndDeletesItsTopic() throws Exception {
        Map<String, String> where =
                Map.of("FLOTILLA_CLUSTER", folder.resolve("cluster").toString());
        int port = FreePorts.takeConsecutive(4);
        try {
            Shell.Run start =
                    Shell.run(where, SCRIPTS + "/start-cluster.sh --nodes 1 --timeout 120 --base-port " + port);

            assertThat(start.code()).as(start.output()).isZero();
            assertThat(start.output())
                    .containsPattern("1 of 1 nodes are serving after [0-9.]+ s")
                    .containsPattern("first write acknowledged after [0-9.]+ s \\(acks=all, replicas: 1\\)");
            assertThat(Shell.run(where, SCRIPTS + "/flotilla topics --list --bootstrap-server 127.0.0.1:" + port)
                            .output())
                    .doesNotContain("first-write");
            assertThat(start.output()).contains("curl http://127.0.0.1:" + (port + 3) + "/v1/topics/");

            // An existing cluster without the HTTP API stays without it.
            Path properties = folder.resolve("cluster/node-1/server.properties");
            assertThat(properties).content().contains("http.api.enable=true");
            Files.writeString(properties, Files.readString(properties).replace("http.api.enable=true", ""));

            Shell.run(where, SCRIPTS + "/stop-cluster.sh");
            Shell.Run again = Shell.run(where, SCRIPTS + "/start-cluster.sh --timeout 120");
            assertThat(again.code()).as(again.output()).isZero();
            assertThat(again.output()).contains("nodes are serving after").doesNotContain("first write", "curl");
            assertThat(properties).content().doesNotContain("http.api");
        } finally {
            Shell.run(where, SCRIPTS + "/stop-cluster.sh --kill");
        }
    }

    /**
     * Returns a directory to use as the PATH: the system tools that the scripts need, and these commands of a fake Java
     * 17.
     */
    private Path machineWith(String... commands) throws IOException {
        Path bin = Files.createDirectories(folder.resolve("bin"));
        for (String tool : List.of("bash", "basename", "cat", "dirname", "head", "id", "readlink", "sed")) {
            executable(bin.resolve(tool), "exec " + Shell.tool(tool) + " \"$@\"");
        }
        Path home = Files.createDirectories(folder.resolve("jre").resolve("bin"));
        Files.writeString(home.resolveSibling("release"), "JAVA_VERSION=\"25.0.1\"\n");
        for (String command : commands) {
            Path file = executable(home.resolve(command), "echo 'openjdk version \"25.0.1\"' >&2");
            Files.createSymbolicLink(bin.resolve(command), file);
        }
        return bin;
    }

    private static Path executable(Path file, String command) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + command + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
        return file;
    }
}
