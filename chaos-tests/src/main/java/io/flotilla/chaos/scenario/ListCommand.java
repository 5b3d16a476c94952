package io.flotilla.chaos.scenario;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Prints the name and description of each scenario. */
@Command(name = "list", description = "List the scenarios.", mixinStandardHelpOptions = true)
public final class ListCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        for (Scenario scenario : Scenario.values()) {
            out.printf("%-22s %s%n", scenario, scenario.description());
        }
        out.flush();
        return 0;
    }
}
