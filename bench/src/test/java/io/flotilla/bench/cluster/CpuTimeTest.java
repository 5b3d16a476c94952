package io.flotilla.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CpuTimeTest {
    @Test
    void machineTimeExcludesIdleIowaitAndSteal() {
        assertThat(CpuTime.parseMachine("cpu  100 200 400 9000 9000 800 1600 9000 0 0"))
                .isEqualTo(31);
    }

    @ParameterizedTest
    @CsvSource({"C1 CompilerThre, 3", "C2 CompilerThre, 3", "GC Thread#0, 0", "pool (a) 1, 0"})
    void addsUserAndSystemTimeAndRecognizesCompilerThreads(String thread, double compiler) {
        String stat = "71 (" + thread + ") S 1 70 70 0 -1 4194368 900 0 4 0 250 50 7 9 20 0 31 0";

        assertThat(CpuTime.parse(stat)).isEqualTo(new CpuTime(3, compiler));
    }
}
