package io.flotilla.server.jmx;

import com.google.common.base.Suppliers;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import java.time.Duration;
import java.util.function.Supplier;

/** Makes beans of a group's metrics. The beans of one scrape share a read of the group. Thread-safe. */
final class GroupView {
    private static final Duration CACHE_TIME = Duration.ofMillis(200);

    private final Supplier<Readings> readings;

    GroupView(MetricGroup group) {
        this.readings = Suppliers.memoizeWithExpiration(() -> read(group), CACHE_TIME)::get;
    }

    private static Readings read(MetricGroup group) {
        var readings = new Readings();
        group.read(readings);
        return readings;
    }

    synchronized double value(String metric) {
        return readings.get().sum(metric);
    }

    Bean intGauge(String metric) {
        return Bean.gauge(() -> (int) value(metric));
    }

    Bean longGauge(String metric) {
        return Bean.gauge(() -> (long) value(metric));
    }

    Bean meter(String eventType, String metric) {
        return new MeterBean(eventType, () -> (long) value(metric));
    }
}
