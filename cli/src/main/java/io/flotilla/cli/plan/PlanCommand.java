package io.flotilla.cli.plan;

import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.PropertiesFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Plans a step of the cluster scripts. Only the scripts of the same version call it, as {@code flotilla script-plan
 * STEP NAME=VALUE...}, so its arguments and output may change. It bypasses picocli, which would take most of its time.
 */
public final class PlanCommand {
    public static final String NAME = "script-plan";

    private PlanCommand() {}

    /**
     * Runs the step that the first argument names, and returns the exit code. A plan goes to the file {@code plan} in
     * the folder {@code work}, because the JVM prints its own warnings on standard output.
     */
    public static int run(List<String> args, PrintStream out, PrintStream err) {
        String step = args.isEmpty() ? "" : args.get(0);
        Arguments arguments = new Arguments(args);
        try {
            if (step.equals("property")) {
                PropertiesFile file = PropertiesFile.read(Path.of(arguments.text("file")));
                out.println(
                        file.values().getOrDefault(arguments.text("key"), "").strip());
            } else {
                Files.writeString(Path.of(arguments.text("work"), "plan"), plan(step, arguments));
            }
            return 0;
        } catch (IOException | IllegalArgumentException e) {
            err.println("flotilla " + NAME + ": " + ErrorMessages.describe(e));
            return 1;
        }
    }

    private static String plan(String step, Arguments arguments) throws IOException {
        FoundCluster found = new FoundCluster(Hosts.of(arguments), Path.of(arguments.text("work")));
        ShellOutput out = new ShellOutput();
        try {
            switch (step) {
                case "found" -> found.print(out);
                case "start" -> new StartPlanner(found, arguments, out).plan();
                case "check-restore" -> RestorePlanner.requireEmptyNodes(found);
                case "nodes" -> {
                    ClusterPlan plan = new ClusterPlan(found);
                    plan.addFoundNodes();
                    plan.print(out);
                }
                case "replace" -> new ReplacePlanner(found, arguments, out).plan();
                case "renew" -> RenewPlanner.check(found, out);
                default -> throw new IllegalArgumentException("unknown step '" + step + "'; this is for the scripts");
            }
        } catch (Refusal e) {
            out.die(String.valueOf(e.getMessage()));
        }
        return out.toString();
    }
}
