package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whoever creates a topic whose writes need all of its replicas is told so, with both remedies. */
@Tag("system")
class TwoReplicasTest {
    private static final String[] WARNING = {
        "one broker that is down stops", "replication factor to 3", "min.insync.replicas=1"
    };

    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(2, Map.of("default.replication.factor", "2", "http.api.enable", "true"));

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topics --create --topic given --replication-factor 2",
                "topics --create --topic assigned --replica-assignment 1:2,2:1",
                "topics --create --topic inherited",
                "topics --create --topic capped --config min.insync.replicas=2",
                "queues --create --queue jobs --replication-factor 2"
            })
    void creationWarns(String command) {
        assertThat(run(command)).contains(WARNING);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topics --create --topic single --replication-factor 1",
                "topics --create --topic available --config min.insync.replicas=1",
                "queues --create --queue lenient --config min.insync.replicas=1"
            })
    void oneReplicaOrALowerMinimumIsAChoice(String command) {
        assertThat(run(command)).doesNotContain("min.insync.replicas");
    }

    @Test
    void raisingTheMinimumToTheReplicationFactorWarns() {
        run("topics --create --topic raised --config min.insync.replicas=1");
        String alter = "configs --alter --entity-type topics --entity-name raised --add-config ";

        assertThat(run(alter + "min.insync.replicas=2")).contains(WARNING);
        assertThat(run(alter + "retention.ms=-1")).doesNotContain("min.insync.replicas");
    }

    @Test
    void httpApiGivesTheConsoleTheWarning() throws Exception {
        var request = HttpRequest.newBuilder(
                        URI.create("http://" + CLUSTER.layout().http(1) + "/v1/topics"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"name\": \"posted\"}"))
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            assertThat(client.send(request, HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains("\"warnings\":[")
                    .contains(WARNING);
        }
    }

    private static String run(String command) {
        Command result = Command.run((command + " --bootstrap-server " + CLUSTER.address(1)).split(" ", -1));
        assertThat(result.code()).as("%s: %s", command, result.output()).isZero();
        return result.output();
    }
}
