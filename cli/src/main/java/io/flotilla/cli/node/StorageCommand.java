package io.flotilla.cli.node;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.StorageBootstrap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The random-uuid and format commands of {@code kafka-storage.sh}. Both are optional: a node formats itself. */
@Command(name = "storage", description = "Generate a cluster id, or record one for a file that has no cluster.id.")
public final class StorageCommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    InheritedHelp help = new InheritedHelp();

    @Command(name = "random-uuid", description = "Print a new cluster id.")
    void randomUuid() {
        spec.commandLine().getOut().println(StorageBootstrap.clusterId(UUID.randomUUID()));
    }

    @Command(name = "format", description = "Record the cluster id and the initial quorum in a node's directories.")
    void format(
            @Option(
                            names = {"-c", "--config"},
                            required = true,
                            paramLabel = "FILE",
                            description = "the server.properties file")
                    Path file,
            @Option(
                            names = {"-t", "--cluster-id"},
                            required = true,
                            paramLabel = "ID",
                            description = "the same on every node")
                    String clusterId,
            @Mixin FormatOptions options)
            throws IOException, CommandFailure {
        StorageBootstrap.Format format = options.format();
        List<Path> formatted;
        try {
            formatted = StorageBootstrap.format(file, System.getenv(), clusterId, format);
        } catch (ConfigException e) {
            throw new CommandFailure(String.valueOf(e.getMessage()));
        }
        if (formatted.isEmpty() && !options.ignoreFormatted) {
            throw new CommandFailure("the node is already formatted; pass --ignore-formatted to accept that");
        }
        spec.commandLine()
                .getOut()
                .println((formatted.isEmpty() ? "already formatted" : "formatted " + formatted) + " for cluster "
                        + clusterId);
        if (!format.users().isEmpty()) {
            spec.commandLine()
                    .getOut()
                    .println(
                            formatted.isEmpty()
                                    ? "--add-scram had no effect; create users with 'flotilla users'"
                                    : "--add-scram applies only to a new cluster; pass it to every initial controller");
        }
    }
}
