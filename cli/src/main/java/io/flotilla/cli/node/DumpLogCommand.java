package io.flotilla.cli.node;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.broker.remote.tiering.RemoteObjectDump;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.dump.DumpEntry;
import io.flotilla.broker.storage.dump.LogDump;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.disk.DiskException;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Dumps or verifies the files of a log directory. Needs no broker. */
@Command(
        name = "dump-log",
        description = {
            "Dump or verify the files of a log directory. Read-only; the broker may be running.",
            "Supported files: " + LogDump.KNOWN_FILES + ".",
            "Also reads local copies of tiered objects: *" + RemoteObjectDump.SUFFIX + ".",
            "Exits with 1 if corruption is found."
        },
        mixinStandardHelpOptions = true)
public final class DumpLogCommand implements Callable<Integer> {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Both print one line per entry, so that a large segment can be streamed. */
    enum Format {
        TEXT,
        JSON
    }

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Parameters(paramLabel = "PATH", arity = "0..*", description = "file, partition directory or log directory")
    private List<Path> paths = List.of();

    @Option(names = "--files", split = ",", paramLabel = "PATH", description = "comma-separated list of paths")
    private List<Path> files = List.of();

    @Option(
            names = {"--deep", "--deep-iteration", "--print-data-log"},
            description = "also print the records of each batch")
    private boolean deep;

    @Option(
            names = "--verify",
            description = "report only corruption and inconsistencies in each partition directory: checks every "
                    + "batch, and checks indexes, leader epochs and producer snapshots against the batches")
    private boolean verify;

    @Option(names = "--output", defaultValue = "text", description = "text or json (one object per line)")
    private Format format = Format.TEXT;

    private boolean damaged;

    @Override
    public Integer call() throws CommandFailure {
        List<Path> all = Stream.concat(paths.stream(), files.stream()).toList();
        if (all.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "specify at least one file or directory");
        }
        try {
            for (Path path : all) {
                dump(path.toAbsolutePath().normalize());
            }
        } catch (DiskException | InvalidLogDirectoryException | UncheckedIOException e) {
            throw new CommandFailure(String.valueOf(e.getMessage()));
        } finally {
            out().flush();
        }
        return damaged ? 1 : 0;
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    private void dump(Path path) throws CommandFailure {
        if (!StrictFiles.mayExist(path)) {
            throw new CommandFailure(path + " does not exist");
        }
        if (Files.isDirectory(path)) {
            dumpDirectory(path);
        } else if (isObject(path)) {
            show(path);
        } else if (!LogDump.supports(name(path))) {
            throw new CommandFailure(path + " is not a supported file type; expected " + LogDump.KNOWN_FILES);
        } else if (verify) {
            throw new CommandFailure(
                    "--verify compares the files of a partition with each other: specify the directory "
                            + path.getParent() + " instead of " + name(path));
        } else {
            show(path);
        }
    }

    /** An entry that cannot be examined is selected by its name, so that reading it fails. */
    private void dumpDirectory(Path folder) throws CommandFailure {
        if (LogVerification.isLog(name(folder))) {
            if (verify) {
                verify(folder);
            } else {
                filesOf(folder).forEach(this::show);
            }
            return;
        }
        List<Path> logs = children(folder).stream()
                .filter(child -> LogVerification.isLog(name(child)) && !Files.isRegularFile(child))
                .toList();
        if (logs.isEmpty() && filesOf(folder).isEmpty()) {
            throw new CommandFailure(folder + " is neither a partition directory nor a log directory");
        }
        filesOf(folder).stream().filter(file -> !verify || isObject(file)).forEach(this::show);
        for (Path log : logs) {
            dumpDirectory(log);
        }
    }

    private static List<Path> filesOf(Path folder) {
        return children(folder).stream()
                .filter(child -> (LogDump.supports(name(child)) || isObject(child)) && !Files.isDirectory(child))
                .toList();
    }

    private static List<Path> children(Path folder) {
        try (Stream<Path> children = Files.list(folder)) {
            return children.sorted().collect(Collectors.toCollection(ArrayList::new));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + ErrorMessages.describe(e), e);
        }
    }

    private static boolean isObject(Path file) {
        return name(file).endsWith(RemoteObjectDump.SUFFIX);
    }

    private static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    private void show(Path file) {
        Path folder = file.getParent();
        if (folder == null) {
            return;
        }
        if (format == Format.TEXT) {
            out().println("# " + file);
        }
        Consumer<DumpEntry> entries = verify ? entry -> {} : entry -> print(file, entry);
        String defect = isObject(file)
                ? RemoteObjectDump.dump(FileDisk.readOnly(folder), name(file), deep, entries)
                : new LogDump(FileDisk.readOnly(folder), deep, entries).dump(name(file));
        if (defect != null) {
            damaged = true;
            print(file, new DumpEntry("DAMAGED", Map.of("defect", defect)));
        }
    }

    private void verify(Path folder) {
        LogVerification.Result result = LogVerification.of(FileDisk.readOnly(folder), "");
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("startOffset", result.startOffset());
        fields.put("endOffset", result.endOffset());
        fields.put("segments", result.segments());
        fields.put("batches", result.batches());
        fields.put("bytes", result.bytes());
        fields.put("findings", result.findings().size());
        if (format == Format.TEXT) {
            out().println("# " + folder);
        }
        print(folder, new DumpEntry(result.findings().isEmpty() ? "sound" : "DAMAGED", fields));
        result.findings().forEach(finding -> print(folder, new DumpEntry("finding", Map.of("defect", finding))));
        damaged |= !result.findings().isEmpty();
    }

    private void print(Path of, DumpEntry entry) {
        if (format == Format.TEXT) {
            out().println(entry.kind() + " "
                    + entry.fields().entrySet().stream()
                            .map(field -> field.getKey() + ": " + field.getValue())
                            .collect(Collectors.joining(" ")));
            return;
        }
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("path", of.toString());
        json.put("kind", entry.kind());
        json.putAll(entry.fields());
        try {
            out().println(JSON.writeValueAsString(json));
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }
}
