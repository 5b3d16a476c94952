package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FileDescriptorsTest {
    @Test
    void logFilesTakeAtMostHalfOfTheLimit() {
        assertThat(FileDescriptors.forLogFiles(0, 1024)).isEqualTo(512);
        assertThat(FileDescriptors.forLogFiles(100, 1024)).isEqualTo(100);
        assertThat(FileDescriptors.forLogFiles(1000, 1024)).isEqualTo(512);
    }

    @Test
    void underALowLimitLogFilesTakeLessThanHalf() {
        assertThat(FileDescriptors.forLogFiles(0, 512)).isEqualTo(128);
        assertThat(FileDescriptors.forLogFiles(0, 256)).isEqualTo(16);
    }

    @Test
    void onlyTheDefaultIsCappedUnderAHugeLimit() {
        assertThat(FileDescriptors.forLogFiles(0, Integer.MAX_VALUE)).isEqualTo(65_536);
        assertThat(FileDescriptors.forLogFiles(100_000, Integer.MAX_VALUE)).isEqualTo(100_000);
    }
}
