package io.flotilla.cli.common;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Refuses options that the chosen action of a command would ignore. */
public final class OptionRules {
    private final CommandSpec spec;

    public OptionRules(CommandSpec spec) {
        this.spec = spec;
    }

    /** @throws ParameterException if the command line has one of the options, and none of the actions */
    public OptionRules onlyWith(List<String> actions, String... options) {
        for (String option : options) {
            if (given(option) && actions.stream().noneMatch(this::given)) {
                throw new ParameterException(spec.commandLine(), option + " requires " + String.join(" or ", actions));
            }
        }
        return this;
    }

    public boolean given(String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }
}
