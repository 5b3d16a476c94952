package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.AutoComplete;
import picocli.CommandLine;

/** Conflicting or missing options fail with exit code 2, before any request. */
class ToolUsageTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    consumer-groups                                                      | --list
                    consumer-groups --describe                                           | --group
                    consumer-groups --list --describe                                    | --describe
                    consumer-groups --list --group a                                     | does not accept --group
                    consumer-groups --describe --group a --all-groups                    | mutually exclusive
                    consumer-groups --describe --group a --members --state               | --state are mutually
                    consumer-groups --delete --group a --verbose                         | require --describe
                    consumer-groups --list --state Happy                                 | 'Happy' is not one of
                    consumer-groups --delete --group a --execute                         | --reset-offsets
                    consumer-groups --reset-offsets --group a --all-topics               | needs one of --to-earliest
                    consumer-groups --reset-offsets --group a --to-earliest              | --topic
                    consumer-groups --reset-offsets --group a --to-earliest --to-latest --all-topics | exclusive
                    consumer-groups --reset-offsets --group a --to-latest --topic t --all-topics | mutually exclusive
                    consumer-groups --reset-offsets --group a --to-latest --topic t --dry-run --execute | exclusive
                    consumer-groups --reset-offsets --group a --from-file f --topic t    | already lists the partitions
                    consumer-groups --reset-offsets --group a --by-duration 5 --topic t  | --by-duration
                    consumer-groups --delete-offsets --group a                           | --topic
                    transactions                                                         | ACTION
                    transactions find-hanging                                            | is not one of list
                    transactions describe                                                | requires --transactional-id
                    transactions list --transactional-id a                               | does not accept
                    transactions abort --transactional-id a --duration-filter 5          | require list
                    transactions list --transactional-id-pattern (                       | --transactional-id-pattern
                    get-offsets --time yesterday                                         | 'yesterday' is not one of
                    get-offsets --topic a --topic-partitions b                           | exclusive
                    get-offsets --topic-partitions b --partitions 1              | --partitions requires --topic
                    producer-perf-test --topic t --num-records 10                        | --record-size
                    producer-perf-test --topic t --num-records 0 --record-size 1         | must be greater than 0
                    producer-perf-test --topic t --num-records 1 --record-size -1        | is negative
                    producer-perf-test --topic t --num-records 9 --record-size 1 --warmup-records 9 | less than --num
                    consumer-perf-test --topic t                                         | --num-records
                    verifiable-producer                                                  | --topic
                    verifiable-consumer --topic t                                        | --group-id
                    console-consumer                                                     | --topic
                    console-consumer --topic t --include t                               | exclusive
                    console-consumer --topic t --offset 5                        | --offset requires --partition
                    console-consumer --topic t --isolation-level serializable            | is neither read_uncommitted
                    console-consumer --topic t --formatter OffsetsMessageFormatter       | is neither Default
                    console-consumer --topic t --partition 0 --group g                   | mutually exclusive
                    console-consumer --topic t --partition 0 --offset first              | neither earliest
                    console-consumer --topic t --partition 0 --offset 1 --from-beginning | mutually exclusive
                    """)
    void conflictingOrMissingOptionsAreRejected(String command, String message) {
        StringWriter err = new StringWriter();
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        CommandLine flotilla = Main.commandLine(words.getFirst());
        flotilla.setErr(new PrintWriter(err));
        words.addAll(List.of("--bootstrap-server", "127.0.0.1:1"));

        assertThat(flotilla.execute(words.toArray(String[]::new)))
                .as(err.toString())
                .isEqualTo(2);
        assertThat(err.toString()).contains(message).doesNotContain("Usage:");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    topics --zookeeper zk:2181 --list                     | topics         | --bootstrap-server
                    topics --list --bootstrap-controller c:9093           | topics         | use --bootstrap-server
                    topics --list                                         | topics         | Missing required option
                    topics --bootstrap-server b:1 --list --partitions one | topics         | 'one'
                    storage format --add-scram SCRAM-SHA-256=[] --x       | storage format | --config
                    storage                                               | storage        | random-uuid
                    """)
    void remedyIsFollowedOnlyByAPointerToTheHelp(String command, String tool, String remedy) {
        assertThat(usageError(command))
                .satisfiesExactly(
                        first -> assertThat(first).contains(remedy),
                        second -> assertThat(second).isEqualTo("See 'flotilla " + tool + " --help'."));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void noCommandPrintsItsHelpAfterAnError(String command) {
        assertThat(usageError(command + " --help=perhaps"))
                .hasSize(2)
                .endsWith("See 'flotilla " + command + " --help'.");
    }

    static Stream<String> commands() {
        return Main.commandLine().getSubcommands().entrySet().stream()
                .flatMap(tool -> Stream.concat(
                        Stream.of(tool.getKey()),
                        tool.getValue().getSubcommands().keySet().stream().map(name -> tool.getKey() + " " + name)));
    }

    @Test
    void misspelledWordGetsSuggestions() {
        assertThat(usageError("topics --bootstrap-server b:1 --list --topik t"))
                .hasSize(3)
                .anyMatch(line -> line.startsWith("Possible solutions: --topic"));
        assertThat(usageError("topic")).hasSize(3).anyMatch(line -> line.startsWith("Did you mean: flotilla topics"));
    }

    @Test
    void flotillaWithoutArgumentsListsItsCommands() {
        assertThat(usageError("")).anyMatch(line -> line.startsWith("  consumer-groups "));
    }

    private static List<String> usageError(String command) {
        String[] words = command.isEmpty() ? new String[0] : command.split(" ");
        StringWriter output = new StringWriter();
        PrintWriter both = new PrintWriter(output);
        int exitCode = Main.commandLine(words).setOut(both).setErr(both).execute(words);
        assertThat(exitCode).as(output.toString()).isEqualTo(2);
        return output.toString().lines().toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    console-consumer --topic t --filter a=1 --group g            | consumer groups have no filter
                    console-consumer --topic t --filter a=1 --command-property group.id=g | set share.filter
                    console-consumer --include t --filter a=1                    | --filter requires --topic
                    console-consumer --topic t --filter a=                       | invalid filter at position 3
                    console-consumer --topic t --filter a='\uFFFD'               | LC_ALL=C.UTF-8
                    """)
    void unusableFilterIsRejected(String command, String message) {
        conflictingOrMissingOptionsAreRejected(command, message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    mirror --name m                                                      | specify one of --check
                    mirror --name m --pause --resume                                     | mutually exclusive
                    mirror --promote                                                     | specify --name
                    mirror --create --name m                                             | specify --source-boot
                    mirror --alter --name m                                              | --alter needs one of
                    mirror --pause --name m --topics t                                   | --topics requires
                    mirror --promote --name m --exclude-topics t                         | require --check
                    mirror --promote --name m --topics=                                  | --topics is empty
                    mirror --resume --name m --force                                     | --force requires
                    mirror --name m --throttle -1                                        | use 0 for no limit
                    mirror --describe --topics (                                         | --topics: error parsing
                    """)
    void conflictingOrMissingMirrorOptionsAreRejected(String command, String message) {
        conflictingOrMissingOptionsAreRejected(command, message);
    }

    @Test
    void eachToolHasTheSameHelpWhenItIsBuiltAlone() {
        CommandLine all = Main.commandLine();
        for (String tool : all.getSubcommands().keySet()) {
            assertThat(helpOf(Main.commandLine(tool), tool)).isEqualTo(helpOf(all, tool));
        }
        assertThat(Main.commandLine("topics", "--list").getSubcommands()).containsOnlyKeys("topics");
        assertThat(Main.commandLine("help", "topics").getSubcommands()).hasSameSizeAs(all.getSubcommands());
    }

    @Test
    void theListOfToolsIsTheSameWhenNoneIsBuilt() {
        assertThat(Main.commandLine("--help").getUsageMessage())
                .isEqualTo(Main.commandLine().getUsageMessage());
    }

    @Test
    void eachSubcommandOfAToolHasHelp() {
        Main.commandLine().getSubcommands().forEach((name, tool) -> {
            for (String subcommand : tool.getSubcommands().keySet()) {
                assertThat(helpOf(Main.commandLine(name), name + " " + subcommand))
                        .startsWith("Usage: flotilla " + name);
            }
        });
    }

    private static String helpOf(CommandLine root, String command) {
        StringWriter output = new StringWriter();
        int exitCode = root.setOut(new PrintWriter(output)).execute((command + " --help").split(" "));
        assertThat(exitCode).as("the exit code of %s --help", command).isZero();
        return output.toString();
    }

    @Test
    void everyToolHasHelpTextAndBashCompletion() {
        String script = AutoComplete.bash("flotilla", Main.commandLine());

        assertThat(script).contains("consumer-groups", "--reset-offsets", "verifiable-consumer");
        Main.commandLine()
                .getSubcommands()
                .values()
                .forEach(tool -> assertThat(tool.getUsageMessage()).contains("Usage"));
    }
}
