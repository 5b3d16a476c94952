package io.flotilla.cli.transaction;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.TransactionDescription;
import io.flotilla.client.TransactionListings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lists, describes and aborts transactions, with the options and columns of kafka-transactions.sh. */
@Command(name = "transactions", description = "List, describe or abort transactions.", mixinStandardHelpOptions = true)
public final class TransactionsCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(
            paramLabel = "ACTION",
            description = "list, describe, or abort (also forceTerminateTransaction), which fences the producer")
    private String action = "";

    @Option(
            names = {"--transactional-id", "--transactionalId"},
            paramLabel = "ID",
            description = "with describe and abort: the id")
    private @Nullable String id;

    @Option(
            names = "--duration-filter",
            paramLabel = "MS",
            description = "with list: only transactions that have been running for longer")
    private long durationFilterMs = -1;

    @Option(
            names = "--transactional-id-pattern",
            paramLabel = "REGEX",
            description = "with list: only ids that match as a whole")
    private @Nullable Pattern pattern;

    @Override
    public Integer call() throws Exception {
        require(
                action.matches("list|describe|abort|forceTerminateTransaction"),
                "'" + action + "' is not one of list, describe, abort and forceTerminateTransaction");
        boolean lists = action.equals("list");
        require(lists == (id == null), action + (lists ? " does not accept" : " requires") + " --transactional-id");
        require(
                lists || (pattern == null && durationFilterMs < 0),
                "--duration-filter and --transactional-id-pattern require list");
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (id == null) {
                return list(admin.transactions().listTransactions(durationFilterMs));
            } else if (action.equals("describe")) {
                describe(admin.transactions().describeTransaction(id));
            } else {
                abort(id, admin.transactions().forceTerminateTransaction(id));
            }
        }
        return 0;
    }

    private int list(TransactionListings listings) throws IOException {
        List<TransactionDescription> shown = listings.transactions().stream()
                .filter(each -> pattern == null
                        || pattern.pattern().isEmpty()
                        || pattern.matcher(each.transactionalId()).matches())
                .toList();
        var table =
                new Table("TransactionalId", "Coordinator", "ProducerId", "TransactionState", "TransactionDurationMs");
        shown.forEach(each -> table.row(
                each.transactionalId(),
                each.coordinatorId(),
                each.producerId(),
                each.state(),
                orNone(each.durationMs())));
        output.print(spec.commandLine().getOut(), () -> table, () -> shown);
        listings.errors()
                .forEach(error ->
                        spec.commandLine().getErr().println("flotilla: some ids are missing: " + error.message()));
        return listings.errors().isEmpty() ? 0 : 1;
    }

    private void describe(TransactionDescription found) throws IOException {
        var table = new Table(
                "CoordinatorId",
                "TransactionalId",
                "ProducerId",
                "ProducerEpoch",
                "TransactionState",
                "TransactionTimeoutMs",
                "CurrentTransactionStartTimeMs",
                "TransactionDurationMs",
                "TopicPartitions",
                "Groups");
        table.row(
                found.coordinatorId(),
                found.transactionalId(),
                found.producerId(),
                found.producerEpoch(),
                found.state(),
                found.timeoutMs(),
                orNone(found.startTimeMs()),
                orNone(found.durationMs()),
                found.partitions().stream().map(String::valueOf).collect(Collectors.joining(",")),
                String.join(",", found.groups()));
        output.print(spec.commandLine().getOut(), () -> table, () -> found);
    }

    private void abort(String transactionalId, boolean fenced) throws IOException {
        String result =
                fenced ? "is fenced, and its open transaction is aborted" : "has no open transaction; nothing changed";
        output.printLines(
                spec.commandLine().getOut(),
                () -> List.of("transactional id '" + transactionalId + "' " + result),
                () -> Map.of("transactionalId", transactionalId, "fenced", fenced));
    }

    private static Object orNone(long milliseconds) {
        return milliseconds < 0 ? "None" : milliseconds;
    }

    private void require(boolean condition, String problem) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), problem);
        }
    }
}
