package io.flotilla.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.chaos.history.Mop;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class RunSettingsTest {
    private static RunSettings settings(double minutes, String acks) {
        return new RunSettings("flotilla:latest", 1, minutes, acks, Path.of("x"), false, 0);
    }

    @Test
    void minimumFaultCountGrowsWithDurationUpToFive() {
        assertThat(settings(2, "all").minFaults()).isEqualTo(5);
        assertThat(settings(0.5, "all").minFaults()).isEqualTo(1);
        assertThat(settings(10, "all").minFaults()).isEqualTo(5);
    }

    @Test
    void killScenarioRequiresItsTargetRoleToMove() {
        assertThat(Scenario.KILL_LEADER.expectation(3, 5)).isEqualTo(new Mop.Expectation(3, 5, 4, 0));
        assertThat(Scenario.KILL_CONTROLLER.expectation(3, 5)).isEqualTo(new Mop.Expectation(3, 5, 0, 4));
    }

    @Test
    void shortestTransactionsRunStillInjectsEachOfItsFiveFaults() {
        var run = new ScenarioRun(Scenario.TRANSACTIONS, settings(0.1, "all"), new PrintWriter(Writer.nullWriter()));
        assertThat(run.expectation().faults()).isEqualTo(5);
    }

    @Test
    void onlyAShortQueuesRunMayWriteFewerJobs() {
        var out = new PrintWriter(Writer.nullWriter());
        var brief = new ScenarioRun(Scenario.QUEUES, settings(0.1, "all"), out);
        var full = new ScenarioRun(Scenario.QUEUES, settings(1, "all"), out);
        assertThat(brief.expectation()).isEqualTo(full.expectation().with(Mop.Rule.FEWER_JOBS));
        assertThat(full.expectation().rules()).isEmpty();
    }

    @Test
    void invalidSettingsAreRejected() {
        assertThatThrownBy(() -> settings(0, "all")).hasMessageContaining("minutes 0.0");
        assertThatThrownBy(() -> settings(Double.NaN, "all")).hasMessageContaining("minutes NaN");
        assertThatThrownBy(() -> settings(11, "all"))
                .hasMessageContaining("minutes 11.0: must be 0.1 to 10.0, because")
                .hasMessageContaining("other seeds");
        assertThatThrownBy(() -> settings(2, "0")).hasMessageContaining("acks 0: must be all or 1");
    }
}
