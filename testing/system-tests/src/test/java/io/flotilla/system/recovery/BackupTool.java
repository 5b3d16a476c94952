package io.flotilla.system.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.cli.Main;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Runs {@code flotilla backup} in this JVM on the nodes of a cluster. */
final class BackupTool {
    private final InProcessCluster cluster;

    /** The nodes whose properties differ from the layout's. */
    private final Map<Integer, Map<String, String>> configured = new TreeMap<>();

    BackupTool(InProcessCluster cluster) {
        this.cluster = cluster;
    }

    Command create(int id, Path backup) throws IOException {
        return run("create", "--config", file(id), "--to", backup.toString());
    }

    Command restore(int id, Path backup, String... options) throws IOException {
        Stream<String> common = Stream.of("restore", "--config", file(id), "--from", backup.toString());
        return run(Stream.concat(common, Stream.of(options)).toArray(String[]::new));
    }

    Command onCheckpoint(String command, int id, String checkpoint, String... options) {
        try {
            return run(Stream.concat(
                            Stream.of(command, "--config", file(id), "--checkpoint", checkpoint), Stream.of(options))
                    .toArray(String[]::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Command run(String... args) {
        StringWriter output = new StringWriter();
        int code = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(Stream.concat(Stream.of("backup"), Stream.of(args)).toArray(String[]::new));
        return new Command(code, output.toString());
    }

    static String succeeds(Command command) {
        assertThat(command.code()).as(command.output()).isZero();
        return command.output();
    }

    static String fails(Command command) {
        assertThat(command.code()).as(command.output()).isEqualTo(1);
        return command.output();
    }

    void loseDisk(int id) throws IOException {
        MoreFiles.deleteRecursively(cluster.data(id), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    /** @param joins whether a controller has a RAFT listener in place of controller.quorum.voters */
    void configure(int id, boolean joins, Map<String, String> overrides) {
        Map<String, String> properties = cluster.layout().properties(id, cluster.home(id), joins);
        properties.putAll(overrides);
        configured.put(id, properties);
        cluster.put(id, InProcessCluster.newNode(properties));
    }

    /** Gives the node what its file has after the last command. */
    void reload(int id) throws IOException {
        var file = new Properties();
        try (var in = Files.newBufferedReader(cluster.home(id).resolve("server.properties"))) {
            file.load(in);
        }
        configure(id, false, Maps.fromProperties(file));
    }

    private Map<String, String> properties(int id) {
        return configured.getOrDefault(id, cluster.layout().properties(id, cluster.home(id), false));
    }

    String file(int id) throws IOException {
        Path file = Files.createDirectories(cluster.home(id)).resolve("server.properties");
        return Files.write(
                        file,
                        properties(id).entrySet().stream().map(Object::toString).toList())
                .toString();
    }
}
