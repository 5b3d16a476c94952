package io.flotilla.broker.partition;

import static io.flotilla.broker.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.isr.EpochEnd;
import io.flotilla.broker.partition.replication.ReplicaRequest;
import io.flotilla.broker.partition.replication.ReplicaRequestType;
import io.flotilla.broker.partition.request.Acks;
import io.flotilla.broker.worker.Workers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A flusher task must not stay deferred while its thread reads the disk: that would delay the whole directory. */
class DeferredFsyncTest {
    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);
    private final Queue<Runnable> woken = new ArrayDeque<>();
    private final Workers workers = new Workers(woken::add);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final CompletableFuture<Boolean> testEnded = new CompletableFuture<>();

    @AfterEach
    void stopTimer() {
        timer.shutdownNow();
        testEnded.complete(true);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "61000, 1"})
    void flusherGetsItsOwnThreadOnlyIfAFollowerReadsOldRecords(long recordAgeMs, int threadsWoken) {
        leader.produce(Acks.LEADER, 1);
        leader.clock.passMs(recordAgeMs);
        timer.execute(testEnded::join);
        List<Integer> wokenAtResponse = new ArrayList<>();
        leader.partition.onReplicaRequest(
                PartitionFixture.stream(3),
                new ReplicaRequest(EPOCH, 43, 1, 0, new ReplicaRequestType.Fetch(0, 0, EpochEnd.NO_EPOCH, 0, 1 << 20)),
                response -> wokenAtResponse.add(woken.size()));
        leader.loop.execute(() -> workers.newSerialExecutor().execute(() -> {}));
        leader.loop.start(workers, timer);

        woken.remove().run();

        assertThat(wokenAtResponse).containsExactly(threadsWoken);
    }
}
