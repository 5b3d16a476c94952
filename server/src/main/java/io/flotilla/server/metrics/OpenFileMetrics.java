package io.flotilla.server.metrics;

import io.flotilla.broker.storage.disk.OpenFileCache;

/** The broker's cache of open log files. Thread-safe. */
public final class OpenFileMetrics implements MetricGroup {
    private final OpenFileCache cache;

    public OpenFileMetrics(OpenFileCache cache) {
        this.cache = cache;
    }

    @Override
    public void read(Readings readings) {
        readings.gauge("log_open_files", "Files open in all log directories.", cache.openFiles());
        readings.gauge("log_open_files_max", "The effective log.open.files.max.", cache.limit());
        readings.counter("log_file_evictions_total", "Files closed to make room for others.", cache.evictions());
        readings.counter(
                "log_file_open_retries_total", "Opens retried for lack of file descriptors.", cache.exhaustions());
    }
}
