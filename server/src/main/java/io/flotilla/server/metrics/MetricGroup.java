package io.flotilla.server.metrics;

/**
 * Related metrics, read on the thread that serves a scrape, one scrape at a time. The cost of a read must be at most
 * linear in the number of partitions.
 */
public interface MetricGroup {
    void read(Readings readings);
}
