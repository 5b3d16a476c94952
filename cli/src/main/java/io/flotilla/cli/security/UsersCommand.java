package io.flotilla.cli.security;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.SecurityAdmin;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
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

/** Manages the SCRAM credentials of users. */
@Command(
        name = "users",
        description = "Create, alter, delete or list users that log in with a password.",
        mixinStandardHelpOptions = true)
public final class UsersCommand implements Callable<Integer> {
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
        @Option(names = "--list", description = "print the users and their mechanisms")
        private boolean list;

        @Option(names = "--create", description = "create a user")
        private boolean create;

        @Option(names = "--alter", description = "change a user's password")
        private boolean alter;

        @Option(names = "--delete", description = "delete a user; its ACLs and quotas stay")
        private boolean delete;
    }

    @Option(names = "--user", paramLabel = "NAME", description = "user name, without User:")
    private @Nullable String user;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "file whose first line is the password, or - for standard input; default: prompt")
    private @Nullable Path passwordFile;

    @Option(names = "--iterations", paramLabel = "N", description = "PBKDF2 iterations, 4096 (default) to 16384")
    private int iterations = ScramCredential.ITERATIONS_MIN;

    /** Declared so that the usage error does not echo the password. */
    @Option(names = "--password", hidden = true, arity = "0..*", description = "rejected: use --password-file")
    private @Nullable List<String> password;

    @Override
    public Integer call() throws Exception {
        checkUsage();
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (user == null) {
                list(admin.security().describeUsers());
            } else {
                change(admin.security(), user);
            }
        }
        return 0;
    }

    private void checkUsage() {
        if (password != null) {
            throw usage("--password would show the password to other processes; use --password-file");
        }
        if (action.list == (user != null)) {
            throw usage(action.list ? "--list does not accept --user" : "--user is missing");
        }
        boolean hasIterations = spec.commandLine().getParseResult().hasMatchedOption("--iterations");
        if (!action.create && !action.alter && (passwordFile != null || hasIterations)) {
            throw usage("--password-file and --iterations require --create or --alter");
        }
        try {
            ScramCredential.checkIterations(iterations);
            if (user != null && (user.startsWith(Acl.USER) || (action.create && user.contains(":")))) {
                // Flotilla's clients use HTTP Basic authentication, where a user name cannot contain a colon.
                throw usage("user name '" + user + "' contains a colon; give it without User:");
            }
            if (user != null) {
                var unused = new ScramUser(user, ScramMechanism.SCRAM_SHA_256);
            }
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
    }

    private ParameterException usage(String problem) {
        return new ParameterException(spec.commandLine(), problem);
    }

    private void change(SecurityAdmin security, String name) throws IOException, CommandFailure {
        String newPassword = action.delete ? "" : Passwords.read(passwordFile);
        boolean exists = security.describeUsers().keySet().stream()
                .anyMatch(each -> each.name().equals(name));
        if (exists == action.create) {
            throw new CommandFailure("user '" + name + "' "
                    + (exists ? "already exists; change its password with --alter" : "does not exist; see --list"));
        }
        if (action.delete) {
            security.deleteUser(name);
        } else {
            security.setPassword(name, newPassword, iterations);
        }
        String done = action.create ? "created" : action.alter ? "changed the password of" : "deleted";
        spec.commandLine().getOut().println(done + " user " + name);
        spec.commandLine().getOut().flush();
    }

    private void list(Map<ScramUser, Integer> users) throws IOException {
        Table table = new Table("User", "Mechanism", "Iterations");
        List<Map<String, Object>> json = new ArrayList<>();
        users.forEach((each, count) -> {
            table.row(each.name(), each.mechanism().saslName(), count);
            json.add(Map.of("user", each.name(), "mechanism", each.mechanism().saslName(), "iterations", count));
        });
        output.print(spec.commandLine().getOut(), () -> table, () -> json);
    }
}
