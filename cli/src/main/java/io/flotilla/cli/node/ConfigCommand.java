package io.flotilla.cli.node;

import io.flotilla.cli.common.Table;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.ConfigMigration;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.config.ServerKey;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.security.CertificateDates;
import io.flotilla.server.security.KeytabAcceptor;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Checks and documents server.properties without starting anything. */
@Command(name = "config", description = "Check or migrate a server.properties file, or list its keys.")
public final class ConfigCommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    InheritedHelp help = new InheritedHelp();

    @Command(
            name = "check",
            description = "Validate a server.properties file and its certificates, and report all errors.")
    int check(@Parameters(paramLabel = "FILE", description = "the server.properties file") Path file) {
        try {
            NodeConfig config = NodeConfig.load(file, System.getenv());
            Set<String> errors = new LinkedHashSet<>();
            Set<String> warnings = new LinkedHashSet<>(config.remarks());
            config.security().tlsHosts().keySet().forEach(stores -> checkCertificates(stores, errors, warnings));
            if (!errors.isEmpty()) {
                errors.forEach(error -> spec.commandLine().getErr().println(file + ": " + error));
                warnings.forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
                return 1;
            }
            spec.commandLine()
                    .getOut()
                    .println(file + " is valid: node " + config.nodeId() + " of cluster " + config.clusterId());
            warnings.forEach(warning -> spec.commandLine().getOut().println("warning: " + warning));
            config.security().kerberos().forEach(this::checkKerberos);
            spec.commandLine().getOut().flush();
            return 0;
        } catch (ConfigException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return 1;
        }
    }

    /** Only warns of a store that it cannot read, which may exist only on the node's host or for its user. */
    private static void checkCertificates(SecurityConfig.Stores stores, Set<String> errors, Set<String> warnings) {
        try {
            for (var problem : CertificateDates.check(stores, Instant.ofEpochMilli(new SystemClock().wallMs()))) {
                if (problem.kind() == CertificateDates.Kind.INVALID) {
                    errors.add(problem.message() + "; replace it, or correct this host's clock");
                } else {
                    warnings.add(problem.message());
                }
            }
        } catch (IOException e) {
            if (e.getCause() instanceof FileNotFoundException) {
                warnings.add("the certificates were not checked: " + e.getMessage());
            } else {
                errors.add(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Only warns, because the JAAS file and the keytab may exist only on the node's host. */
    private void checkKerberos(SecurityConfig.Kerberos kerberos) {
        try {
            KeytabAcceptor.open(kerberos);
        } catch (IllegalArgumentException e) {
            spec.commandLine().getOut().println("warning: the node would not start here: " + e.getMessage());
        }
    }

    @Command(name = "migrate", description = "Print a Kafka broker's file as Flotilla's, with each change explained.")
    int migrate(
            @Parameters(paramLabel = "FILE", description = "Kafka's server.properties, for ZooKeeper or KRaft")
                    Path file,
            @Option(
                            names = "--voters",
                            paramLabel = "ID@HOST:PORT,...",
                            defaultValue = "",
                            description =
                                    "the brokers that replace ZooKeeper, each with a free port; default: this one")
                    String voters)
            throws InputFileException {
        try {
            String migrated = ConfigMigration.migrate(file, voters);
            migrated.lines()
                    .filter(line -> line.startsWith("# " + ConfigMigration.WARNING))
                    .forEach(line -> spec.commandLine().getErr().println(line.substring(2)));
            spec.commandLine().getOut().print(migrated);
            spec.commandLine().getOut().flush();
            return 0;
        } catch (ConfigException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return 1;
        }
    }

    @Command(name = "keys", description = "List every key with its default and description.")
    int keys() {
        Table table = new Table("KEY", "DEFAULT", "MEANING");
        for (ServerKey key : ServerKey.values()) {
            table.row(
                    key.key(),
                    key.defaultValue().map(v -> v.isEmpty() ? "-" : v).orElse("(must be set)"),
                    key.documentation());
        }
        table.print(spec.commandLine().getOut());
        return 0;
    }
}
