package io.flotilla.cli.schema;

import com.google.common.primitives.Ints;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.client.Admin;
import io.flotilla.client.SchemaAdmin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.CheckCompatibilityRequest;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.SubjectMode;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Administers the schema registry. */
@Command(
        name = "schemas",
        description = {
            "List, describe, register, check or delete schemas, or change a subject's settings.",
            "The subjects of topic NAME are NAME-value and NAME-key."
        })
public final class SchemasCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private SchemaFile file = new SchemaFile();

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    static final class Action {
        @Option(names = "--list", description = "list the subjects")
        private boolean list;

        @Option(
                names = "--describe",
                description = "print the settings and versions of --subject, the schema of a --version or an --id,"
                        + " or else the registry's defaults")
        private boolean describe;

        @Option(names = "--register", description = "add --file to --subject as its next version, unless it is there")
        private boolean register;

        @Option(names = "--check", description = "exit with 1, and say why, if --file is incompatible with --subject")
        private boolean check;

        @Option(names = "--alter", description = "change the settings of --subject, or else the registry's defaults")
        private boolean alter;

        @Option(names = "--delete", description = "soft-delete --subject, or one version; records stay readable")
        private boolean delete;
    }

    enum Level {
        NONE,
        BACKWARD,
        BACKWARD_TRANSITIVE,
        FORWARD,
        FORWARD_TRANSITIVE,
        FULL,
        FULL_TRANSITIVE,
        DEFAULT
    }

    enum Mode {
        READWRITE,
        READONLY,
        IMPORT,
        DEFAULT
    }

    @Option(names = "--subject", paramLabel = "NAME", description = "subject name")
    private String subject = "";

    /** In place of the standard options, whose --version is the program's. */
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("UnusedVariable") // picocli reads it
    private boolean help;

    @Option(
            names = "--version",
            paramLabel = "N",
            description = "with --describe, --check or --delete: a version of --subject, or latest")
    private String version = "";

    @Option(names = "--id", paramLabel = "ID", description = "with --describe: a schema's id or GUID")
    private String id = "";

    @Option(names = "--compatibility", paramLabel = "LEVEL", description = "with --alter: ${COMPLETION-CANDIDATES}")
    private @Nullable Level level;

    @Option(names = "--mode", paramLabel = "MODE", description = "with --alter: ${COMPLETION-CANDIDATES}")
    private @Nullable Mode mode;

    @Option(
            names = "--force",
            description = "with --check: accept a subject without versions; with --mode IMPORT: one with versions")
    private boolean force;

    @Option(
            names = "--permanent",
            description = "with --delete: remove what is soft-deleted; its records may become unreadable")
    private boolean permanent;

    @Override
    public Integer call() throws IOException, CommandFailure {
        checkUsage();
        var printer = new SchemaPrinter(spec.commandLine(), output);
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            SchemaAdmin schemas = admin.schemas();
            if (action.list) {
                printer.subjects(schemas.list(""));
            } else if (action.describe) {
                describe(schemas, printer);
            } else if (action.register) {
                var request = RegisterSchemaRequest.newBuilder().setSubject(subject);
                printer.registered(
                        schemas.register(request.setSchema(file.read()).build()));
            } else if (action.check) {
                var request = CheckCompatibilityRequest.newBuilder().setSubject(subject);
                List<String> reasons = schemas.check(
                        request.setVersion(version()).setSchema(file.read()).build());
                if (!force && !hasVersions(schemas.describe(subject))) {
                    throw new CommandFailure(noVersions() + "; correct its name, or add --force if it is new");
                }
                printer.checked(reasons);
                return reasons.isEmpty() ? 0 : 1;
            } else if (action.alter) {
                alter(schemas);
                DescribeSubjectResponse altered = schemas.describe(subject);
                printer.subject(altered);
                if (!subject.isEmpty() && !hasVersions(altered)) {
                    spec.commandLine().getErr().println("warning: " + noVersions());
                }
            } else {
                var request =
                        DeleteSchemasRequest.newBuilder().setSubject(subject).setPermanent(permanent);
                if (!version.isEmpty()) {
                    request.setVersion(version());
                }
                printer.deleted(schemas.delete(request.build()), permanent);
            }
        } catch (FlotillaException e) { // its message may quote the schema
            throw new CommandFailure(ErrorMessages.escape(ErrorMessages.describe(e)));
        }
        return 0;
    }

    private static boolean hasVersions(DescribeSubjectResponse found) {
        return found.getSubject().getVersionsList().stream().anyMatch(each -> !each.getDeleted());
    }

    private String noVersions() {
        return "subject '" + ErrorMessages.excerpt(subject) + "' has no versions";
    }

    private void checkUsage() {
        boolean readsFile = action.register || action.check;
        boolean needsSubject = readsFile || action.delete || given("--version") || given("--subject");
        require(!needsSubject || !subject.isEmpty(), "specify --subject");
        require(!action.list || !given("--subject"), "--list does not accept --subject");
        require(!readsFile || given("--file"), "specify --file; - is standard input");
        require(
                readsFile || !(given("--file") || given("--type") || given("--reference")),
                "--file, --type and --reference require --register or --check");
        require(
                !given("--version") || action.describe || action.check || action.delete,
                "--version requires --describe, --check or --delete");
        require(
                !given("--version") || version.matches("latest|[1-9]\\d{0,8}"),
                "--version: '" + version + "' is neither latest nor a number from 1");
        require(!given("--id") || (action.describe && subject.isEmpty()), "--id requires --describe, and no --subject");
        require(action.alter || (level == null && mode == null), "--compatibility and --mode require --alter");
        require(!action.alter || level != null || mode != null, "--alter needs --compatibility or --mode");
        require(!force || action.check || mode == Mode.IMPORT, "--force requires --check or --mode IMPORT");
        require(!permanent || action.delete, "--permanent requires --delete");
    }

    private boolean given(String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    private void require(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    /** As in schemas.proto: 0 if there is none, and -1 for the latest. */
    private int version() {
        return version.isEmpty() ? 0 : version.equals("latest") ? -1 : Integer.parseInt(version);
    }

    private void describe(SchemaAdmin schemas, SchemaPrinter printer) throws IOException, CommandFailure {
        if (given("--id")) {
            var request = GetSchemaRequest.newBuilder();
            Integer number = Ints.tryParse(id);
            printer.schema(schemas.get((number == null ? request.setGuid(id) : request.setId(number)).build()));
        } else if (!version.isEmpty()) {
            var request = GetSchemaVersionRequest.newBuilder().setSubject(subject);
            request.setVersion(version()).setIncludeDeleted(version() > 0);
            printer.version(schemas.getVersion(request.build()).getVersion());
        } else {
            DescribeSubjectResponse found = schemas.describe(subject);
            if (!subject.isEmpty()
                    && found.getSubject().getVersionsCount() == 0
                    && found.getSubject().getSettings().getSerializedSize() == 0) {
                throw new CommandFailure(
                        "subject '" + ErrorMessages.excerpt(subject) + "' does not exist; --list prints the subjects");
            }
            printer.subject(found);
        }
    }

    private void alter(SchemaAdmin schemas) {
        var request = ConfigureSubjectRequest.newBuilder().setSubject(subject).setForce(force);
        if (level != null) {
            request.setCompatibility(
                    Compatibility.valueOf("COMPATIBILITY_" + (level == Level.DEFAULT ? "UNSPECIFIED" : level)));
        }
        if (mode != null) {
            request.setMode(SubjectMode.valueOf("SUBJECT_MODE_" + (mode == Mode.DEFAULT ? "UNSPECIFIED" : mode)));
        }
        schemas.configure(request.build());
    }
}
