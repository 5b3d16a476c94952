package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileDescriptorsTest {
    @Test
    void logFilesTakeAtMostHalfOfTheLimit() {
        var descriptors = new FileDescriptors(4096, 2);

        assertThat(descriptors.logFiles(0, 2)).isEqualTo(2048);
        assertThat(descriptors.logFiles(100, 2)).isEqualTo(100);
        assertThat(descriptors.logFiles(4000, 2)).isEqualTo(2048);
    }

    @Test
    void underALowLimitLogFilesGetWhatTheEventLoopsLeave() {
        assertThat(new FileDescriptors(1024, 2).logFiles(0, 2)).isEqualTo(410);
        assertThat(new FileDescriptors(1024, 128).logFiles(0, 16)).isEqualTo(368);
        assertThat(new FileDescriptors(512, 2).logFiles(0, 2)).isEqualTo(74);
    }

    @Test
    void onlyTheDefaultIsCappedUnderAHugeLimit() {
        var descriptors = new FileDescriptors(Integer.MAX_VALUE, 2);

        assertThat(descriptors.logFiles(0, 2)).isEqualTo(65_536);
        assertThat(descriptors.logFiles(100_000, 2)).isEqualTo(100_000);
    }

    @ParameterizedTest
    @CsvSource({"512, 1024, 8", "1024, 128, 16", "1024, 2, 2", "8192, 128, 128"})
    void defaultsFitAnyCoreCount(int limit, int cores, int clientLoops) {
        var descriptors = new FileDescriptors(limit, cores);

        assertThat(descriptors.clientLoops()).isEqualTo(clientLoops);
        assertThat(descriptors.defect(clientLoops)).isEmpty();
        assertThat(descriptors.remark(clientLoops).isPresent()).isEqualTo(clientLoops < cores);
    }

    @Test
    void refusalNamesALimitThatSuffices() {
        assertThat(new FileDescriptors(1024, 128).defect(300).orElseThrow()).contains("at least 2048");
        assertThat(new FileDescriptors(2048, 128).defect(300)).isEmpty();
    }
}
