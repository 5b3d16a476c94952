package io.flotilla.cli.mirror;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Progress;
import io.flotilla.client.Admin;
import io.flotilla.client.MirrorAdmin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.proto.v1.AlterMirrorRequest;
import io.flotilla.proto.v1.DeleteMirrorRequest;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.MirrorTopic;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.server.input.ErrorMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

/** Administers mirrors. */
@Command(
        name = "mirror",
        description = {
            "Copy topics and group offsets from a Kafka or Flotilla cluster, keeping their offsets.",
            "A PATTERN is a comma-separated list of names, or of regular expressions that match whole names."
                    + " The source's credentials are in a file on the brokers: see docs/operate/mirrors.md."
        },
        mixinStandardHelpOptions = true)
public final class MirrorCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @ArgGroup
    private Action action = new Action();

    static final class Action {
        @Option(
                names = "--check",
                description = "list what in the source would not work here; exit with 1 if it prevents copying")
        private boolean check;

        @Option(names = "--create", description = "start to copy; the topics are read-only until they are promoted")
        private boolean create;

        @Option(names = "--list", description = "list all mirrors")
        private boolean list;

        @Option(names = "--describe", description = "show the state and lag of --name, or of all mirrors")
        private boolean describe;

        @Option(names = "--alter", description = "change the given settings")
        private boolean alter;

        @Option(names = "--pause", description = "stop copying until --resume")
        private boolean pause;

        @Option(names = "--resume", description = "continue to copy, and retry the stopped partitions")
        private boolean resume;

        @Option(
                names = "--promote",
                description = "make the topics writable unless they differ from the source; stop its clients first")
        private boolean promote;

        @Option(names = "--delete", description = "delete a mirror, and keep its topics")
        private boolean delete;
    }

    @Option(names = "--name", paramLabel = "NAME", description = "mirror name")
    private String name = "";

    @Option(
            names = "--source-bootstrap-server",
            paramLabel = "HOST:PORT,...",
            description = "brokers of the source, as this cluster's brokers reach them")
    private @Nullable String source;

    @Option(
            names = "--source-registry",
            paramLabel = "URL",
            description = "the source's schema registry, whose subjects to copy with their ids; '' removes it")
    private @Nullable String registry;

    @Option(
            names = "--topics",
            paramLabel = "PATTERN",
            description = "the topics to copy or promote; default: all. With --describe: list their partitions")
    private @Nullable String topics;

    @Option(names = "--exclude-topics", paramLabel = "PATTERN", description = "the topics not to copy")
    private @Nullable String excludedTopics;

    @Option(names = "--groups", paramLabel = "PATTERN", description = "the groups whose offsets to copy; default: all")
    private @Nullable String groups;

    @Option(names = "--copy-acls", negatable = true, description = "copy the source's ACLs; default: no")
    private @Nullable Boolean copyAcls;

    @Option(
            names = "--throttle",
            paramLabel = "BYTES/S",
            description = "alone, or with --create or --alter: limit on each broker's fetch rate; 0 removes it")
    private @Nullable Long throttle;

    @Option(
            names = "--force",
            description = "with --promote or --delete: make the topics writable as they are, without the source")
    private boolean force;

    @Option(
            names = "--accept",
            paramLabel = "KIND[:NAME]",
            description = "with --promote: a difference that it has named, and that need not fail it; repeatable")
    private List<String> accepted = new ArrayList<>();

    @Override
    @SuppressWarnings("try") // Progress prints until it is closed
    public Integer call() throws Exception {
        checkUsage();
        MirrorReport report;
        try (Admin admin = new Admin(cluster.config(Map.of()));
                Progress unused = new Progress(spec.commandLine().getErr()::println, "waiting for the cluster")) {
            report = run(admin.mirrors());
        } catch (FlotillaException e) {
            throw new CommandFailure(ErrorMessages.escape(ErrorMessages.describe(e))); // it may quote the source
        }
        output.printLines(spec.commandLine().getOut(), report::lines, report::json);
        if (report.failure().isPresent()) {
            throw new CommandFailure(report.failure().get());
        }
        return report.hasBlockingFindings() && (action.check || action.promote) ? 1 : 0;
    }

    private void checkUsage() {
        String actions = "--check, --create, --list, --describe, --alter, --pause, --resume, --promote, --delete";
        if (!given(actions)) {
            require(throttle != null, "specify one of " + actions + " or --throttle");
            action.alter = true;
        }
        boolean takesSettings = action.check || action.create || action.alter;
        String settings =
                "--source-bootstrap-server, --source-registry, --exclude-topics, --groups, --copy-acls, --throttle";
        require(action.check || action.list || action.describe || !name.isEmpty(), "specify --name");
        require(!action.list || name.isEmpty(), "--list does not accept --name");
        require(source != null || !(action.check || action.create), "specify --source-bootstrap-server");
        require(takesSettings || !given(settings), settings + " require --check, --create or --alter");
        require(!action.alter || topics != null || given(settings), "--alter needs one of --topics, " + settings);
        require(
                topics == null || takesSettings || action.promote || action.describe,
                "--topics requires --check, --create, --alter, --describe or --promote");
        // An unset shell variable must not promote every topic.
        require(!"".equals(topics), "--topics is empty; use '.*' for all topics");
        require(!"".equals(registry) || action.alter, "--source-registry is empty; give a URL, or omit it");
        require(!force || action.promote || action.delete, "--force requires --promote or --delete");
        require(accepted.isEmpty() || action.promote, "--accept requires --promote");
        require(throttle == null || throttle >= 0, "--throttle is " + throttle + "; use 0 for no limit");
    }

    /** Whether the command line has any of the options, which are separated by commas. */
    private boolean given(String options) {
        return Stream.of(options.split(", ")).anyMatch(spec.commandLine().getParseResult()::hasMatchedOption);
    }

    private void require(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private MirrorReport run(MirrorAdmin mirrors) throws CommandFailure {
        if (action.check) {
            return MirrorReport.checked(mirrors.checkMirror(settings()));
        } else if (action.create) {
            return MirrorReport.created(mirrors.createMirror(name, settings()));
        } else if (action.list) {
            return MirrorReport.listed(mirrors.describeMirrors("", List.of()));
        } else if (action.describe) {
            return MirrorReport.described(
                    mirrors.describeMirrors(name, topics == null ? List.of() : matching(mirrors, topics)));
        } else if (action.promote) {
            return MirrorReport.promoted(mirrors.promoteMirror(PromoteMirrorRequest.newBuilder()
                    .setName(name)
                    .setTopics(topics == null ? "" : topics)
                    .setForce(force)
                    .addAllAccept(accepted)
                    .setListDifferences(true)
                    .build()));
        } else if (action.delete) {
            var deleted = mirrors.deleteMirror(DeleteMirrorRequest.newBuilder()
                    .setName(name)
                    .setForce(force)
                    .build());
            return MirrorReport.changed(name, "deleted", deleted.getFindingsList(), deleted.getOmittedFindings());
        }
        var altered = mirrors.alterMirror(AlterMirrorRequest.newBuilder()
                .setName(name)
                .setSettings(settings())
                .build());
        return MirrorReport.changed(
                name, action.pause ? "paused" : action.resume ? "resumed" : "altered", altered.getFindingsList(), 0);
    }

    private MirrorSettings settings() {
        var settings = MirrorSettings.newBuilder();
        Optional.ofNullable(source).ifPresent(settings::setSourceBootstrapServers);
        Optional.ofNullable(registry).ifPresent(settings::setSourceRegistry);
        Optional.ofNullable(topics).ifPresent(settings::setTopics);
        Optional.ofNullable(excludedTopics).ifPresent(settings::setExcludeTopics);
        Optional.ofNullable(groups).ifPresent(settings::setGroups);
        Optional.ofNullable(copyAcls).ifPresent(settings::setCopyAcls);
        Optional.ofNullable(throttle).ifPresent(settings::setThrottleBytesPerSecond);
        return (action.pause || action.resume ? settings.setPaused(action.pause) : settings).build();
    }

    private List<String> matching(MirrorAdmin mirrors, String regex) throws CommandFailure {
        Pattern pattern;
        try {
            pattern = Pattern.compile(String.join("|", MirrorRules.splitPatterns(regex)));
        } catch (PatternSyntaxException e) {
            throw new ParameterException(spec.commandLine(), "--topics: " + e.getMessage(), e);
        }
        List<String> names = mirrors.describeMirrors(name, List.of()).stream()
                .map(MirrorDescription::getTopicsList)
                .flatMap(List::stream)
                .map(MirrorTopic::getName)
                .filter(pattern::matches)
                .toList();
        if (names.isEmpty()) {
            throw new CommandFailure("no mirrored topic matches '" + regex + "'; omit --topics to list them");
        }
        return names;
    }
}
