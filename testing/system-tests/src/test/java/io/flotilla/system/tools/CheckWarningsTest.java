package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code scripts/dev/check-warnings.sh} makes the compiler's warnings errors, except in released lines. */
class CheckWarningsTest {
    @TempDir
    Path folder;

    @Test
    void warningInAReleasedLinePasses() throws Exception {
        assertThat(check("client/src/main/java/io/flotilla/client/Producer.java", 1))
                .isEqualTo(new Shell.Run(0, ""));
    }

    @Test
    void warningInANewLineFails() throws Exception {
        String file = "testing/system-tests/src/test/java/io/flotilla/system/tools/CheckWarningsTest.java";

        Shell.Run run = check(file, 14);

        assertThat(run.code()).isEqualTo(1);
        assertThat(run.output()).contains(file + ":14: [UnusedVariable] never read");
    }

    /** Other steps of scripts/test.sh write to the same log, and may leave a line unfinished. */
    @Test
    void warningAfterOtherOutputOnItsLineFails() throws Exception {
        String file = "testing/system-tests/src/test/java/io/flotilla/system/tools/CheckWarningsTest.java";

        assertThat(check("other output", file, 14).code()).isEqualTo(1);
    }

    private Shell.Run check(String file, int line) throws Exception {
        return check("", file, line);
    }

    private Shell.Run check(String prefix, String file, int line) throws Exception {
        String warning =
                "[WARNING] %s:[%d,4] [UnusedVariable] never read\n".formatted(Repository.ROOT.resolve(file), line);
        Path log = Files.writeString(folder.resolve("maven.log"), prefix + warning);
        return Shell.run(Map.of(), "'" + Shell.SCRIPTS.resolve("dev/check-warnings.sh") + "' '" + log + "'");
    }
}
