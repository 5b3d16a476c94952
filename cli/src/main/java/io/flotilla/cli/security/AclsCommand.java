package io.flotilla.cli.security;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import java.io.Console;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Adds, removes and lists ACLs, as kafka-acls.sh does. */
@Command(name = "acls", description = "Add, remove or list ACLs.", mixinStandardHelpOptions = true)
public final class AclsCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private AclOptions options = new AclOptions();

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    static final class Action {
        @Option(names = "--add", description = "add ACLs and print them")
        private boolean add;

        @Option(names = "--remove", description = "remove ACLs and print them; without a principal, all of a resource")
        private boolean remove;

        @Option(names = "--list", description = "print the ACLs of the resources, or all")
        private boolean list;
    }

    @Option(names = "--principal", paramLabel = "User:NAME", description = "with --list: only this principal's ACLs")
    private List<String> principals = new ArrayList<>();

    @Option(names = "--force", description = "with --remove: do not ask for confirmation")
    private boolean force;

    @Override
    public Integer call() throws Exception {
        if (!action.list && !principals.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "--principal requires --list");
        }
        List<Acl> acls = action.add ? add() : action.remove ? remove() : list();
        output.print(
                spec.commandLine().getOut(),
                () -> table(acls),
                () -> acls.stream().map(AclsCommand::json).toList());
        if (!action.list) {
            String count = acls.size() + (acls.size() == 1 ? " ACL" : " ACLs");
            spec.commandLine().getErr().println((action.add ? "added " : "removed ") + count);
        }
        return 0;
    }

    private List<Acl> add() throws IOException, CommandFailure {
        List<Acl> acls = usage(options::toAdd);
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            admin.security().createAcls(acls);
            return acls.stream().sorted().toList();
        }
    }

    private List<Acl> remove() throws IOException, CommandFailure {
        List<AclFilter> filters = usage(options::toRemove);
        Console console = force ? null : System.console();
        if (!force && console == null) {
            throw new CommandFailure("--remove needs confirmation, and there is no console; add --force");
        }
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (console == null) {
                return admin.security().deleteAcls(filters);
            }
            List<Acl> matched = matching(admin, filters);
            if (matched.isEmpty()) {
                return matched;
            }
            table(matched).print(console.writer());
            String answer = console.readLine("Remove these ACLs? (y/n) ");
            if (answer == null || !answer.strip().matches("(?i)y|yes")) {
                throw new CommandFailure("cancelled; no ACL was removed");
            }
            return admin.security()
                    .deleteAcls(matched.stream().map(AclFilter::of).toList());
        }
    }

    private List<Acl> list() throws IOException, CommandFailure {
        List<AclFilter> filters = usage(options::toList);
        List<String> wanted = principals.stream().map(String::trim).toList();
        if (!wanted.stream().allMatch(principal -> principal.startsWith(Acl.USER))) {
            throw new ParameterException(spec.commandLine(), "--principal must have the form User:NAME");
        }
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            return matching(admin, filters).stream()
                    .filter(acl -> wanted.isEmpty() || wanted.contains(acl.principal()))
                    .toList();
        }
    }

    private static List<Acl> matching(Admin admin, List<AclFilter> filters) {
        return filters.stream()
                .flatMap(filter -> admin.security().describeAcls(filter).stream())
                .distinct()
                .sorted()
                .toList();
    }

    private <T> T usage(Supplier<T> parse) {
        try {
            return parse.get();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private static Table table(List<Acl> acls) {
        Table table = new Table("ResourceType", "Name", "PatternType", "Principal", "Host", "Operation", "Permission");
        acls.forEach(acl -> table.row(
                acl.pattern().type(),
                acl.pattern().name(),
                AclFilter.of(acl).patternType(),
                acl.principal(),
                acl.host(),
                acl.operation(),
                permission(acl)));
        return table;
    }

    private static Map<String, String> json(Acl acl) {
        return Map.of(
                "resourceType", acl.pattern().type().name(),
                "name", acl.pattern().name(),
                "patternType", AclFilter.of(acl).patternType().name(),
                "principal", acl.principal(),
                "host", acl.host(),
                "operation", acl.operation().name(),
                "permission", permission(acl));
    }

    private static String permission(Acl acl) {
        return acl.allow() ? "ALLOW" : "DENY";
    }
}
