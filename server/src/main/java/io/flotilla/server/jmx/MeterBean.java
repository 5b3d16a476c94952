package io.flotilla.server.jmx;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** A counter with the attributes of Kafka's meters: exponentially weighted rates. Thread-safe. */
final class MeterBean implements Bean {
    private static final int[] WINDOW_SECONDS = {60, 300, 900};

    private final String eventType;
    private final TimeUnit unit;
    private final LongSupplier count;
    private final double[] rates = new double[WINDOW_SECONDS.length];
    private long tickedCount;
    private double ageSeconds;

    MeterBean(String eventType, LongSupplier count) {
        this(eventType, TimeUnit.SECONDS, count);
    }

    MeterBean(String eventType, TimeUnit unit, LongSupplier count) {
        this.unit = unit;
        this.eventType = eventType;
        this.count = count;
    }

    @Override
    public synchronized void tick(double elapsedSeconds) {
        long current = count.getAsLong();
        double rate = (current - tickedCount) / inUnits(elapsedSeconds);
        tickedCount = current;
        ageSeconds += elapsedSeconds;
        for (int i = 0; i < rates.length; i++) {
            // The divisor gives no weight to the time before the meter existed.
            double weight =
                    Math.expm1(-elapsedSeconds / WINDOW_SECONDS[i]) / Math.expm1(-ageSeconds / WINDOW_SECONDS[i]);
            rates[i] += weight * (rate - rates[i]);
        }
    }

    private double inUnits(double seconds) {
        return seconds * unit.convert(Duration.ofSeconds(1));
    }

    synchronized double oneMinuteRate() {
        return rates[0];
    }

    @Override
    public synchronized Map<String, Object> attributes() {
        return Map.of(
                "Count",
                count.getAsLong(),
                "EventType",
                eventType,
                "RateUnit",
                unit,
                "MeanRate",
                ageSeconds == 0 ? 0 : tickedCount / inUnits(ageSeconds),
                "OneMinuteRate",
                rates[0],
                "FiveMinuteRate",
                rates[1],
                "FifteenMinuteRate",
                rates[2]);
    }
}
