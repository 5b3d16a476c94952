package io.flotilla.server.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerPortsTest {
    @Test
    void theCacheMovesToTheNextWritableDirectoryAfterAFailure(@TempDir Path first, @TempDir Path second) {
        var disks = BrokerPorts.cacheDisks(List.of(first.resolve("missing"), first, second));

        for (Path expected : List.of(first, second, first)) {
            assertThat(disks.get().name())
                    .isEqualTo(expected.resolve("remote-cache").toString());
        }
    }
}
