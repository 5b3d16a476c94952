package io.flotilla.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints the table of a results file. */
@Command(name = "report", description = "Print a results file as a Markdown table.", mixinStandardHelpOptions = true)
public final class ReportCommand implements Callable<Integer> {
    @Parameters(paramLabel = "FILE", description = "written by --output")
    private Path file = Path.of("");

    @Option(names = "--update", paramLabel = "PAGE", description = "rewrite the figures of a Markdown page; repeatable")
    private List<Path> pages = new ArrayList<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        // A page attributes its figures to one commit and host.
        List<Measurement> measurements = Measurement.read(file, !pages.isEmpty());
        ResultTable.format(measurements).forEach(spec.commandLine().getOut()::println);
        boolean queues = ResultTable.areQueues(measurements);
        Set<String> missing = new LinkedHashSet<>();
        for (Path page : pages) {
            String updated = Pages.update(Files.readString(page), measurements);
            Files.writeString(page, updated);
            missing.addAll(Pages.unmeasured(updated, queues));
        }
        if (!missing.isEmpty()) {
            throw new IOException("the results lack " + missing + "; run: bench.sh "
                    + (queues ? "queues" : "table " + String.join(" ", missing)));
        }
        return 0;
    }
}
