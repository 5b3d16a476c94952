package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.Shell;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code flotilla server} without a configuration file. */
@Tag("process")
class LocalServerTest {
    @TempDir
    Path folder;

    @Test
    void aDaemonRunsWithoutAConfigFileAndRotatesItsLog() throws Exception {
        flotilla(3, "server status");
        try {
            flotilla(
                    0,
                    "server -daemon --override listeners=CLIENT://127.0.0.1:17192,INTERNAL://127.0.0.1:17193"
                            + " --override controller.quorum.voters=1@127.0.0.1:17194"
                            + " --override controller.quorum.bootstrap.servers=127.0.0.1:17193");
            flotilla(0, "cluster ready --first-write --bootstrap-server 127.0.0.1:17192");
            assertThat(Scrape.get("127.0.0.1:17195", "/").body()).contains("<title>Flotilla</title>");
            assertThat(folder.resolve("flotilla/local/data")).isNotEmptyDirectory();
        } finally {
            flotilla(0, "server stop");
        }
        assertThat(folder.resolve("logs/server-1.log.1")).isNotEmptyFile();
        assertThat(folder.resolve("logs/server-1.log")).isNotEmptyFile();
        assertThat(folder.resolve("logs/server-1.out")).content().doesNotContain("INFO");
    }

    private void flotilla(int code, String arguments) throws Exception {
        Shell.Run run = Shell.run(
                Map.of(
                        "XDG_STATE_HOME",
                        folder.toString(),
                        "LOG_DIR",
                        folder + "/logs",
                        "FLOTILLA_HEAP",
                        "256m",
                        "FLOTILLA_LOG_FILE_MAX_SIZE",
                        "1KB"),
                "'" + Shell.SCRIPTS.resolve("flotilla") + "' " + arguments);
        assertThat(run.code()).as(run.output()).isEqualTo(code);
    }
}
