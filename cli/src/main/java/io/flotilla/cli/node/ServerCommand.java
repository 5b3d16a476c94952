package io.flotilla.cli.node;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.server.ServerProcess;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs a node, in the foreground or as a daemon, and stops or finds the nodes that run from a file. */
@Command(
        name = "server",
        description = "Run a node. On SIGTERM or SIGINT it transfers leadership and shuts down.",
        customSynopsis = {
            "flotilla server [-daemon] [FILE] [--override KEY=VALUE]...",
            "       flotilla server stop|status [FILE] [--override KEY=VALUE]...",
            "       flotilla server stop|status --all [--node-id ID | --process-role ROLES]"
        },
        mixinStandardHelpOptions = true)
public final class ServerCommand implements Callable<Integer> {
    /** The exit code of status if no node is running, as in LSB init scripts. */
    private static final int NOT_RUNNING = 3;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    /** stop and status are parameters rather than subcommands, because a config file may have such a name. */
    @Parameters(
            paramLabel = "FILE",
            arity = "0..2",
            hideParamSyntax = true,
            description = "the server.properties file; environment variables such as FLOTILLA_LOG_DIRS override it."
                    + " The default is one node on 127.0.0.1:9092, kept in ~/.local/state/flotilla/local."
                    + " stop and status apply to this user's nodes that run from it; status exits with 3 if none does")
    private List<String> arguments = List.of();

    @Option(
            names = {"-daemon", "--daemon"},
            description = "run in the background, and log to server-ID.log in $LOG_DIR (default: logs)")
    private boolean daemon;

    @Option(
            names = "--override",
            paramLabel = "KEY=VALUE",
            description = "override a key of the file; with stop and status, select the nodes started with it")
    private Map<String, String> overrides = new LinkedHashMap<>();

    @Option(names = "--all", description = "with stop and status: all of this user's nodes on this host")
    private boolean all;

    @Option(names = "--node-id", paramLabel = "ID", description = "with --all: only the nodes with this node.id")
    private @Nullable Integer nodeId;

    @Option(
            names = "--process-role",
            paramLabel = "ROLES",
            description = "with --all: only the nodes with exactly these process.roles; --node-id takes precedence")
    private @Nullable String roles;

    @Override
    public Integer call() throws IOException, InterruptedException, CommandFailure {
        boolean manages = !arguments.isEmpty()
                && arguments.get(0).matches("stop|status")
                && (arguments.size() > 1 || !Files.exists(Path.of(arguments.get(0))));
        List<String> files = arguments.subList(manages ? 1 : 0, arguments.size());
        if (files.size() > 1 || (manages && daemon)) {
            throw new ParameterException(spec.commandLine(), "expected [-daemon] [FILE], stop [FILE] or status [FILE]");
        }
        if (all ? !manages || !files.isEmpty() || !overrides.isEmpty() : nodeId != null || roles != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "expected stop --all or status --all, with no option but --node-id or --process-role");
        }
        if (all) {
            return manage(arguments.get(0), "no matching node is running", NodeProcesses.findAll(this::isSelected));
        }
        Path file = files.isEmpty() ? LocalNode.file() : Path.of(files.get(0));
        if (manages) {
            return manage(
                    arguments.get(0),
                    "no node runs from " + file,
                    files.isEmpty() && !Files.exists(file) ? List.of() : NodeProcesses.find(file, overrides));
        }
        if (files.isEmpty()) {
            LocalNode.create();
            print("running one local node from " + file);
            spec.commandLine().getOut().flush();
        }
        return daemon ? startDaemon(file) : ServerProcess.run(file, overrides, System.getenv());
    }

    private boolean isSelected(Map<String, String> config) {
        if (nodeId != null) {
            return nodeId.toString()
                    .equals(config.getOrDefault("node.id", config.getOrDefault("broker.id", ""))
                            .trim());
        }
        return roles == null
                || roleSet(roles).equals(roleSet(config.getOrDefault("process.roles", "broker,controller")));
    }

    private static Set<String> roleSet(String list) {
        return new TreeSet<>(List.of(list.trim().split("\\s*,\\s*")));
    }

    private int manage(String action, String noneFound, List<ProcessHandle> nodes)
            throws InterruptedException, CommandFailure {
        if (nodes.isEmpty()) {
            print(noneFound);
            return action.equals("stop") ? 1 : NOT_RUNNING;
        }
        if (action.equals("stop")) {
            NodeProcesses.stop(nodes);
        }
        nodes.forEach(
                node -> print("process " + node.pid() + (action.equals("stop") ? " has stopped" : " is running")));
        return 0;
    }

    private int startDaemon(Path file) throws IOException, InterruptedException, CommandFailure {
        try {
            print(NodeProcesses.start(file, overrides, NodeConfig.load(file, overrides, System.getenv())));
            return 0;
        } catch (ConfigException e) {
            throw new CommandFailure(String.valueOf(e.getMessage()));
        }
    }

    private void print(String line) {
        spec.commandLine().getOut().println(line);
    }
}
