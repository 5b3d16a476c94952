package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.ShareGroupConfig;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Records that were scanned without a consumer are scanned again when a config changes the result. */
class ScanSettingsTest {
    private final ShareFixture queue = new ShareFixture("share.record.ttl.ms", "100");

    ScanSettingsTest() {
        queue.partition.limitMemory(1 << 20, 1 << 20, queue.now());
        queue.partition.onScannedAhead(
                LongStream.range(0, 2_000)
                        .mapToObj(offset -> new ScannedRecord(
                                offset, 0, queue.nowMs, queue.nowMs + (offset == 5 ? 1 : 1_000), 0, 100))
                        .toList(),
                2_000,
                1,
                queue.now());
    }

    @ParameterizedTest
    @CsvSource({
        "share.ordering, key, 0",
        "share.delivery.delay.ms, 5, 0",
        "share.isolation.level, read_uncommitted, 0",
        "share.retry.backoff.ms, 5, 2000"
    })
    void changeRewindsTheScanOnAnotherLeader(String key, String value, long next) {
        alterAfterFailover(key, value);

        assertThat(queue.partition.progress().nextOffset()).isEqualTo(next);
    }

    @ParameterizedTest
    @CsvSource({"cancelled", "purged", "expired", "accepted"})
    void finishedRecordIsNotScannedAgain(String end) {
        queue.after(end.equals("expired") ? 200 : 1);
        switch (end) {
            case "cancelled" -> queue.partition.progress().cancel(5);
            case "purged" -> queue.partition.progress().purge(6, 1);
            case "expired" -> queue.partition.failures().expire(queue.now());
            default -> queue.ack(queue.acquire(1), 5, LockAction.ACCEPT);
        }

        alterAfterFailover("share.ordering", "key");

        assertThat(queue.partition.progress().nextOffset()).isEqualTo(6);
        assertThat(queue.partition.progress().isFinished(5)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "locked, 6",
        "unreadable, 2001",
        "lost, 2000",
        "nothing lost, 0",
        "touched, 2000",
        "failed, 6",
        "reopened, 2006",
        "retention past a lock, 3000",
        "lost parked, 1024"
    })
    void recordThatWasDeliveredOrCountedIsNotScannedAgain(String event, long next) {
        queue.after(200);
        switch (event) {
            case "failed" -> {
                queue.failures().setPolicy(FailurePolicy.HOLD);
                queue.failures().expire(queue.now());
            }
            case "locked" -> queue.locks().acquire(5, 1_000, queue.now());
            case "reopened" -> {
                queue.partition.onScannedAhead(List.of(), 2_010, 1, queue.now());
                queue.partition.reopen(queue.record(2_005, 0, 0), queue.now());
            }
            case "retention past a lock" -> {
                queue.locks().acquire(5, 1_000, queue.now());
                queue.progress().advanceLogStart(3_000);
            }
            case "unreadable" -> queue.scan(List.of(queue.unreadable(2_000)));
            case "lost" -> queue.progress().onCompacted(1, 2_000);
            case "nothing lost" -> queue.progress().onCompacted(0, 2_000);
            case "touched" -> queue.progress().touchScanned();
            default -> {
                queue.partition.limitMemory(0, 1 << 20, queue.now());
                queue.partition.onRescanned(queue.partition.rescanOf(1_000), List.of(), queue.now());
            }
        }

        alterAfterFailover("share.ordering", "key");

        assertThat(queue.progress().nextOffset()).isEqualTo(next);
    }

    private void alterAfterFailover(String key, String value) {
        queue.commit();
        queue.failOver();
        queue.partition.configure(ShareGroupConfig.of(Map.of(key, value)));
        queue.commit();
        queue.failOver();
    }
}
