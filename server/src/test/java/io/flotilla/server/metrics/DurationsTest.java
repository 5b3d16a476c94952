package io.flotilla.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DurationsTest {
    private static final long MICROS = 1_000;
    private static final long SECONDS = 1_000_000_000;

    private static String page(long... nanos) {
        Durations durations = new Durations();
        for (long each : nanos) {
            durations.add(each);
        }
        return Pages.of(readings -> readings.durations("test_seconds", "A test.", durations));
    }

    @Test
    void bucketUpperBoundsAreInclusive() {
        String page = page(0, 100 * MICROS, 100 * MICROS + 1, 200 * MICROS, 300 * MICROS);
        assertThat(page)
                .contains(
                        "flotilla_test_seconds_bucket{le=\"1.0E-4\"} 2\n",
                        "flotilla_test_seconds_bucket{le=\"2.0E-4\"} 4\n",
                        "flotilla_test_seconds_bucket{le=\"4.0E-4\"} 5\n",
                        "flotilla_test_seconds_count 5\n");
    }

    @Test
    void samplesAboveTheLastBoundGoToTheInfBucket() {
        assertThat(page(13 * SECONDS, 14 * SECONDS, 3600 * SECONDS))
                .contains(
                        "flotilla_test_seconds_bucket{le=\"13.1072\"} 1\n",
                        "flotilla_test_seconds_bucket{le=\"+Inf\"} 3\n",
                        "flotilla_test_seconds_sum 3627.0\n");
    }

    @Test
    void negativeSampleGoesToTheFirstBucket() {
        assertThat(page(-5)).contains("flotilla_test_seconds_bucket{le=\"1.0E-4\"} 1\n");
    }
}
