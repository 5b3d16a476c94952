package io.flotilla.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.soak.SoakRun;
import io.flotilla.chaos.soak.SoakSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the scenarios on an image of this build: all, or those that flotilla.chaos.scenarios names.
 *
 * <p>For a long run: {@code -Pcontainers -Dflotilla.chaos.minutes=2}.
 */
@Tag("chaos")
@Tag("ci")
class ScenarioChaosTest {
    private static final double MINUTES = Double.parseDouble(System.getProperty("flotilla.chaos.minutes", "0.1"));

    static Stream<Scenario> scenarios() {
        String names = System.getProperty("flotilla.chaos.scenarios", "all");
        return names.equals("all")
                ? Stream.of(Scenario.values())
                : Stream.of(names.split(","))
                        .map(name -> Scenario.named(name)
                                .orElseThrow(() -> new IllegalArgumentException(
                                        "unknown scenario '" + name + "'; see scripts/chaos.sh list")));
    }

    @BeforeAll
    static void buildImage() throws IOException, InterruptedException {
        ImageUnderTest.build();
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void nothingIsLostDuplicatedOrReordered(Scenario scenario) throws IOException, InterruptedException {
        if (System.getenv("CI") == null) {
            scenario.unsupported().ifPresent(reason -> {
                System.out.println("left out: " + scenario + ": " + reason);
                Assumptions.abort(reason);
            });
        }
        long startNanos = System.nanoTime();
        run(scenario);
        // scripts/dev/lib/items.sh reads this line.
        System.out.println(
                "took " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " s: scenario " + scenario);
    }

    private static void run(Scenario scenario) throws IOException, InterruptedException {
        if (scenario == Scenario.ROLLING_UPGRADE) {
            ImageUnderTest.run(Map.of(), "", List.of("scripts/dev/build-release.sh", "--image"));
        }
        long seed = new SplittableRandom().nextLong(1_000_000);
        Path folder = Path.of("target", "chaos", scenario + "-" + seed).toAbsolutePath();
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        if (scenario == Scenario.SOAK) {
            var settings = new SoakSettings(ImageUnderTest.NAME, seed, MINUTES, folder, Set.of(), false, false, 0);
            assertThat(new SoakRun(settings, out).run())
                    .as("seed %d, samples and logs in %s", seed, folder)
                    .isTrue();
            return;
        }
        RunSettings settings = new RunSettings(ImageUnderTest.NAME, seed, MINUTES, "all", folder, false, 0);
        if (scenario == Scenario.LOST_SOURCE || scenario == Scenario.LOST_CLUSTER) {
            assertThat(
                            scenario == Scenario.LOST_SOURCE
                                    ? new StandbyRun(settings, out).run()
                                    : new RestoreRun(settings, out).run())
                    .as("seed %d, logs in %s", seed, folder)
                    .isTrue();
            return;
        }
        Verdict verdict = new ScenarioRun(scenario, settings, out).run();
        assertThat(verdict.holds())
                .as("seed %d, history in %s: %s", seed, folder, verdict.examples())
                .isTrue();
        assertThat(verdict.setup().build()).contains("(commit ");
    }
}
