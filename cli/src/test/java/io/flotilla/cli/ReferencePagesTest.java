package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** Compares the generated pages with the code, and rewrites them with -Dflotilla.docs.update=true. */
class ReferencePagesTest {
    private static final String REGENERATE = "mvn -q -pl cli -am test -Dtest=ReferencePagesTest"
            + " -Dsurefire.failIfNoSpecifiedTests=false -Dflotilla.docs.update=true";

    @Test
    void apiReferenceIsCurrent() throws IOException {
        assertCurrent("api.md", ApiReference.render());
    }

    @Test
    void configurationReferenceIsCurrent() throws IOException {
        assertCurrent("configuration.md", ConfigReference.render());
    }

    @Test
    void cliReferenceIsCurrent() throws IOException {
        StringBuilder page = new StringBuilder("""
                # Command-line reference

                ```sh
                scripts/flotilla help COMMAND
                ```

                Commands exit with 0 on success, 1 on failure and 2 on a usage error.
                """);
        appendUsage(
                page,
                Main.commandLine()
                        .setUsageHelpAutoWidth(false)
                        .setUsageHelpWidth(110)
                        .setUsageHelpLongOptionsMaxWidth(36));
        assertCurrent("cli.md", page.toString());
    }

    private static void appendUsage(StringBuilder page, CommandLine command) {
        page.append("\n## ").append(command.getCommandSpec().qualifiedName()).append("\n\n```text\n");
        page.append(command.getUsageMessage(Ansi.OFF).strip()).append("\n```\n");
        command.getSubcommands().values().stream()
                .distinct()
                .filter(subcommand ->
                        !subcommand.getCommandSpec().usageMessage().hidden())
                .forEach(subcommand -> appendUsage(page, subcommand));
    }

    private static void assertCurrent(String name, String body) throws IOException {
        Path file = Path.of("..", "docs", "reference", name);
        String page = body + "\n## Regenerating this page\n\nThis page is generated from the code. To update it:\n\n"
                + "```sh\n" + REGENERATE + "\n```\n";
        if (Boolean.getBoolean("flotilla.docs.update")) {
            Files.writeString(file, page);
        }
        assertThat(file).as("%s is out of date; run: %s", name, REGENERATE).hasContent(page);
    }
}
