package io.flotilla.chaos;

import io.flotilla.chaos.report.CheckCommand;
import io.flotilla.chaos.scenario.ListCommand;
import io.flotilla.chaos.scenario.RunCommand;
import io.flotilla.chaos.workload.WorkloadCommand;
import io.flotilla.cli.CommandErrors;
import io.flotilla.cli.carry.CarryFileCommand;
import io.flotilla.example.CopyToDatabaseCommand;
import io.flotilla.sim.cli.heap.ManifestHeapCommand;
import io.flotilla.sim.cli.mutant.MutantsCommand;
import io.flotilla.sim.cli.seeds.SimulateCommand;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The entry point of {@code flotilla chaos}. */
@Command(
        name = "chaos",
        description = "Run fault scenarios against a real cluster and check the results.",
        subcommands = {
            ListCommand.class,
            RunCommand.class,
            CheckCommand.class,
            SimulateCommand.class,
            MutantsCommand.class,
            ManifestHeapCommand.class,
            WorkloadCommand.class,
            CarryFileCommand.class,
            CopyToDatabaseCommand.class,
            CommandLine.HelpCommand.class
        },
        mixinStandardHelpOptions = true)
public final class Main {
    private Main() {}

    /** Exits with 0 if the check passed, 1 if it failed, and 2 on a usage error. */
    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        CommandLine commandLine = CommandErrors.newCommandLine(new Main());
        commandLine.setOut(new PrintWriter(System.out, true, StandardCharsets.UTF_8));
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        return commandLine;
    }
}
