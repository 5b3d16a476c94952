package io.flotilla.system.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code flotilla mirror}, from two brokers to one. Two replicas ensure that both brokers know a new topic. */
@Tag("slow")
class MirrorCommandTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofBrokers(1, 2);

    @RegisterExtension
    static final InProcessCluster TARGET =
            InProcessCluster.ofNodes(1, Map.of("max.broker.partitions", "10", "http.api.enable", "true"));

    @Test
    void aMirrorIsCreatedChangedPromotedAndDeleted() throws IOException {
        SOURCE.createTopic(new NewTopic("orders", 1, 2));
        assertThat(mirror(0, "--check SOURCE --topics orders --groups=").lines())
                .filteredOn(line -> line.startsWith("WARNING"))
                .map(line -> line.split(":", 2)[0])
                .containsExactly(
                        "WARNING broker ids",
                        "WARNING broker config default.replication.factor=2",
                        "WARNING replication factor");
        assertThat(mirror(0, "--create --name old SOURCE --topics orders")).containsPattern("old +created");
        assertThat(mirror(0, "--list").lines()).contains("old");
        Await.until(
                "the topic is copied",
                Duration.ofSeconds(60),
                () -> mirror(0, "--describe").matches("(?s).*orders +COPYING +1 +0.*"));
        assertThat(mirror(0, "--describe --topics ord.*")).containsPattern("orders +0 +[A-Z]+");
        assertThat(mirror(1, "--describe --topics ord")).contains("no mirrored topic matches 'ord'");

        mirror(0, "--name old --pause");
        mirror(0, "--name old --throttle 1000000");
        mirror(0, "--name old --alter --groups billing --no-copy-acls");
        assertThat(mirror(0, "--describe")).containsPattern("old +PAUSED +\\S+ +orders +- +billing +false +1000000");
        assertThat(mirror(0, "--describe --output json")).contains("\"paused\" : true");
        JsonNode overHttp = JSON.readTree(get("/v1/mirrors"));
        new HttpApiSpec(get("/v1/openapi.yaml")).checkResponse("GET", "/v1/mirrors", 200, overHttp);
        assertThat(overHttp.at("/mirrors/0/topics/0/state").asText()).isEqualTo("PAUSED");
        assertThat(overHttp.at("/mirrors/0/topics/0/lag").asLong()).isEqualTo(-1);
        assertThat(mirror(1, "--name old --promote")).contains("paused");
        assertThat(mirror(1, "--name old --delete")).contains("force");

        mirror(0, "--name old --resume");
        assertThat(mirror(0, "--name old --promote --accept selection:billing")).containsPattern("orders +PROMOTED");
        mirror(0, "--name old --delete");
        assertThat(mirror(1, "--name old --describe")).contains("RESOURCE_NOT_FOUND");
    }

    @Test
    void theCheckReportsWhatDoesNotFitAndCreatesNothing() {
        TARGET.createTopic(new NewTopic("fit-taken", 1, 1));
        SOURCE.createTopic(new NewTopic("fit-taken", 1, 2));
        SOURCE.createTopic(new NewTopic("fit-wide", 11, 2));
        SOURCE.createTopic(new NewTopic("fit-replicated", 1, 2));

        assertThat(mirror(1, "--check SOURCE --topics fit-.* --copy-acls"))
                .contains(
                        "BLOCKING topic fit-taken: it already exists",
                        "BLOCKING ACLs: this cluster would not enforce them",
                        "it is 1 here, and higher in the source for fit-replicated")
                .containsPattern("BLOCKING topic fit-wide: .*max.broker.partitions=10");
        assertThat(InProcessCommand.run("topics", TARGET.address(1), "--list").output())
                .contains("fit-taken")
                .doesNotContain("fit-replicated");
    }

    @Test
    void theCheckReportsAChangelogThatIsLeftOut() {
        Stream.of("words", "app-counts-changelog").forEach(name -> SOURCE.createTopic(new NewTopic(name, 1, 2)));
        SOURCE.createOffsetsTopic();
        var reset = InProcessCommand.run(
                "consumer-groups",
                SOURCE.address(1),
                "--reset-offsets --group app --topic words --to-earliest --execute".split(" "));
        assertThat(reset.code()).as(reset.output()).isZero();

        assertThat(mirror(0, "--check SOURCE --topics words"))
                .contains("WARNING group app: it also uses topics that are not mirrored: app-counts-changelog");
    }

    @Test
    void theCheckReportsPatternsThatMatchNothing() {
        assertThat(mirror(1, "--check SOURCE --topics a* --exclude-topics b* --groups c*"))
                .contains("BLOCKING --topics a*", "WARNING --exclude-topics b*", "WARNING --groups c*");
    }

    private static String mirror(int exitCode, String arguments) {
        String[] words = arguments
                .replace("SOURCE", "--source-bootstrap-server " + SOURCE.address(1))
                .split(" ");
        var result = InProcessCommand.run("mirror", TARGET.address(1), words);
        assertThat(result.code()).as(result.output()).isEqualTo(exitCode);
        return result.output();
    }

    private static String get(String path) throws IOException {
        try (var body =
                URI.create("http://" + TARGET.layout().http(1) + path).toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
