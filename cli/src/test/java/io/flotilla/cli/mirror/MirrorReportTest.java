package io.flotilla.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorState;
import java.util.List;
import org.junit.jupiter.api.Test;

class MirrorReportTest {
    private static MirrorReport stoppedBy(String text) {
        var mirror = MirrorDescription.newBuilder().setName("old").setState(MirrorState.MIRROR_STATE_STOPPED);
        mirror.addFindingsBuilder().setResource(text).setProblem(text).setRemedy(text);
        mirror.addTopicsBuilder()
                .setName("orders")
                .setState(MirrorState.MIRROR_STATE_STOPPED)
                .setPartitionCount(1)
                .setLag(-1)
                .addPartitionsBuilder()
                .setEndOffset(7)
                .setError(text);
        return MirrorReport.described(List.of(mirror.build()));
    }

    @Test
    void controlCharactersFromTheSourceAreEscaped() {
        MirrorReport report = stoppedBy("a\033[2J\nb\233");

        assertThat(report.lines())
                .hasSameSizeAs(stoppedBy("plain").lines())
                .allMatch(line -> line.matches("\\p{Print}*"))
                .contains("  Remedy: a\\u001B[2J\\u000Ab\\u009B");
        assertThat(report.json().toString()).matches("\\p{Print}*");
    }

    @Test
    void unknownLagIsADashInTheTable() {
        assertThat(stoppedBy("plain").lines()).anyMatch(line -> line.matches("orders +STOPPED +1 +-"));
    }

    @Test
    void jsonHasNumbersAndDefaultValues() {
        JsonNode json = new ObjectMapper().valueToTree(stoppedBy("plain").json());

        assertThat(json.at("/0/state")).hasToString("\"STOPPED\"");
        assertThat(json.at("/0/settings/paused")).hasToString("false");
        assertThat(json.at("/0/topics/0/partitions/0/endOffset")).hasToString("7");
    }
}
