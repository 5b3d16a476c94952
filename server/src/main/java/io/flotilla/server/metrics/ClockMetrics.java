package io.flotilla.server.metrics;

import io.flotilla.broker.membership.clock.BrokerClock;
import java.util.Map;

/** A broker's clock skew, and whether it has paused expiry because of its clock. Thread-safe. */
public record ClockMetrics(BrokerClock clock) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        readings.gauge(
                "clock_expiry_paused",
                "1 while nothing expires because the clock has jumped or other brokers do not confirm it.",
                Map.of(),
                clock.isExpiryPaused() ? 1 : 0);
        readings.gauge(
                "restore_expiry_held",
                "1 while nothing expires because the cluster was restored, and has not been adopted.",
                Map.of(),
                clock.isExpiryHeld() ? 1 : 0);
        readings.gauge(
                "clock_max_skew_seconds",
                "Largest difference between this broker's clock and that of a broker it polls.",
                Map.of(),
                clock.maxSkewMs() / 1e3);
    }
}
