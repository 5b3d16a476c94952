package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.Interpreter.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Release;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tests of the libraries of 1.0.0, as git has them, pass with this build's libraries. */
@Tag("process")
class ReleasedLibraryProgramsTest {
    private static final Map<String, String> SETTINGS = Map.of("transaction.state.log.num.partitions", "1");

    /** It expects the refusal of a child's client, which now works. */
    private static final String OBSOLETE = "test_child_process_flushes_at_its_exit_and_cannot_connect";

    @RegisterExtension
    static final TestCluster CURRENT = TestCluster.ofNodes(1, SETTINGS);

    @RegisterExtension
    static final TestCluster RELEASED = TestCluster.ofNodes(1, SETTINGS).running(Release.SIXTH);

    @TempDir
    private Path folder;

    @BeforeAll
    static void requireLibraries() {
        Interpreter.requireAll();
    }

    @ParameterizedTest
    @CsvSource({"CONDA_PYTHON, DEBIAN_PYTHON", "NODE, NODE"})
    void onThisBuildsBrokerAndOnTheOldestSupportedOne(Interpreter onCurrent, Interpreter onReleased) throws Exception {
        Concurrently.forEach(
                List.of(Map.entry(onCurrent, CURRENT), Map.entry(onReleased, RELEASED)),
                pair -> assertPass(pair.getKey(), pair.getValue()));
    }

    private void assertPass(Interpreter interpreter, TestCluster cluster) throws Exception {
        Path project = Files.createTempDirectory(folder, "project");
        String tests = interpreter == NODE ? "--test-reporter=tap client.test.js" : "-m unittest test_client";
        Shell.Run run = Shell.run(Map.of("FLOTILLA_SERVERS", cluster.client(1)), """
                set -e -o pipefail; cd '%2$s'
                git -C '%1$s' show %3$s:sdk/node/test/client.test.js >client.test.js
                git -C '%1$s' show %3$s:sdk/python/tests/test_client.py | sed 's/def %4$s/def obsolete/' >test_client.py
                echo '{ "type": "module" }' >package.json
                mkdir node_modules
                ln -s '%1$s/sdk/node' node_modules/flotilla-client
                PYTHONPATH='%1$s/sdk/python' %5$s %6$s
                """.formatted(
                        Repository.ROOT, project, Release.FIFTH, OBSOLETE, interpreter.command, tests));

        String broker = cluster.equals(CURRENT) ? "this build" : "the released broker";
        assertThat(run.code())
                .as("%s on %s%n%s", interpreter, broker, run.output())
                .isZero();
        assertThat(run.output()).containsPattern("Ran 25 tests|# pass 21");
    }
}
