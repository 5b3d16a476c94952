package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that does less than it was asked to, or cannot check what it should, says so. */
@Tag("system")
class IncompleteWorkTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topics --alter --topic t --partitions 2 | --config retention.ms=1
            topics --delete --topic t | --unavailable-partitions
            topics --delete --topic t | --partitions 1
            topics --list | --under-replicated-partitions
            topics --describe | --replication-factor 1
            topics --describe | --replica-assignment 1
            topics --alter --topic t --partitions 2 | --if-not-exists
            topics --create --topic t | --if-exists
            leader-election --election-type unclean --all-topic-partitions | --partition 0
            features --describe | --level 3
            brokers --uncordon 1 | --throttle 1000
            brokers --drain 1 --dry-run | --max-moves 1
            reassign-partitions --list | --throttle 1000
            reassign-partitions --list | --reassignment-json-file plan.json
            reassign-partitions --list | --broker-list 1
            reassign-partitions --generate | --preserve-throttles
            configs --describe --entity-type topics | --add-config retention.ms=1
            configs --describe --entity-type topics | --delete-config retention.ms
            """)
    void optionThatTheActionWouldIgnoreIsRefused(String command, String option) {
        assertThat(run(2, command + " " + option)).startsWith(option.split(" ", 2)[0] + " requires ");
    }

    @Test
    void partitionsAreAddedOnlyIfTheTopicHasTheGivenReplicationFactor() {
        run(0, "topics --create --topic grown");

        assertThat(run(1, "topics --alter --topic grown --partitions 2 --replication-factor 3"))
                .contains("nothing was changed", "--alter --topic grown --replication-factor 3");
        assertThat(run(1, "topics --alter --topic grown --partitions 0 --replication-factor 1"))
                .contains("--partitions 0");
        assertThat(run(0, "topics --alter --topic grown --partitions 2 --replication-factor 1"))
                .contains("has 2 partitions");
    }

    @Test
    void cancellationPreservesTheThrottleIfAskedTo(@TempDir Path folder) throws IOException {
        run(0, "topics --create --topic moved");
        String plan = "{\"version\":1,\"partitions\":[{\"topic\":\"moved\",\"partition\":0,\"replicas\":[1]}]}";
        String cancel = "reassign-partitions --cancel --reassignment-json-file "
                + Files.writeString(folder.resolve("plan.json"), plan);
        String broker = " --entity-type brokers --entity-name 1";
        run(0, "configs --alter --add-config follower.replication.throttled.rate=1234567" + broker);

        run(0, cancel + " --preserve-throttles");
        assertThat(run(0, "configs --describe" + broker)).contains("1234567");
        run(0, cancel);
        assertThat(run(0, "configs --describe" + broker)).doesNotContain("1234567");
    }

    @Test
    void deletionSaysThatItCouldNotCheckForQueues() {
        run(0, "topics --create --topic source");
        run(0, "acls --add --allow-principal User:ANONYMOUS --operation Delete --topic source");

        assertThat(run(0, "topics --delete --topic source"))
                .contains("deleted topic source", "could not tell whether", "TOPIC_AUTHORIZATION_FAILED");
    }

    /** The quota admits the creation, and then holds back the deletion for 4 s. */
    @Test
    void firstWriteDeletesItsTopicOnASlowCluster() {
        String quota = "configs --alter --entity-type users --entity-default ";
        run(0, quota + "--add-config controller_mutation_rate=0.065");
        try {
            run(0, "cluster ready --first-write");
        } finally {
            run(0, quota + "--delete-config controller_mutation_rate");
        }

        assertThat(run(0, "topics --list")).doesNotContain("first-write");
    }

    private static String run(int code, String command) {
        Command result = Command.run((command + " --bootstrap-server " + CLUSTER.address(1)).split(" ", -1));
        assertThat(result.code()).as("%s: %s", command, result.output()).isEqualTo(code);
        return result.output();
    }
}
