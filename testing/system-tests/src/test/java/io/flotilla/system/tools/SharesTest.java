package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.scenario.Scenario;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code scripts/test.sh --share N} runs one of 12 shards, called shares, which together cover every long suite. */
@Tag("unit")
class SharesTest {
    private static final List<String> ESSENTIAL = List.of(
            "class io/flotilla/system/security/AuthorizationRulesTest.java",
            "class io/flotilla/system/compatibility/MixedEncodingsTest.java",
            "class io/flotilla/system/compatibility/ReleasedDataTest.java",
            "class io/flotilla/chaos/scenario/ScenarioChaosTest.java",
            "scenario kill-leader",
            "scenario power-loss");
    private static final List<List<String>> SHARES = new ArrayList<>();

    @BeforeAll
    static void listShares() throws Exception {
        for (int share = 1; share <= 12; share++) {
            Shell.Run listed = list(share);
            assertThat(listed.code()).as(listed.output()).isZero();
            SHARES.add(listed.output().lines().toList());
        }
    }

    @Test
    void everyShareHasTheEssentialSuites() {
        assertThat(SHARES).allSatisfy(share -> assertThat(share).containsAll(ESSENTIAL));
    }

    @Test
    void everyOtherSuiteIsInExactlyOneShare() throws Exception {
        List<String> expected = new ArrayList<>(List.of(
                "check packages",
                "check console",
                "class io/flotilla/system/kafka/KafkaEcosystemTest.java",
                "class io/flotilla/quorum/raft/SnapshotsTest.java",
                "class io/flotilla/chaos/scenario/ImageChaosTest.java"));
        Stream.of(Scenario.values()).forEach(scenario -> expected.add("scenario " + scenario));
        try (Stream<Path> mutants = Files.list(Repository.ROOT.resolve("testing/simulator/src/main/mutants"))) {
            mutants.forEach(file ->
                    expected.add("mutant " + file.getFileName().toString().replace(".mutant", "")));
        }
        expected.removeAll(ESSENTIAL);

        assertThat(SHARES.stream().flatMap(List::stream).filter(suite -> !ESSENTIAL.contains(suite)))
                .doesNotHaveDuplicates()
                .containsAll(expected);
    }

    @Test
    void ciRunsTheShareThatIsCheckedIn() throws Exception {
        int share = Integer.parseInt(
                Files.readString(Repository.ROOT.resolve(".ci/share")).strip());

        Shell.Run listed = Shell.run(Map.of(), "'" + Repository.ROOT.resolve(".ci/run") + "' --list");

        assertThat(listed.output().lines()).containsExactlyElementsOf(SHARES.get(share - 1));
    }

    @Test
    void aShareThatDoesNotExistIsRejected() throws Exception {
        assertThat(list(13)).isEqualTo(new Shell.Run(1, "test.sh: --share 13: must be a number, 1 to 12\n"));
    }

    private static Shell.Run list(int share) throws Exception {
        return Shell.run(Map.of(), "'" + Shell.SCRIPTS.resolve("test.sh") + "' --list --share " + share);
    }
}
