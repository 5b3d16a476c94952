package io.flotilla.broker.coordinator.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.testsupport.ManualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardLoaderTest implements ShardLoader.Listener {
    private final ManualClock clock = new ManualClock();
    private final PartitionLoop loop = new PartitionLoop(LoopSettings.defaults(), clock);
    private final ScriptedLog log = new ScriptedLog();
    private final List<String> events = new ArrayList<>();
    private final ShardLoader loader = new ShardLoader(log, loop, this);

    @Test
    void emptyLogLoadsWithoutARead() {
        start();

        assertThat(events).containsExactly("end");
        assertThat(log.readCount()).isZero();
    }

    @Test
    void recordsAreReplayedInOrder() {
        append("a", "b");
        append("c");
        start();

        assertThat(events).containsExactly("a", "b", "c", "end");
    }

    @Test
    void loadWaitsForTheHighWatermarkToReachTheLogEnd() {
        append("a");
        log.holdCommits();
        append("b");
        start();
        assertThat(events).containsExactly("a");

        log.expireReads();
        runLoop();
        assertThat(events).containsExactly("a");

        log.commit();
        runLoop();
        assertThat(events).containsExactly("a", "b", "end");
    }

    @Test
    void loadDoesNotWaitForRecordsThatCompactionRemoved() {
        append("a");
        append("b");
        log.compactFrom(1);
        start();
        assertThat(events).containsExactly("a");

        log.expireReads();
        runLoop();
        assertThat(events).containsExactly("a", "end");
    }

    @Test
    void failureToFindTheLogBoundsIsReported() {
        log.failFindBounds(FlotillaError.notApplied(ErrorCode.UNKNOWN_LEADER_EPOCH, "not yet"));
        start();

        assertThat(events).containsExactly("failure UNKNOWN_LEADER_EPOCH");
    }

    @Test
    void corruptBatchFailsTheLoadAndIsReportedToTheLog() {
        append("a");
        append("b");
        log.flipLastBit(1);
        start();

        assertThat(events).containsExactly("failure KAFKA_STORAGE_ERROR");
        assertThat(log.corruptOffsets()).containsExactly(1L);
    }

    @Test
    void requestsOvertakeALongReplay() {
        List<String> keys =
                IntStream.range(0, 1_000).mapToObj(Integer::toString).toList();
        keys.forEach(this::append);
        loader.start();
        loop.runOne();

        loop.execute(() -> events.add("heartbeat"));
        runLoop();

        assertThat(events.indexOf("heartbeat")).isLessThan(300);
        events.removeAll(List.of("heartbeat", "end"));
        assertThat(events).isEqualTo(keys);
    }

    @Test
    void cancelledLoaderMakesNoMoreCallbacks() {
        log.holdCommits();
        append("a");
        start();
        loader.cancel();

        log.commit();
        runLoop();
        assertThat(events).isEmpty();
    }

    private void start() {
        loader.start();
        runLoop();
    }

    private void append(String... keys) {
        RecordBatches batches = new RecordBatches(1_000);
        for (String key : keys) {
            batches.add(List.of(new CoordinatorRecord(key.getBytes(UTF_8), null)), 0);
        }
        log.append(batches.build(), new AppendCallback() {
            @Override
            public void onAcknowledged(AppendResult result) {}

            @Override
            public void onFailed(FlotillaError error) {}
        });
    }

    private void runLoop() {
        while (loop.runOne() > 0) {}
    }

    @Override
    public void onRecord(RecordReader record) {
        events.add(new String(Objects.requireNonNull(record.keyBytes()), UTF_8));
    }

    @Override
    public void onProgress(long nextOffset, long endOffset) {}

    @Override
    public void onLoaded(long records) {
        events.add("end");
    }

    @Override
    public void onFailure(FlotillaError reason) {
        events.add("failure " + reason.code());
    }
}
