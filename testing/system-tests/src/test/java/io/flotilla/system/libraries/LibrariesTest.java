package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.Interpreter.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The libraries' own tests, on one node. */
@Tag("process")
@Tag("ci")
class LibrariesTest {
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("http.api.enable", "true", "transaction.state.log.num.partitions", "1"));

    @BeforeAll
    static void requireLibraries() {
        Interpreter.requireAll();
    }

    @Test
    void ownTestsPass() throws Exception {
        // Only two at once, because some of them have deadlines of a few seconds.
        var lanes = List.of(List.of(Interpreter.DEBIAN_PYTHON, Interpreter.CONDA_PYTHON), List.of(NODE));
        Concurrently.forEach(lanes, lane -> {
            for (Interpreter interpreter : lane) {
                assertOwnTestsPass(interpreter);
            }
        });
    }

    private static void assertOwnTestsPass(Interpreter interpreter) throws Exception {
        String tests = interpreter == NODE
                ? " --test --test-reporter=tap sdk/node/test/*.test.js"
                : " -m unittest discover -s sdk/python/tests";
        String command = "cd " + Repository.ROOT + " && PYTHONPATH=sdk/python " + interpreter.command + tests;

        Shell.Run run = Shell.run(Map.of("FLOTILLA_SERVERS", CLUSTER.client(1)), command);

        assertThat(run.code()).as("%s%n%s", command, run.output()).isZero();
        assertThat(run.output()).containsPattern("(Ran|# pass) \\d\\d");
    }
}
