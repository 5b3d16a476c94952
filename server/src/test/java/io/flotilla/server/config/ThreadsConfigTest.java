package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ThreadsConfigTest {
    private static final long GIB = 1L << 30;

    @Test
    void poolsFollowTheCoreCount() {
        assertThat(ThreadsConfig.of(with(Map.of()), cores(2), GIB)).isEqualTo(new ThreadsConfig(2, 2, 2, 2, 2, 2, 2));
        assertThat(ThreadsConfig.of(with(Map.of()), cores(64), 16 * GIB))
                .isEqualTo(new ThreadsConfig(64, 64, 64, 16, 64, 64, 64));
    }

    @Test
    void aSmallHeapLimitsThePoolsThatHoldMemoryOutsideTheBudget() {
        assertThat(ThreadsConfig.of(with(Map.of()), cores(64), GIB / 4))
                .isEqualTo(new ThreadsConfig(64, 64, 4, 16, 64, 8, 8));
    }

    @Test
    void kafkasKeysSetThePoolsAndLowValuesAreReported() {
        ServerProperties properties = with(Map.of(
                "num.network.threads",
                "3",
                "num.io.threads",
                "8",
                "background.threads",
                "10",
                "group.coordinator.threads",
                "5"));

        assertThat(ThreadsConfig.of(properties, cores(16), 8 * GIB)).isEqualTo(new ThreadsConfig(3, 8, 8, 10, 8, 8, 5));
        assertThat(ThreadsConfig.remarks(properties, 16))
                .singleElement()
                .asString()
                .startsWith("num.network.threads=3 uses less than half of the 16 cores");
    }

    @Test
    void numPartitionLoopsOverridesNumIoThreads() {
        ServerProperties properties = with(Map.of("num.io.threads", "8", "num.partition.loops", "1"));

        assertThat(ThreadsConfig.of(properties, cores(2), GIB)).isEqualTo(new ThreadsConfig(2, 8, 4, 2, 1, 1, 1));
    }

    @Test
    void anInvalidCountIsIgnoredWithAWarning() {
        ServerProperties properties = with(Map.of("num.io.threads", "100000"));

        assertThat(ThreadsConfig.of(properties, cores(2), GIB).io()).isEqualTo(2);
        assertThat(properties.warnings()).singleElement().asString().contains("num.io.threads=100000", "1024");
    }

    private static FileDescriptors cores(int count) {
        return new FileDescriptors(65_536, count);
    }

    private static ServerProperties with(Map<String, String> given) {
        return ServerProperties.of("server.properties", given, Map.of());
    }
}
