package io.flotilla.cli.node;

import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Adds {@code --help} to a command and to each of its subcommands. */
final class InheritedHelp {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "show this help")
    boolean help;
}
