package io.flotilla.cli;

import io.flotilla.cli.carry.CarryFileCommand;
import io.flotilla.cli.cluster.ClusterCommand;
import io.flotilla.cli.cluster.ConfigsCommand;
import io.flotilla.cli.cluster.FeaturesCommand;
import io.flotilla.cli.cluster.LogDirsCommand;
import io.flotilla.cli.cluster.MetadataQuorumCommand;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.console.ConsoleConsumerCommand;
import io.flotilla.cli.console.ConsoleProducerCommand;
import io.flotilla.cli.group.ConsumerGroupsCommand;
import io.flotilla.cli.group.QueuesCommand;
import io.flotilla.cli.group.ShareGroupsCommand;
import io.flotilla.cli.kv.KvCommand;
import io.flotilla.cli.mirror.MirrorCommand;
import io.flotilla.cli.mirror.TranslateOffsetsCommand;
import io.flotilla.cli.node.BackupCommand;
import io.flotilla.cli.node.ConfigCommand;
import io.flotilla.cli.node.DumpLogCommand;
import io.flotilla.cli.node.KafkaContainerNode;
import io.flotilla.cli.node.ServerCommand;
import io.flotilla.cli.node.StorageCommand;
import io.flotilla.cli.plan.PlanCommand;
import io.flotilla.cli.reassign.BrokersCommand;
import io.flotilla.cli.reassign.ReassignPartitionsCommand;
import io.flotilla.cli.schema.SchemasCommand;
import io.flotilla.cli.security.AclsCommand;
import io.flotilla.cli.security.UsersCommand;
import io.flotilla.cli.topic.DeleteRecordsCommand;
import io.flotilla.cli.topic.ExplainCommand;
import io.flotilla.cli.topic.GetOffsetsCommand;
import io.flotilla.cli.topic.LeaderElectionCommand;
import io.flotilla.cli.topic.TopicsCommand;
import io.flotilla.cli.topic.TrashCommand;
import io.flotilla.cli.transaction.TransactionsCommand;
import io.flotilla.cli.workload.ConsumerPerfTestCommand;
import io.flotilla.cli.workload.ProducerPerfTestCommand;
import io.flotilla.cli.workload.VerifiableConsumerCommand;
import io.flotilla.cli.workload.VerifiableProducerCommand;
import io.flotilla.server.BuildInfo;
import io.flotilla.server.ServerProcess;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;

/** The entry point of the flotilla command. */
@Command(
        name = "flotilla",
        description = "A self-coordinating distributed log. Subcommands are Kafka's tools with Kafka's flags.",
        mixinStandardHelpOptions = true,
        versionProvider = Main.Version.class)
public final class Main {
    private Main() {}

    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"flotilla " + BuildInfo.describe()};
        }
    }

    /** Runs one command and exits with 0 on success, 1 on failure or 2 on a usage error. */
    public static void main(String[] args) {
        System.exit(run(args));
    }

    /** Runs one command; returns its exit code. */
    static int run(String... args) {
        if (isPlainServer(args)) {
            return ServerProcess.run(Path.of(args[1]), Map.of(), System.getenv());
        }
        if (List.of(args).equals(KafkaContainerNode.ARGUMENTS)) {
            return KafkaContainerNode.run(System.out);
        }
        if (args.length > 0 && args[0].equals(PlanCommand.NAME)) {
            return PlanCommand.run(List.of(args).subList(1, args.length), System.out, System.err);
        }
        ServerProcess.bridgeLogs();
        CommandLine commandLine = commandLine(args);
        int code = commandLine.execute(args);
        try {
            OutputOptions.failIfOutputLost(commandLine.getOut());
        } catch (CommandFailure e) {
            if (code == 0) {
                commandLine.getErr().println("flotilla: " + e.getMessage());
                return 1;
            }
        }
        return code;
    }

    /**
     * Recognizes a plain server start, which bypasses picocli: parsing the annotations would add a fifth to its CPU
     * time.
     */
    private static boolean isPlainServer(String... args) {
        return args.length == 2 && args[0].equals("server") && !args[1].matches("-.*|stop|status");
    }

    /**
     * Returns a command line that can run these arguments. If they name a tool, it has only that subcommand, because
     * picocli needs most of a second to build all of them. For the root's help or version, the subcommands have only
     * their names and descriptions. Otherwise it has all.
     */
    public static CommandLine commandLine(String... args) {
        List<Class<?>> all = subcommands();
        List<Class<?>> named = all.stream()
                .filter(type -> type != HelpCommand.class && type != GenerateCompletion.class)
                .filter(type -> args.length > 0 && nameOf(type).equals(args[0]))
                .toList();
        CommandSpec root = CommandSpec.forAnnotatedObject(new Main());
        boolean listOnly =
                args.length == 1 && List.of("-h", "--help", "-V", "--version").contains(args[0]);
        for (Class<?> type : named.isEmpty() ? all : named) {
            root.addSubcommand(nameOf(type), new CommandLine(listOnly ? summaryOf(type) : type));
        }
        CommandLine commandLine = CommandErrors.newCommandLine(root);
        KafkaArguments.addTo(commandLine);
        commandLine.setOut(new PrintWriter(System.out, false, StandardCharsets.UTF_8));
        commandLine.setErr(new PrintWriter(System.err, true, StandardCharsets.UTF_8));
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.setUsageHelpAutoWidth(true);
        return commandLine;
    }

    /** Not a constant, so that a plain server start loads none of these classes. */
    private static List<Class<?>> subcommands() {
        return List.of(
                TopicsCommand.class,
                ConsoleProducerCommand.class,
                ConsoleConsumerCommand.class,
                ConsumerGroupsCommand.class,
                QueuesCommand.class,
                ShareGroupsCommand.class,
                TransactionsCommand.class,
                KvCommand.class,
                SchemasCommand.class,
                MirrorCommand.class,
                TranslateOffsetsCommand.class,
                GetOffsetsCommand.class,
                ProducerPerfTestCommand.class,
                ConsumerPerfTestCommand.class,
                VerifiableProducerCommand.class,
                VerifiableConsumerCommand.class,
                CarryFileCommand.class,
                MetadataQuorumCommand.class,
                ConfigsCommand.class,
                AclsCommand.class,
                UsersCommand.class,
                LeaderElectionCommand.class,
                ReassignPartitionsCommand.class,
                DeleteRecordsCommand.class,
                TrashCommand.class,
                BrokersCommand.class,
                ExplainCommand.class,
                FeaturesCommand.class,
                LogDirsCommand.class,
                DumpLogCommand.class,
                ClusterCommand.class,
                ConfigCommand.class,
                StorageCommand.class,
                BackupCommand.class,
                ServerCommand.class,
                RehearseCommand.class,
                HelpCommand.class,
                GenerateCompletion.class);
    }

    private static CommandSpec summaryOf(Class<?> subcommand) {
        Command command = subcommand.getAnnotation(Command.class);
        CommandSpec summary = CommandSpec.create().aliases(command.aliases());
        summary.usageMessage()
                .header(command.header())
                .description(command.description())
                .hidden(command.hidden());
        return summary;
    }

    private static String nameOf(Class<?> subcommand) {
        return subcommand.getAnnotation(Command.class).name();
    }
}
