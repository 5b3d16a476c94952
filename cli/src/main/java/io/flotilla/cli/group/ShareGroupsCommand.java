package io.flotilla.cli.group;

import com.google.common.collect.Maps;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Progress;
import io.flotilla.cli.common.Report;
import io.flotilla.cli.common.RowsReport;
import io.flotilla.client.Admin;
import io.flotilla.client.ShareGroupDescription;
import io.flotilla.client.ShareGroupListings;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

/** Lists, describes, resets, deletes and redrives share groups. */
@Command(
        name = "share-groups",
        description = {
            "List, describe or delete share groups, reset their offsets, or redrive their dead letters.",
            "Only Kafka's share consumers are members, so a group with other consumers is Empty. Stop those too before"
                    + " a reset or a deletion: their receipts become invalid, and their next "
                    + "request creates the group again.",
            "Exits with 1 if a group does not exist, or a request fails."
        },
        mixinStandardHelpOptions = true)
public final class ShareGroupsCommand implements Callable<Integer> {
    private static final double MS_PER_SECOND = 1e3;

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
        @Option(names = "--list", description = "list all share groups; with --state, include their states")
        private boolean list;

        @Option(
                names = "--describe",
                description = "print each partition's unfinished records (LAG), the age of the oldest, and"
                        + " how many are locked, waiting or being dead-lettered; for a group with a filter, also"
                        + " how many it has skipped, and the filter on standard error")
        private boolean describe;

        @Option(names = "--delete", description = "delete empty groups and their state, but not their configs")
        private boolean delete;

        @Option(
                names = "--reset-offsets",
                description = "set the start offsets of empty groups; all records from there on are "
                        + "delivered again, and none before")
        private boolean resetOffsets;

        @Option(names = "--delete-offsets", description = "delete an empty group's state of each --topic")
        private boolean deleteOffsets;

        @Option(
                names = "--redrive",
                description = "deliver dead-lettered records to this group again, with a delivery count of"
                        + " 0. Reads the group's dead-letter topic, or --topic,"
                        + " from where the last redrive stopped. Needs --execute, and stops at a "
                        + "source record that retention has deleted (GONE)")
        private boolean redrive;
    }

    @Option(names = "--group", paramLabel = "GROUP", description = "share group; repeatable")
    private List<String> groups = List.of();

    @Option(names = "--all-groups", description = "every share group, instead of --group")
    private boolean allGroups;

    @Option(
            names = "--state",
            arity = "0..1",
            fallbackValue = "",
            paramLabel = "STATE,...",
            description = "with --describe: print the group state; with --list: print states, "
                    + "optionally filtered by Empty, Stable, Dead")
    private @Nullable String state;

    @Option(names = "--members", description = "with --describe: list the members")
    private boolean members;

    @Option(names = "--offsets", description = "with --describe: start offsets and lag; the default")
    private boolean offsets;

    @Option(
            names = "--verbose",
            description = "with --describe: also count the redelivered, dead-lettered, dropped and lost records")
    private boolean verbose;

    @Option(names = "--timeout", paramLabel = "MS", description = "timeout of each admin request; default: 60000")
    private @Nullable Integer timeoutMs;

    @Mixin
    private ResetOptions reset = new ResetOptions();

    @Mixin
    private Redrive.Options redrive = new Redrive.Options();

    private boolean failed;

    @Override
    public Integer call() throws Exception {
        checkUsage();
        try (Admin admin = new Admin(cluster.config(
                        timeoutMs == null ? Map.of() : Map.of("default.api.timeout.ms", timeoutMs.toString())));
                Progress progress = new Progress(this::warn, "waiting for the cluster")) {
            Set<String> chosen = allGroups ? memberCounts(admin).keySet() : new TreeSet<>(groups);
            if (action.list) {
                list(admin);
            } else if (action.describe) {
                describe(admin, chosen);
            } else if (action.delete) {
                delete(admin, chosen);
            } else if (action.deleteOffsets) {
                deleteOffsets(admin);
            } else if (action.resetOffsets) {
                reset(admin, chosen);
            } else {
                redrive(admin, progress);
            }
        }
        if ((action.resetOffsets || action.redrive) && !reset.execute()) {
            warn("nothing was changed: add --execute");
        }
        return failed ? 1 : 0;
    }

    private void checkUsage() {
        require(
                action.list == (groups.isEmpty() && !allGroups),
                action.list ? "--list does not accept --group or --all-groups" : "specify --group or --all-groups");
        require(groups.isEmpty() || !allGroups, "--group and --all-groups are mutually exclusive");
        require(
                groups.size() == 1 || !(action.deleteOffsets || action.redrive),
                "--delete-offsets and --redrive need exactly one --group");
        require(
                Stream.of(members, offsets, state != null)
                                .filter(given -> given)
                                .count()
                        <= 1,
                "--members, --offsets and --state are mutually exclusive");
        require(
                action.describe || !(members || offsets || verbose),
                "--members, --offsets and --verbose require --describe");
        require(
                state == null || action.list || (action.describe && state.isEmpty()),
                "--state requires --list, or --describe and no value");
        require(
                !action.deleteOffsets
                        || (!reset.topics().isEmpty()
                                && reset.topics().stream().noneMatch(topic -> topic.contains(":"))),
                "--delete-offsets needs --topic, without partitions");
        (action.redrive ? reset.redriveDefect() : reset.defect(action.resetOffsets, action.deleteOffsets))
                .or(() -> redrive.defect(action.redrive))
                .ifPresent(defect -> require(false, defect));
    }

    private void require(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private Map<String, Integer> memberCounts(Admin admin) {
        ShareGroupListings listings = admin.shareGroups().listShareGroups();
        listings.errors().forEach(error -> warn("not all groups could be listed: " + fail(error)));
        return listings.memberCounts();
    }

    private void list(Admin admin) throws IOException {
        Set<String> wanted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (String name : (state == null || state.isEmpty() ? "Empty,Stable" : state).split(",", -1)) {
            require(
                    name.strip().matches("(?i)empty|stable|dead"),
                    "--state: '" + name + "' is not one of Empty, Stable, Dead");
            wanted.add(name.strip());
        }
        var report = new RowsReport(state == null && !output.isJson() ? "group" : "group state");
        memberCounts(admin).forEach((group, count) -> {
            if (wanted.contains(state(count))) {
                report.row(group, state(count));
            }
        });
        print(report);
    }

    private static String state(int memberCount) {
        return memberCount == 0 ? "Empty" : "Stable";
    }

    private void describe(Admin admin, Set<String> chosen) throws IOException {
        List<ShareGroupDescription> found = new ArrayList<>();
        for (String group : chosen) {
            try {
                found.add(admin.shareGroups().describeShareGroup(group));
            } catch (FlotillaException e) {
                warn("group '" + group + "': " + fail(e.error()));
            }
        }
        String partitionKeys = "group topic partition startOffset lag lagSeconds locked waiting deadLettering"
                + (showsOutcomes() ? " redelivered deadLettered dropped lost purged" : "")
                + (output.isJson() || found.stream().anyMatch(ShareGroupsCommand::isFiltered) ? " skipped" : "")
                + (output.isJson() || found.stream().anyMatch(ShareGroupsCommand::hasUnreadable) ? " unreadable" : "")
                + (output.isJson() ? " filter" : "");
        var report = new RowsReport(
                members
                        ? "group consumerId host clientId topics"
                        : state != null ? "group coordinator coordinatorId state members" : partitionKeys);
        found.forEach(group -> describe(group, report));
        print(report);
    }

    private boolean showsOutcomes() {
        return verbose || output.isJson();
    }

    /** The filter may have been removed, or be hidden from the caller. */
    private static boolean isFiltered(ShareGroupDescription group) {
        return !group.filter().isEmpty()
                || group.partitions().values().stream().anyMatch(each -> each.skipped() + each.unreadable() > 0);
    }

    private static boolean hasUnreadable(ShareGroupDescription group) {
        return group.partitions().values().stream().anyMatch(each -> each.unreadable() > 0);
    }

    private void describe(ShareGroupDescription found, RowsReport report) {
        String group = found.group();
        found.warnings().forEach(warning -> warn("warning: group '" + group + "': " + warning));
        if (members) {
            found.members()
                    .forEach(member ->
                            report.row(group, member.memberId(), member.host(), member.clientId(), member.topics()));
        } else if (state != null) {
            int count = found.members().size();
            report.row(
                    group, found.coordinator().endpoint(), found.coordinator().brokerId(), state(count), count);
        } else {
            if (!found.filter().isEmpty() && !output.isJson()) { // not in the table, which scripts split at spaces
                warn("group '" + group + "' has the filter: " + ErrorMessages.escape(found.filter()));
            }
            found.partitions().forEach((id, each) -> report.row(cells(found, id, each)));
        }
    }

    private @Nullable Object[] cells(
            ShareGroupDescription group, TopicPartition id, ShareGroupDescription.Partition state) {
        List<@Nullable Object> cells = new ArrayList<>(Arrays.asList(
                group.group(),
                id.topic(),
                id.partition(),
                state.startOffset(),
                state.depth().isPresent() ? state.depth().getAsLong() : null,
                state.oldestAgeMs().isPresent() ? state.oldestAgeMs().getAsLong() / MS_PER_SECOND : null,
                state.locked(),
                state.waiting(),
                state.deadLettering()));
        if (showsOutcomes()) {
            cells.addAll(
                    List.of(state.redelivered(), state.deadLettered(), state.dropped(), state.lost(), state.purged()));
        }
        cells.addAll(List.of(state.skipped(), state.unreadable(), group.filter()));
        return cells.toArray();
    }

    private void delete(Admin admin, Set<String> chosen) throws IOException {
        var report = new RowsReport("group result");
        for (String group : chosen) {
            try {
                admin.shareGroups().deleteShareGroup(group);
                report.row(group, "deleted");
            } catch (FlotillaException e) {
                report.row(group, fail(e.error()));
            }
        }
        print(report);
    }

    private void deleteOffsets(Admin admin) throws IOException {
        var report = new RowsReport("topic result");
        admin.shareGroups()
                .deleteShareGroupOffsets(groups.get(0), new TreeSet<>(reset.topics()))
                .forEach(result -> report.row(
                        result.subject(), result.error().map(this::fail).orElse("deleted")));
        print(report);
    }

    private void reset(Admin admin, Set<String> chosen) throws IOException, CommandFailure {
        var plan = new OffsetReset(admin, reset, this::warn);
        Map<String, Map<TopicPartition, Long>> planned = new TreeMap<>();
        for (String group : chosen) {
            planned.put(group, plan.of(group, startOffsets(admin, group)));
        }
        if (reset.execute()) {
            planned.forEach((group, starts) -> admin.shareGroups()
                    .alterShareGroupOffsets(group, starts)
                    .forEach(result -> result.error().ifPresent(error -> {
                        warn("group '" + group + "': " + result.subject() + ": " + fail(error));
                        starts.remove(result.subject());
                    })));
        }
        var file = new ResetFile(planned);
        if (reset.export()) {
            file.print(spec.commandLine().getOut());
        } else {
            output.print(spec.commandLine().getOut(), file::table, file::json);
        }
    }

    /** None if the group does not exist yet. */
    private static Map<TopicPartition, Long> startOffsets(Admin admin, String group) throws CommandFailure {
        try {
            ShareGroupDescription found = admin.shareGroups().describeShareGroup(group);
            if (!found.members().isEmpty()) {
                throw new CommandFailure("share group '" + group + "' has "
                        + found.members().size() + " members; stop them before a reset");
            }
            return Maps.transformValues(found.partitions(), ShareGroupDescription.Partition::startOffset);
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                throw e;
            }
            return Map.of();
        }
    }

    private void redrive(Admin admin, Progress progress) throws IOException, CommandFailure {
        var run = new Redrive(admin, cluster, redrive, groups.get(0), reset.execute());
        try {
            run.run(reset.topics(), progress);
        } finally {
            if (!run.report.json().isEmpty()) {
                print(run.report);
            }
        }
    }

    /** Sets the exit code to 1, and returns the error as text. */
    private String fail(FlotillaError error) {
        failed = true;
        return error.code() + ": " + error.message();
    }

    private void print(Report report) throws IOException {
        output.print(spec.commandLine().getOut(), report::table, report::json);
    }

    private void warn(String message) {
        spec.commandLine().getOut().flush();
        spec.commandLine().getErr().println(message);
    }
}
