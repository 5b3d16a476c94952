package io.flotilla.cli.group;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Progress;
import io.flotilla.cli.common.Report;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.ConsumerGroupDescription;
import io.flotilla.client.ConsumerGroupListing;
import io.flotilla.client.ConsumerGroupListings;
import io.flotilla.client.ConsumerGroupState;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaError;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Lists, describes and deletes consumer groups, and resets their offsets. */
@Command(
        name = "consumer-groups",
        description = {
            "List, describe or delete consumer groups, or reset their offsets.",
            "Exits with 1 if a group does not exist, or its coordinator is unavailable or rejects the " + "request."
        },
        mixinStandardHelpOptions = true)
public final class ConsumerGroupsCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    static final class Action {
        @Option(names = "--list", description = "list all groups; with --state, include their states")
        private boolean list;

        @Option(names = "--describe", description = "print committed offsets and lag")
        private boolean describe;

        @Option(names = "--delete", description = "delete empty groups and their offsets")
        private boolean delete;

        @Option(names = "--reset-offsets", description = "reset the offsets of empty groups")
        private boolean resetOffsets;

        @Option(names = "--delete-offsets", description = "delete a group's committed offsets for --topic")
        private boolean deleteOffsets;
    }

    @Option(names = "--group", paramLabel = "GROUP", description = "consumer group; repeatable")
    private List<String> groups = List.of();

    @Option(names = "--all-groups", description = "every group, instead of --group")
    private boolean allGroups;

    @Option(
            names = "--state",
            arity = "0..1",
            fallbackValue = "",
            paramLabel = "STATE,...",
            description = "with --describe: print the group state; with --list: print states, optionally filtered by "
                    + "Empty, Assigning, Reconciling, Stable")
    private @Nullable String state;

    @Option(names = "--members", description = "with --describe: list the members")
    private boolean members;

    @Option(names = "--offsets", description = "with --describe: committed offsets and lag; the default")
    private boolean offsets;

    @Option(names = "--verbose", description = "with --describe: include epochs, and current and target assignments")
    private boolean verbose;

    @Option(names = "--timeout", paramLabel = "MS", description = "timeout of each admin request; default: 60000")
    private @Nullable Integer timeoutMs;

    @Mixin
    private ResetOptions reset = new ResetOptions();

    @Override
    public Integer call() throws Exception {
        checkUsage();
        try (Admin admin = new Admin(cluster.config(timeout()));
                Progress progress = new Progress(this::warn, "listing groups")) {
            if (action.list) {
                return list(admin);
            }
            List<String> chosen = chosen(admin);
            if (action.describe) {
                progress.at("describing " + chosen.size() + " groups");
                return describe(admin, chosen);
            } else if (action.delete) {
                progress.at("deleting " + chosen.size() + " groups");
                return results(admin.groups().deleteConsumerGroups(chosen), "deleted");
            } else if (action.deleteOffsets) {
                progress.at("deleting offsets");
                return deleteOffsets(admin, chosen);
            }
            return reset(admin, chosen, progress);
        }
    }

    private Map<String, String> timeout() {
        return timeoutMs == null ? Map.of() : Map.of("default.api.timeout.ms", timeoutMs.toString());
    }

    private void checkUsage() {
        boolean anyGroup = !groups.isEmpty() || allGroups;
        require(action.list || anyGroup, "specify --group or --all-groups");
        require(groups.isEmpty() || !allGroups, "--group and --all-groups are mutually exclusive");
        require(
                !action.list || !anyGroup,
                "--list does not accept --group; use --describe --group to describe one group");
        require(
                Stream.of(members, offsets, state != null)
                                .filter(given -> given)
                                .count()
                        <= 1,
                "--members, --offsets and --state are mutually exclusive");
        require(
                action.describe || !(members || offsets || verbose),
                "--members, --offsets and --verbose require --describe");
        require(action.describe || action.list || state == null, "--state requires --describe or --list");
        require(!action.deleteOffsets || !allGroups, "--delete-offsets requires --group: one group at a time");
        reset.defect(action.resetOffsets, action.deleteOffsets).ifPresent(defect -> require(false, defect));
    }

    private void require(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private List<String> chosen(Admin admin) throws CommandFailure {
        if (!allGroups) {
            return List.copyOf(new TreeSet<>(groups));
        }
        ConsumerGroupListings listings = admin.groups().listConsumerGroups(List.of());
        if (!listings.errors().isEmpty()) {
            throw new CommandFailure(
                    "not all groups could be listed: " + text(listings.errors().get(0)));
        }
        return listings.groups().stream().map(ConsumerGroupListing::group).toList();
    }

    private int list(Admin admin) throws Exception {
        ConsumerGroupListings listings = admin.groups().listConsumerGroups(states());
        output.print(
                out(),
                () -> {
                    Table table = state == null ? new Table("GROUP") : new Table("GROUP", "STATE");
                    listings.groups().forEach(group -> {
                        if (state == null) {
                            table.row(group.group());
                        } else {
                            table.row(group.group(), group.state());
                        }
                    });
                    return table;
                },
                () -> listings.groups().stream()
                        .map(group -> new TreeMap<>(Map.of(
                                "group", group.group(), "state", group.state().toString())))
                        .toList());
        listings.errors().forEach(error -> warn("a coordinator request failed: " + text(error)));
        return listings.errors().isEmpty() ? 0 : 1;
    }

    private Collection<ConsumerGroupState> states() {
        List<ConsumerGroupState> states = new ArrayList<>();
        if (state != null && !state.isEmpty()) {
            for (String name : state.split(",", -1)) {
                states.add(Stream.of(ConsumerGroupState.values())
                        .filter(known -> known != ConsumerGroupState.UNKNOWN)
                        .filter(known -> known.toString().equalsIgnoreCase(name.strip()))
                        .findFirst()
                        .orElseThrow(() -> new ParameterException(
                                spec.commandLine(),
                                "--state: '" + name + "' is not one of Empty, Assigning, Reconciling, Stable, Dead")));
            }
        }
        return states;
    }

    private int describe(Admin admin, List<String> chosen) throws Exception {
        List<ConsumerGroupDescription> found = new ArrayList<>();
        int code = 0;
        boolean wantsLag = !members && state == null;
        for (ConsumerGroupDescription group : wantsLag
                ? admin.groups().describeConsumerGroupsWithLag(chosen)
                : admin.groups().describeConsumerGroups(chosen)) {
            if (group.error().isPresent()) {
                warn("group '" + group.group() + "': " + text(group.error().get()));
                code = 1;
            } else {
                found.add(group);
                if (group.members().isEmpty() && state == null) {
                    warn("group '" + group.group() + "' has no active members");
                }
            }
        }
        Report report = report(admin, found);
        output.print(out(), report::table, report::json);
        return code;
    }

    private Report report(Admin admin, List<ConsumerGroupDescription> found) {
        if (members) {
            return new GroupMembersReport(found, verbose);
        }
        return state != null ? new GroupStateReport(found, verbose) : GroupOffsetsReport.of(admin, found, verbose);
    }

    private int deleteOffsets(Admin admin, List<String> chosen) throws Exception {
        String group = chosen.get(0);
        Collection<TopicPartition> partitions = reset.partitions(
                admin, admin.groups().listConsumerGroupOffsets(group).keySet());
        return results(admin.groups().deleteConsumerGroupOffsets(group, partitions), "forgotten");
    }

    private int reset(Admin admin, List<String> chosen, Progress progress) throws Exception {
        OffsetReset plan = new OffsetReset(admin, reset, this::warn);
        Map<String, Map<TopicPartition, Long>> offsets = new LinkedHashMap<>();
        for (String group : chosen) {
            progress.at("computing new offsets: " + offsets.size() + " of " + chosen.size() + " groups are done");
            offsets.put(group, plan.of(group));
        }
        int code = 0;
        if (reset.execute()) {
            for (Map.Entry<String, Map<TopicPartition, Long>> group : offsets.entrySet()) {
                progress.at("setting offsets of group '" + group.getKey() + "'");
                if (!group.getValue().isEmpty()) {
                    code = Math.max(
                            code, failures(admin.groups().alterConsumerGroupOffsets(group.getKey(), group.getValue())));
                }
            }
        }
        if (code == 0) {
            ResetFile file = new ResetFile(offsets);
            if (reset.export()) {
                file.print(out());
            } else {
                output.print(out(), file::table, file::json);
            }
            if (!reset.execute()) {
                warn("nothing was changed: use --execute to reset the offsets");
            }
        }
        return code;
    }

    private int failures(List<OperationResult<TopicPartition>> results) {
        results.forEach(result -> result.error().ifPresent(error -> warn(result.subject() + ": " + text(error))));
        return results.stream().allMatch(OperationResult::succeeded) ? 0 : 1;
    }

    private int results(List<? extends OperationResult<?>> results, String done) throws Exception {
        output.print(
                out(),
                () -> {
                    Table table = new Table(action.delete ? "GROUP" : "PARTITION", "RESULT");
                    results.forEach(result -> table.row(
                            result.subject(),
                            result.error().map(ConsumerGroupsCommand::text).orElse(done)));
                    return table;
                },
                () -> results.stream()
                        .map(result -> new TreeMap<>(Map.of(
                                action.delete ? "group" : "partition",
                                result.subject().toString(),
                                "result",
                                result.error().map(ConsumerGroupsCommand::text).orElse(done))))
                        .toList());
        return results.stream().allMatch(OperationResult::succeeded) ? 0 : 1;
    }

    private static String text(FlotillaError error) {
        return error.code() + ": " + error.message();
    }

    private void warn(String message) {
        out().flush();
        spec.commandLine().getErr().println(message);
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
