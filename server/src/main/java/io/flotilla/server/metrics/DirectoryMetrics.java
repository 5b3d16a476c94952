package io.flotilla.server.metrics;

import io.flotilla.broker.storage.directory.DirectoryUsage;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.ScrubReport;
import io.flotilla.broker.storage.trash.DeletionCause;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.Inodes;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Metrics for each log directory of a broker. Reading them queries the disks for free space. Thread-safe. */
public final class DirectoryMetrics implements MetricGroup {
    private final List<LogDirectory> directories;

    public DirectoryMetrics(List<LogDirectory> directories) {
        this.directories = List.copyOf(directories);
    }

    @Override
    public void read(Readings readings) {
        for (LogDirectory directory : directories) {
            Map<String, String> labels = Map.of("directory", directory.name());
            read(directory, labels, readings);
            read(directory.trash(), directory.name(), readings);
            read(directory.health().scrub().total(), labels, readings);
        }
    }

    private static void read(LogDirectory directory, Map<String, String> labels, Readings readings) {
        DirectoryUsage usage = directory.usage();
        boolean offline = directory.health().isOffline();
        readings.gauge("log_directory_offline", "1 if the log directory is offline.", labels, offline ? 1 : 0);
        readings.gauge("log_directory_bytes", "Total size of the logs in the directory.", labels, usage.bytes());
        readings.gauge("log_directory_logs", "Logs in the directory.", labels, usage.logs());
        readings.gauge("log_directory_damaged_logs", "Corrupt logs in the directory.", labels, usage.damaged());
        Inodes inodes = directory.space().inodes();
        if (inodes.isLimited()) {
            readings.gauge(
                    "log_directory_inodes", "Inodes of the directory's file system.", labels, (double) inodes.total());
            readings.gauge("log_directory_free_inodes", "Free inodes on the directory's file system.", labels, (double)
                    inodes.free());
        }
        try {
            readings.gauge(
                    "log_directory_free_bytes",
                    "Free bytes on the directory's file system.",
                    labels,
                    directory.space().freeBytes());
        } catch (DiskException e) { // The gauge is omitted; log_directory_offline reports the failure.
        }
    }

    private static void read(Trash trash, String directory, Readings readings) {
        readings.gauge("log_trash_bytes", "Size of the segments in the trash.", Map.of("directory", directory), (double)
                trash.sizeBytes());
        for (DeletionCause cause : DeletionCause.values()) {
            readings.counter(
                    "log_deleted_records_total",
                    "Records that the directory's replicas have lost, by cause.",
                    Map.of("directory", directory, "cause", cause.name().toLowerCase(Locale.ROOT)),
                    trash.deletedRecords(cause));
        }
    }

    private static void read(ScrubReport.Pass scrubbed, Map<String, String> labels, Readings readings) {
        readings.counter("log_scrub_bytes_total", "Bytes read by the log scrubber.", labels, scrubbed.bytes());
        readings.counter(
                "log_scrub_compared_bytes_total",
                "Scrubbed bytes that were compared with other replicas.",
                labels,
                scrubbed.bytesCompared());
        readings.counter(
                "log_scrub_damaged_logs_total", "Corrupt logs found by the log scrubber.", labels, scrubbed.damaged());
        readings.counter(
                "log_scrub_different_logs_total",
                "Logs that pass local checks but differ from another replica.",
                labels,
                scrubbed.different());
    }
}
