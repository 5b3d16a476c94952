package io.flotilla.cli.kv;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Interrupt;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.client.Kv;
import io.flotilla.client.KvEntry;
import io.flotilla.client.KvTxn;
import io.flotilla.client.KvUpdate;
import io.flotilla.client.KvWatch;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Reads and writes the key-value store. */
@Command(
        name = "kv",
        description = {
            "Read, write, watch or lock keys of the key-value store.",
            "",
            "  get KEY                print a value; exits with 1 if there is none",
            "  stat KEY               print a key's revisions, lease and size",
            "  ls [PREFIX]            list keys",
            "  put KEY VALUE          write a value, or with --file, a file",
            "  delete KEY             delete a key",
            "  add KEY DELTA          add to a counter, and print it",
            "  watch KEY              print the current value, then each change",
            "  lock NAME -- COMMAND   run a command while holding a lock",
            "  status                 print the store's size and leader",
            ""
        },
        mixinStandardHelpOptions = true)
public final class KvCommand implements Callable<Integer> {
    private static final int FILE_BYTES_MAX = 256 << 10;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private LockedCommand locked = new LockedCommand();

    @Parameters(index = "0", paramLabel = "ACTION", description = "one of the actions above")
    private String action = "";

    @Parameters(
            index = "1..*",
            paramLabel = "ARGUMENT",
            description = "those of the action; write -- before any that starts with a hyphen")
    private List<String> arguments = new ArrayList<>();

    @Option(names = "--prefix", description = "with watch and delete: all keys that start with KEY")
    private boolean prefix;

    @Option(
            names = "--if-revision",
            paramLabel = "N",
            description =
                    "with put and delete: fail unless the key has this mod revision; 0 means that it does not exist")
    private @Nullable Long ifRevision;

    @Option(names = "--sequential", description = "with put: append the revision to KEY")
    private boolean sequential;

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "with put: read the value from a file, or from standard input if it is -")
    private @Nullable Path file;

    @Option(
            names = "--after-revision",
            paramLabel = "N",
            description = "with watch: print only the changes after this revision")
    private @Nullable Long afterRevision;

    @Override
    public Integer call() throws Exception {
        checkUsage();
        var printer = new KvPrinter(spec.commandLine().getOut(), output);
        String key = arguments.isEmpty() ? "" : arguments.get(0);
        try (var interrupt = new Interrupt(LockedCommand.STOP_TIMEOUT);
                Kv kv = new Kv(cluster.config(Map.of()))) {
            if (action.equals("lock")) {
                return locked.run(kv, key, arguments.subList(1, arguments.size()), interrupt);
            }
            interrupt.onInterrupt(interrupt::close);
            switch (action) {
                case "get" -> printer.value(find(kv, key));
                case "stat" -> printer.entries(List.of(find(kv, key)));
                case "ls", "list" -> printer.entries(kv.list(key));
                case "put" -> put(kv, key, printer);
                case "delete" ->
                    printer.result(
                            "deleted", prefix ? deleteAll(kv, key) : deleted(commit(kv, key, new KvTxn().delete(key))));
                case "add" -> printer.result("value", kv.add(key, delta()));
                case "watch" -> watch(kv, key, printer);
                default -> printer.status(kv.status());
            }
        }
        return 0;
    }

    private void checkUsage() {
        int count = arguments.size();
        switch (action) {
            case "get", "stat", "delete", "watch" -> require(count == 1, action + " takes one KEY");
            case "ls", "list" -> require(count <= 1, action + " takes at most one PREFIX");
            case "put" -> require(count == (file == null ? 2 : 1), "put takes a KEY, and either a VALUE or --file");
            case "add" ->
                require(count == 2 && Longs.tryParse(arguments.get(1)) != null, "add takes a KEY and a 64-bit integer");
            case "lock" -> require(count >= 2, "lock takes a NAME, then -- and a command");
            case "status" -> require(count == 0, "status takes no argument");
            default ->
                require(
                        false,
                        "'" + action + "' is not one of get, stat, ls, put, delete, add, watch, lock and status");
        }
        Map<String, String> actions = Map.of(
                "--prefix",
                "watch or delete",
                "--if-revision",
                "put or delete",
                "--sequential",
                "put",
                "--file",
                "put",
                "--after-revision",
                "watch",
                "--ttl-ms",
                "lock",
                "--timeout-ms",
                "lock",
                "--value",
                "lock");
        for (OptionSpec given : spec.commandLine().getParseResult().matchedOptions()) {
            String allowed = actions.getOrDefault(given.longestName(), action);
            require(List.of(allowed.split(" or ", -1)).contains(action), given.longestName() + " requires " + allowed);
        }
        require(
                ifRevision == null || !(prefix || sequential),
                "--if-revision does not accept --prefix or --sequential");
        require(
                !(prefix && action.equals("delete") && arguments.get(0).isEmpty()),
                "an empty prefix would delete every key; name one");
    }

    private long delta() {
        return Long.parseLong(arguments.get(1));
    }

    private static KvEntry find(Kv kv, String key) throws CommandFailure {
        return kv.get(key).orElseThrow(() -> new CommandFailure("key '" + key + "' does not exist"));
    }

    private void put(Kv kv, String key, KvPrinter printer) throws IOException, CommandFailure {
        byte[] value = file == null ? arguments.get(1).getBytes(StandardCharsets.UTF_8) : read(file);
        KvTxn.Result result =
                commit(kv, key, sequential ? new KvTxn().putSequential(key, value, 0) : new KvTxn().put(key, value));
        if (sequential) {
            printer.result("key", result.operations().get(0).sequentialKey());
        } else {
            printer.result("revision", result.revision());
        }
    }

    private static byte[] read(Path file) throws IOException, CommandFailure {
        try (InputStream in = file.toString().equals("-") ? System.in : Files.newInputStream(file)) {
            byte[] value = in.readNBytes(FILE_BYTES_MAX + 1);
            if (value.length > FILE_BYTES_MAX) {
                throw new CommandFailure(file + " is larger than a value may be, " + FILE_BYTES_MAX
                        + " bytes; store it in a topic instead");
            }
            return value;
        }
    }

    private KvTxn.Result commit(Kv kv, String key, KvTxn txn) throws CommandFailure {
        KvTxn.Result result = kv.commit(ifRevision == null ? txn : txn.ifRevision(key, ifRevision));
        if (!result.succeeded()) {
            throw new CommandFailure(
                    "key '" + key + "' does not have mod revision " + ifRevision + "; nothing changed");
        }
        return result;
    }

    /** In transactions of 128 keys. */
    private static long deleteAll(Kv kv, String prefix) {
        long deleted = 0;
        for (List<KvEntry> entries : Lists.partition(kv.list(prefix), 128)) {
            var txn = new KvTxn();
            entries.forEach(entry -> txn.delete(entry.key()));
            deleted += deleted(kv.commit(txn));
        }
        return deleted;
    }

    private static long deleted(KvTxn.Result result) {
        return result.operations().stream().filter(KvTxn.Applied::existed).count();
    }

    private void watch(Kv kv, String key, KvPrinter printer) throws IOException, CommandFailure {

        try (KvWatch watch =
                kv.watch(key, prefix, afterRevision == null ? OptionalLong.empty() : OptionalLong.of(afterRevision))) {
            while (true) {
                for (KvUpdate update :
                        watch.poll(Duration.ofMinutes(1)).stream().toList()) {
                    printer.update(update);
                }
                OutputOptions.failIfOutputLost(spec.commandLine().getOut());
            }
        }
    }

    private void require(boolean condition, String problem) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), problem);
        }
    }
}
