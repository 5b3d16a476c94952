package io.flotilla.system.tools;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.scenario.Scenario;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks {@code scripts/shards.sh} in a small checkout with two shards, and the plan of this checkout. */
@Tag("unit")
class ShardsTest {
    @TempDir
    Path checkout;

    @BeforeEach
    void createCheckout() throws IOException {
        Path scripts = Files.createDirectory(checkout.resolve("scripts"));
        for (String script : List.of("lib.sh", "shards.sh", "test.sh")) {
            Files.copy(Shell.SCRIPTS.resolve(script), scripts.resolve(script), StandardCopyOption.COPY_ATTRIBUTES);
        }
        write("broker/src/test/java/io/flotilla/broker/BTest.java", "@Tag(\"slow\")\n");
        write("testing/simulator/src/test/java/io/flotilla/sim/CTest.java", "@Tag(\"process\")\n");
        write("testing/simulator/src/main/mutants/keep-the-elr.mutant", "");
        write("chaos-tests/src/main/java/io/flotilla/chaos/scenario/Scenario.java", "    KILL_LEADER(\n");
        write(".ci/shard", "shards=2\nrotation=1\nshard=1\n");
        write(".ci/plan", """
                all 5 scenario kill-leader
                1 40 class broker.BTest
                1 60 check console
                2 10 class sim.CTest
                2 20 check packages
                2 3 mutant keep-the-elr
                """);
    }

    @Test
    void anUnlistedClassFailsTheBuildAndNamesTheShortestShard() throws Exception {
        write("broker/src/test/java/io/flotilla/broker/ATest.java", "@Tag(\"slow\")\n");

        assertThat(run(checkout, "scripts/test.sh"))
                .isEqualTo(new Shell.Run(
                        1,
                        ".ci/plan: class broker.ATest is in no shard; add the line: 2 SECONDS class broker.ATest\n"));
    }

    @Test
    void addingAClassMovesNoOtherItem() throws Exception {
        List<String> first = shards("list 1");
        List<String> second = new ArrayList<>(shards("list 2"));

        write("broker/src/test/java/io/flotilla/broker/ATest.java", "@Tag(\"slow\")\n");
        Files.writeString(checkout.resolve(".ci/plan"), "2 900 class broker.ATest\n", APPEND);

        second.add("class broker.ATest");
        assertThat(shards("list 1")).contains("class broker.BTest").isEqualTo(first);
        assertThat(shards("list 2")).isEqualTo(second);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1 10 class sim.CTest       | class sim.CTest is also on line 4
            1 10 class sim.DeletedTest | class sim.DeletedTest does not exist
            3 10 class sim.CTest       | shard 3 must be all, or 1 to 2
            1 SECONDS class sim.CTest  | expected SHARD SECONDS KIND NAME
            """)
    void anInvalidLineIsRejected(String line, String error) throws Exception {
        Files.writeString(checkout.resolve(".ci/plan"), line + "\n", APPEND);

        Shell.Run checked = run(checkout, "scripts/shards.sh check");

        assertThat(checked.code()).isEqualTo(1);
        assertThat(checked.output()).startsWith(".ci/plan:7: " + error);
    }

    @Test
    void eachRotationTakesNewSeeds() throws Exception {
        assertThat(shards("list")).startsWith("shard 1 of 2", "seeds from 100000");
        shards("advance");
        assertThat(shards("list")).startsWith("shard 2 of 2", "seeds from 100200");
        shards("advance");
        assertThat(shards("list")).startsWith("shard 1 of 2", "seeds from 100400");
    }

    @Test
    void recordingChangesOnlyTheSeconds() throws Exception {
        List<String> before = shards("list 2");
        write("target/test-items.txt", "500 class sim.CTest\n1 class sim.ShortTest\n");

        assertThat(shards("record")).containsExactly("shard 1: 105 s", "shard 2: 528 s");
        assertThat(shards("list 2")).isEqualTo(before);
    }

    @Test
    void aShardThatDoesNotExistIsRejected() throws Exception {
        assertThat(run(checkout, "scripts/test.sh --list --shard 3"))
                .isEqualTo(new Shell.Run(1, "shards.sh: shard 3: must be a number, 1 to 2\n"));
    }

    @Test
    void theReleasedOptionStillTakesTwelveNumbers() throws Exception {
        assertThat(lines(checkout, "scripts/test.sh --list --share 12")).isEqualTo(shards("list 2"));
    }

    @Test
    void ciRunsTheShardThatIsCheckedIn() throws Exception {
        assertThat(lines(Repository.ROOT, ".ci/run --list"))
                .isEqualTo(lines(Repository.ROOT, "scripts/shards.sh list"));
    }

    @Test
    void everyShardHasTheEssentialSuitesAndARotationHasEveryScenario() throws Exception {
        List<String> rotation = new ArrayList<>();
        int shards = lines(Repository.ROOT, "scripts/shards.sh check").size();
        for (int shard = 1; shard <= shards; shard++) {
            List<String> items = lines(Repository.ROOT, "scripts/shards.sh list " + shard);
            assertThat(items)
                    .contains(
                            "class system.security.AuthorizationRulesTest",
                            "class system.compatibility.MixedEncodingsTest",
                            "class system.compatibility.ReleasedDataTest",
                            "class chaos.scenario.ScenarioChaosTest",
                            "scenario kill-leader",
                            "scenario power-loss");
            rotation.addAll(items);
        }

        assertThat(rotation)
                .containsAll(Stream.of(Scenario.values())
                        .map(scenario -> "scenario " + scenario)
                        .toList());
    }

    private void write(String path, String text) throws IOException {
        Path file = checkout.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private List<String> shards(String arguments) throws Exception {
        return lines(checkout, "scripts/shards.sh " + arguments);
    }

    private static List<String> lines(Path root, String command) throws Exception {
        Shell.Run run = run(root, command);
        assertThat(run.code()).as(run.output()).isZero();
        return run.output().lines().toList();
    }

    private static Shell.Run run(Path root, String command) throws Exception {
        return Shell.run(Map.of("ROOT", root.toString()), "cd \"$ROOT\"; " + command);
    }
}
