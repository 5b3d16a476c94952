package io.flotilla.broker.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.ScrubReport;
import io.flotilla.broker.storage.scrub.ReplicaComparator.Comparison;
import io.flotilla.broker.storage.scrub.ReplicaComparator.Outcome;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The scrub compares intact logs with other replicas, within the same rate limit. */
class ScrubComparisonTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long NOW_MS = 1_700_000_000_000L;
    private static final PartitionId FIRST = new PartitionId(new TopicId(new UUID(1, 2)), 0);
    private static final PartitionId SECOND_LOG = new PartitionId(FIRST.topic(), 1);
    private static final int BATCHES = 10;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final LogDirectory directory = LogDirectory.open(
            disk,
            new DirectorySettings("cluster", 3, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL),
            Runnable::run,
            failure -> {});
    private final List<String> requests = new ArrayList<>();
    private final List<CompletableFuture<Comparison>> results = new ArrayList<>();
    private final LogScrubber scrub = new LogScrubber(directory, (partition, start, end) -> {
        requests.add(partition.partition() + " from " + start + " to " + end);
        results.add(new CompletableFuture<>());
        return results.get(results.size() - 1);
    });
    private final ScrubScheduler scheduler =
            new ScrubScheduler(scrub, new ScrubScheduler.Settings(1 << 20, 10 * SECOND), 0);

    private long log(PartitionId partition, int batches, int bytes) {
        directory.create(Map.of(partition, "orders"));
        var log = directory.openLog(partition);
        for (int i = 0; i < batches; i++) {
            log.appendAsLeader(Batches.ofBytes(bytes), 0, 10);
        }
        directory.flusher().submit(log.beginSync(), log::completeSync);
        return log.view().sizeBytes();
    }

    private void complete(Outcome outcome, long bytesRead) {
        results.get(results.size() - 1).complete(new Comparison(outcome, bytesRead));
    }

    @Test
    void passWaitsForEachComparisonAndReportsItsProgress() {
        long bytes = log(FIRST, BATCHES, 300) + log(SECOND_LOG, BATCHES, 300);
        directory.create(Map.of(new PartitionId(FIRST.topic(), 2), "orders"));
        directory.openLog(new PartitionId(FIRST.topic(), 2)); // empty, so it is not compared
        scheduler.tick(10 * SECOND, NOW_MS);
        scheduler.tick(11 * SECOND, NOW_MS);
        scheduler.tick(12 * SECOND, NOW_MS);
        assertThat(requests).containsExactly("0 from 0 to " + BATCHES);
        assertThat(directory.health().scrub().isReading()).isTrue();
        assertThat(directory.health().scrub().lastEndMs()).isZero();

        complete(Outcome.ALIKE, 3 * bytes / 2);
        scheduler.tick(13 * SECOND, NOW_MS);
        assertThat(requests).hasSize(2).last().isEqualTo("1 from 0 to " + BATCHES);
        complete(Outcome.NOT_COMPARED, 0);
        scheduler.tick(14 * SECOND, NOW_MS + 1);

        assertThat(scrub.isDone()).isTrue();
        var report = directory.health().scrub();
        assertThat(report.isReading()).isFalse();
        assertThat(report.lastEndMs()).isEqualTo(NOW_MS + 1);
        assertThat(report.last()).isEqualTo(new ScrubReport.Pass(3, bytes, bytes / 2, 0, 0));
        assertThat(report.total()).isEqualTo(report.last());
    }

    @Test
    void aLargeLogIsComparedInPiecesUntilOneDiffers() {
        int batches = 100;
        log(FIRST, batches, 100_000);
        scheduler.tick(10 * SECOND, NOW_MS);
        long atNanos = 10 * SECOND;
        while (!scrub.isDone()) {
            atNanos += SECOND;
            scheduler.tick(atNanos, NOW_MS);
            if (scrub.isWaiting()) {
                complete(requests.size() == 2 ? Outcome.DIFFERENT : Outcome.ALIKE, 0);
            }
        }
        assertThat(requests).hasSize(2);
        String end = requests.get(0).substring("0 from 0 to ".length());
        assertThat(Integer.parseInt(end)).isBetween(40, 45);
        assertThat(requests.get(1)).startsWith("0 from " + end + " to ");
        assertThat(scrub.pass().different()).isOne();
        assertThat(scrub.pass().bytes()).isGreaterThan(100_000L * batches);

        scheduler.tick(atNanos + 10 * SECOND, NOW_MS);
        scheduler.tick(atNanos + 20 * SECOND, NOW_MS);
        assertThat(directory.health().scrub().total().different())
                .as("totals span passes")
                .isOne();
    }

    @Test
    void bytesReadByOtherReplicasCountTowardsTheRate() {
        log(FIRST, BATCHES, 300);
        log(SECOND_LOG, BATCHES, 300);
        scheduler.tick(10 * SECOND, NOW_MS);
        scheduler.tick(11 * SECOND, NOW_MS);
        complete(Outcome.ALIKE, 5 << 20);
        scheduler.tick(12 * SECOND, NOW_MS);
        scheduler.tick(15 * SECOND, NOW_MS);
        assertThat(requests).hasSize(1);
        scheduler.tick(18 * SECOND, NOW_MS);
        assertThat(requests).hasSize(2);
    }

    @Test
    void corruptLogIsNotCompared() {
        log(FIRST, BATCHES, 300);
        disk.flipBit(LogFolder.name(FIRST, "orders") + "/" + LogFileNames.name(0, LogFileNames.SEGMENT), 100, 1);
        scheduler.tick(10 * SECOND, NOW_MS);
        scheduler.tick(11 * SECOND, NOW_MS);
        assertThat(requests).isEmpty();
        assertThat(directory.health().scrub().last().damaged()).isOne();
    }
}
