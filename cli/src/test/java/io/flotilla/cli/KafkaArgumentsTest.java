package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParseResult;

/** Command lines of Kafka's tools parse as their Flotilla equivalents. */
class KafkaArgumentsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        metadata-quorum @ describe --status          | metadata-quorum describe @ --status
        metadata-quorum @ --command-config describe describe --status --human-readable \
            | metadata-quorum describe @ --command-config describe --status
        metadata-quorum @ remove-controller -i 3     | metadata-quorum remove-controller @ --controller-id 3
        features @ describe                          | features @ --describe
        features @ --command-config describe upgrade | features @ --command-config describe --upgrade
        cluster list-endpoints -b a:1 --include-fenced-brokers | cluster describe @
        cluster @ cluster-id --config=f              | cluster cluster-id @ --command-config f
        storage -c f format --standalone -t id       | storage format -c f --standalone -t id
        configs @ --describe --topic=--user | configs @ --describe --entity-type topics --entity-name=--user
        configs @ --describe --ip ::1 | configs @ --describe --entity-type ips --entity-name ::1
        configs @ --describe --ip-defaults | configs @ --describe --entity-type ips --entity-default
        configs @ --describe --broker-defaults | configs @ --describe --entity-type brokers --entity-default
        console-producer --broker-list=a:1 --topic t | console-producer @ --topic t
        """)
    void kafkasFormMeansTheSame(String kafka, String flotilla) {
        assertThat(parse(kafka)).isEqualTo(parse(flotilla));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        metadata-quorum --bootstrap-controller a:1 describe | use --bootstrap-server
        features @ upgrade --release-version 4.3            | use --level
        features @ downgrade                                | cannot be lowered
        """)
    void argumentWithoutAnEquivalentIsRejectedWithARemedy(String kafka, String remedy) {
        assertThatThrownBy(() -> parse(kafka)).hasMessageContainingAll("is not supported", remedy);
    }

    /** The selected command, and its options with their values. An @ stands for the bootstrap server option. */
    private static List<String> parse(String line) {
        ParseResult result = Main.commandLine()
                .parseArgs(line.replace("@", "--bootstrap-server a:1").split(" +"));
        while (result.hasSubcommand()) {
            result = result.subcommand();
        }
        List<String> parsed = new ArrayList<>(List.of(result.commandSpec().qualifiedName()));
        result.matchedOptions().forEach(option -> parsed.add(option.longestName() + option.stringValues()));
        return parsed;
    }
}
