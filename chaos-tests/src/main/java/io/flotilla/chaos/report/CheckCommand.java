package io.flotilla.chaos.report;

import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.HistoryChecker;
import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.Op;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Checks a saved history file. */
@Command(
        name = "check",
        description = "Check a history for lost, duplicated or reordered records, and that it is not vacuous.",
        mixinStandardHelpOptions = true)
public final class CheckCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Parameters(paramLabel = "HISTORY", description = "a file of JSON lines, as a scenario keeps it")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path file;

    @Option(
            names = "--legal",
            split = ",",
            paramLabel = "ANOMALY",
            converter = KindConverter.class,
            description = "what the run's settings allow, for example lost-write,unseen with acks=1")
    private Set<AnomalyKind> legal = EnumSet.noneOf(AnomalyKind.class);

    @Option(names = "--report", paramLabel = "FILE", description = "also write an HTML report to this file")
    private @Nullable Path report;

    @Override
    public Integer call() throws IOException {
        if (report != null && Files.exists(report) && Files.isSameFile(report, file)) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "--report " + report + " would overwrite the history; name another file");
        }
        List<Op> ops = HistoryFile.read(file);
        Verdict verdict = HistoryChecker.check(ops, legal);
        verdict.print(spec.commandLine().getOut());
        if (report != null) {
            HtmlReport.write(report, file.toString(), ops, verdict);
        }
        return verdict.holds() ? 0 : 1;
    }

    /** Parses an anomaly's name as reports print it. */
    static final class KindConverter implements ITypeConverter<AnomalyKind> {
        @Override
        public AnomalyKind convert(String text) {
            try {
                return AnomalyKind.valueOf(text.toUpperCase(Locale.ROOT).replace('-', '_'));
            } catch (IllegalArgumentException e) {
                String known = EnumSet.allOf(AnomalyKind.class)
                        .toString()
                        .toLowerCase(Locale.ROOT)
                        .replace('_', '-');
                throw new TypeConversionException("'" + text + "' is not one of " + known);
            }
        }
    }
}
