package io.flotilla.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.scrub.LogScrubber;
import io.flotilla.broker.storage.scrub.ReplicaComparator;
import io.flotilla.broker.storage.scrub.ScrubScheduler;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.time.SystemClock;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryMetricsTest {
    private static final PartitionId PARTITION = new PartitionId(OrdersImage.ORDERS, 0);

    @TempDir
    Path folder;

    private final BrokerTraffic traffic = new BrokerTraffic(new SystemClock());
    private LogDirectory directory;

    @BeforeEach
    void open() {
        directory = LogDirectory.open(
                FileDisk.at(folder, traffic.ofDisks(), new OpenFileCache(16)),
                new DirectorySettings("c", 1, new DirectoryId(new UUID(3, 1)), LogConfig.DEFAULT),
                Runnable::run,
                failure -> {});
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private PartitionLog logWithARecord() {
        directory.create(Map.of(PARTITION, "orders"));
        PartitionLog log = directory.openLog(PARTITION);
        log.appendAsLeader(
                new RecordBatchBuilder(Codec.NONE, 64)
                        .add(1_000, null, new byte[100])
                        .build(),
                0,
                1_000);
        directory.flusher().submit(log.beginSync(), log::completeSync);
        return log;
    }

    private String page() {
        return Pages.of(new DirectoryMetrics(List.of(directory)));
    }

    private String line(String name, long value) {
        return "\nflotilla_" + name + "{directory=\"" + folder + "\"} " + (double) value + "\n";
    }

    @Test
    void reportsLogBytesAndFreeSpace() {
        PartitionLog log = logWithARecord();
        assertThat(page())
                .contains(
                        line("log_directory_offline", 0),
                        line("log_directory_logs", 1),
                        line("log_directory_bytes", log.view().sizeBytes()),
                        line("log_directory_damaged_logs", 0))
                .containsPattern("flotilla_log_directory_free_bytes\\{.*} [1-9]");
    }

    @Test
    void reportsCorruptLogsAndOfflineDirectories() {
        logWithARecord().markCorrupt(new LogCorruption(0, "injected"));
        assertThat(page()).contains(line("log_directory_damaged_logs", 1));
        directory.health().fail(new DiskException(DiskException.Kind.IO, "injected"));
        assertThat(page()).contains(line("log_directory_offline", 1));
    }

    @Test
    void reportsScrubProgress() {
        PartitionLog log = logWithARecord();
        ScrubScheduler scheduler = new ScrubScheduler(
                new LogScrubber(directory, ReplicaComparator.NONE),
                new ScrubScheduler.Settings(1 << 20, TimeUnit.DAYS.toNanos(1)),
                0);
        for (long seconds = 0; seconds < 100; seconds++) {
            scheduler.tick(TimeUnit.SECONDS.toNanos(seconds), 0);
        }
        assertThat(page())
                .contains(
                        line("log_scrub_bytes_total", log.view().sizeBytes()),
                        line("log_scrub_compared_bytes_total", 0),
                        line("log_scrub_damaged_logs_total", 0),
                        line("log_scrub_different_logs_total", 0));
    }

    @Test
    void fsyncsAreTimed() {
        long before = syncs();
        logWithARecord();
        assertThat(syncs()).isGreaterThan(before);
    }

    private long syncs() {
        return Pages.of(traffic)
                .lines()
                .filter(line -> line.startsWith("flotilla_log_flush_seconds_count "))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
                .sum();
    }
}
