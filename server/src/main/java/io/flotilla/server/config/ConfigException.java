package io.flotilla.server.config;

import java.util.List;
import java.util.stream.Collectors;

/** An invalid configuration. The message lists all of its problems. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> problems;

    public ConfigException(String source, List<String> problems, List<String> warnings) {
        super(source + " has " + problems.size() + (problems.size() == 1 ? " problem:" : " problems:") + "\n  - "
                + String.join("\n  - ", problems)
                + warnings.stream().map(warning -> "\nwarning: " + warning).collect(Collectors.joining()));
        this.problems = List.copyOf(problems);
    }

    /** The problems, one sentence each. */
    public List<String> problems() {
        return problems;
    }
}
