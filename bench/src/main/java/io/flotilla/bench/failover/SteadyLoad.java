package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Driver;
import java.io.IOException;

/** Controls a {@code steady-load} driver, which produces at a fixed rate and tracks the gaps between acks. */
public record SteadyLoad(Driver driver) implements Outage.Clients, AutoCloseable {
    /**
     * The gaps since {@link #watch}.
     *
     * @param openMs the time since the last acknowledgement
     */
    public record Gaps(double longestMs, double openMs, long failedRecords) {}

    /** Directs the load to a partition, and waits for that many acknowledgements from it. */
    public void warmUp(int partition, int acks) throws IOException {
        driver.writeLine("partition " + partition + " " + acks);
        driver.await("sending");
    }

    @Override
    public void watch() throws IOException {
        driver.request("watch");
    }

    @Override
    public double openMs() throws IOException {
        return gaps().openMs();
    }

    public Gaps gaps() throws IOException {
        String[] fields = driver.request("gaps").split(" ", -1);
        return new Gaps(Double.parseDouble(fields[0]), Double.parseDouble(fields[1]), Long.parseLong(fields[2]));
    }

    /** The acknowledgement latency of the records sent since {@link #watch}. */
    public record AckLatency(double medianMs, double maxMs) {}

    /** Waits for the records in flight. A record that failed counts with the time until its failure. */
    public AckLatency latency() throws IOException {
        String[] fields = driver.request("latency").split(" ", -1);
        return new AckLatency(Double.parseDouble(fields[0]), Double.parseDouble(fields[1]));
    }

    @Override
    public void close() {
        driver.close();
    }
}
