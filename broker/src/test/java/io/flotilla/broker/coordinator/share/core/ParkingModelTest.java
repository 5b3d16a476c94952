package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.ShareProgress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares a share partition whose memory keeps changing with a plain map of jobs: it delivers a job only if the map
 * allows it, and finds one whenever the map has one. Run more seeds with -Dparking.seeds.
 */
class ParkingModelTest {
    private static final int LOCK_MS = 30_000;
    private static final int TTL_MS = 400_000;
    private static final int DELIVERIES_MAX = 5;

    private final ShareFixture queue = new ShareFixture(
            "share.record.ttl.ms", Integer.toString(TTL_MS), "errors.deadletterqueue.topic.name", "dlq");
    private final NavigableMap<Long, ScannedRecord> log = new TreeMap<>();
    private final NavigableMap<Long, Job> jobs = new TreeMap<>();
    private final Random random = new Random();
    private SharePartition.Rescan inFlight;
    private long logEnd;
    private long residentBytes;
    private long removed;
    private int rescans;

    private static final class Job {
        long key;
        long sinceMs;
        long dueMs;
        long lockId;
        int deliveries;
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("parking.seeds", 16));
    }

    @Tag("system")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void deliversExactlyWhatIsDeliverable(int seed) {
        run(seed, 600);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {0, 1, 2, 3})
    void deliversExactlyWhatIsDeliverableInAShortRun(int seed) {
        run(seed, 300);
    }

    private void run(int seed, int steps) {
        random.setSeed(seed);
        int keys = List.of(0, 1, 5, 200).get(seed % 4);
        for (int step = 0; step < steps; step++) {
            switch (random.nextInt(19)) {
                case 0, 1 -> append(keys);
                case 2 -> residentBytes = random.nextInt(1 << (10 + random.nextInt(8)));
                case 3 -> pass(random.nextInt(40_000));
                case 4 -> disrupt();
                case 5 -> reopen();
                case 6 -> checkStoredState();
                case 16 -> scanAhead();
                case 17 -> cancel();
                case 18 -> expire();
                case 7, 8 -> scan();
                case 9, 10, 11 -> acknowledge(false);
                default -> receive();
            }
        }
        while (!jobs.isEmpty()) {
            acknowledge(true);
            if (!receive()) {
                pass(50_000);
            }
        }
        checkStoredState();
        assertThat(queue.partition.parkedBytes()).isZero();
        assertThat(rescans).isPositive();
    }

    private void append(int keys) {
        int delayedPercent = random.nextInt(3) * 50;
        for (int i = random.nextInt(60); i >= 0; i--) {
            long offset = logEnd + random.nextInt(20);
            long dueMs = random.nextInt(100) < delayedPercent ? queue.nowMs + random.nextInt(200_000) : 0;
            var record = new ScannedRecord(
                    offset,
                    offset,
                    queue.nowMs,
                    dueMs,
                    random.nextInt(keys + 1) * 0x9e3779b97f4a7c15L,
                    random.nextInt(20) == 0 ? 20_000 : 10);
            log.put(offset, record);
            addJob(record, dueMs);
            logEnd = offset + 1;
        }
    }

    private void addJob(ScannedRecord record, long dueMs) {
        var job = new Job();
        job.key = record.keyHash();
        job.dueMs = dueMs;
        job.sinceMs = Math.max(queue.nowMs, dueMs);
        jobs.put(record.offset(), job);
    }

    private void reopen() {
        var entry = log.lowerEntry(random.nextLong(queue.partition.progress().nextOffset() + 1));
        if (entry != null) {
            boolean finished = !jobs.containsKey(entry.getKey());
            assertThat(queue.partition.reopen(entry.getValue(), queue.now())).isEqualTo(finished);
            if (finished) {
                addJob(entry.getValue(), 0);
            }
        }
    }

    private void scanAhead() {
        if (queue.partition.canScanAhead()) {
            queue.partition.onScannedAhead(List.copyOf(log.values()), logEnd, 1, queue.now());
        }
    }

    private void expire() {
        SharePartition partition = queue.partition;
        partition.failures().expire(queue.now());
        finishDeadLetters();
        for (var page = partition.nextExpiryRescan(queue.now());
                page != null;
                page = partition.nextExpiryRescan(queue.now())) {
            partition.expireParked(page, page.offsets().stream().map(log::get).toList(), queue.now());
            finishDeadLetters();
        }
        long nextMs = partition.failures().nextExpiryMs();
        assertThat(jobs.headMap(partition.progress().nextOffset()).values())
                .allMatch(job -> job.lockId != 0 || queue.nowMs - job.sinceMs <= TTL_MS)
                .allMatch(job -> nextMs <= job.sinceMs + TTL_MS);
    }

    private void cancel() {
        Long offset = jobs.lowerKey(random.nextLong(queue.partition.progress().nextOffset() + 1));
        if (offset == null) {
            return;
        }
        if (queue.partition.progress().cancel(offset) == null) {
            SharePartition.Rescan rescan = queue.partition.rescanOf(offset);
            queue.partition.admit(
                    offset, rescan, rescan.offsets().stream().map(log::get).toList(), queue.now());
            assertThat(queue.partition.progress().cancel(offset)).isNotNull();
        }
        jobs.remove(offset);
        removed++;
    }

    private void pass(long ms) {
        queue.after(ms);
        jobs.values().stream().filter(job -> job.dueMs <= queue.nowMs).forEach(job -> job.lockId = 0);
    }

    private void disrupt() {
        long offset = random.nextLong(queue.partition.progress().nextOffset() + 1);
        int before = jobs.size();
        switch (random.nextInt(10)) {
            case 0 -> {
                jobs.headMap(offset).clear();
                assertThat(queue.partition.progress().purge(offset, 1)).isEqualTo(before - jobs.size());
                removed += before - jobs.size();
            }
            case 1 -> {
                acknowledge(true);
                removed += jobs.headMap(offset).size();
                jobs.headMap(offset).clear();
                log.headMap(offset).clear();
                queue.partition.progress().advanceLogStart(offset);
            }
            case 2 -> {
                failOver();
                jobs.tailMap(offset).clear();
                log.tailMap(offset).clear();
                logEnd = offset;
                queue.partition.progress().truncateTo(offset);
            }
            default -> failOver();
        }
    }

    private void failOver() {
        queue.commit();
        queue.failOver();
        inFlight = null;
        queue.partition.limitMemory(residentBytes, Long.MAX_VALUE, queue.now());
    }

    /** One step of the leader's scanning. False if there is nothing to do. */
    private boolean scan() {
        SharePartition partition = queue.partition;
        if (inFlight != null) {
            partition.onRescanned(
                    inFlight,
                    inFlight.offsets().stream()
                            .filter(log::containsKey)
                            .map(log::get)
                            .toList(),
                    queue.now());
            inFlight = null;
            rescans++;
            return true;
        }
        partition.limitMemory(residentBytes, Long.MAX_VALUE, queue.now());
        inFlight = partition.nextRescan(logEnd, queue.now());
        int limit = partition.scanLimit();
        if (inFlight != null || limit == 0 || partition.progress().nextOffset() == logEnd) {
            return inFlight != null;
        }
        var scanned = log.tailMap(partition.progress().nextOffset()).values().stream()
                .limit(limit)
                .toList();
        partition.onScanned(
                scanned,
                scanned.size() < limit ? logEnd : scanned.get(limit - 1).offset() + 1,
                1,
                queue.now());
        return true;
    }

    private Set<Long> deliverable() {
        Set<Long> blockedKeys = new HashSet<>();
        jobs.values().stream().filter(job -> job.lockId != 0).forEach(job -> blockedKeys.add(job.key));
        Set<Long> offsets = new HashSet<>();
        jobs.forEach((offset, job) -> {
            if ((job.key == ScannedRecord.UNORDERED || blockedKeys.add(job.key)) && job.dueMs <= queue.nowMs) {
                offsets.add(offset);
            }
        });
        return offsets;
    }

    private boolean receive() {
        finishDeadLetters();
        for (int scans = 0; queue.partition.locks().acquirable(logEnd) == 0 && scan(); scans++) {
            assertThat(scans).as("scans without a result").isLessThan(5_000);
        }
        Set<Long> deliverable = deliverable();
        if (queue.partition.locks().acquirable(logEnd) == 0) {
            if (jobs.values().stream().filter(job -> job.lockId != 0).count() < 16) { // more can use up the memory
                assertThat(deliverable).as("held up").isEmpty();
            }
            return false;
        }
        Acquisition lock = queue.acquire(1 + random.nextInt(20));
        for (Acquisition.Delivery delivery : lock.records()) {
            assertThat(delivery.offset()).matches(deliverable::contains, "is deliverable");
            Job job = jobs.get(delivery.offset());
            job.deliveries++;
            job.lockId = lock.lockId();
            job.dueMs = queue.nowMs + LOCK_MS;
            assertThat(delivery.deliveryCount()).isEqualTo(job.deliveries);
            assertThat(queue.nowMs - job.sinceMs).isLessThanOrEqualTo(TTL_MS);
        }
        return true;
    }

    private void finishDeadLetters() {
        for (DeadLetter letter : queue.partition.failures().deadLetters(Integer.MAX_VALUE)) {
            assertThat(jobs.remove(letter.offset()))
                    .matches(job -> job.deliveries == DELIVERIES_MAX || queue.nowMs - job.sinceMs > TTL_MS);
            queue.partition.failures().finishDeadLetter(letter.offset(), true);
        }
    }

    private void acknowledge(boolean acceptAll) {
        List<LockAck> acks = new ArrayList<>();
        for (Map.Entry<Long, Job> entry : jobs.entrySet()) {
            Job job = entry.getValue();
            if (job.lockId != 0 && (acceptAll || random.nextInt(5) > 0)) {
                LockAction action = acceptAll || random.nextBoolean() ? LockAction.ACCEPT : LockAction.RELEASE;
                job.dueMs = queue.nowMs + random.nextInt(3) * 20_000L;
                acks.add(new LockAck(entry.getKey(), job.lockId, action, job.dueMs - queue.nowMs, ""));
                job.lockId = 0;
            }
        }
        acks.forEach(ack -> assertThat(queue.partition.locks().acknowledge(ack, queue.now()))
                .isEmpty());
        scan(); // may park the released records
        for (LockAck ack : acks) {
            assertThat(queue.partition.locks().acknowledge(ack, queue.now()))
                    .as("repeated")
                    .isEmpty();
            if (ack.action() == LockAction.ACCEPT) {
                jobs.remove(ack.offset());
            } else if (random.nextInt(4) == 0 && !queue.partition.failures().isDeadLettering(ack.offset())) {
                var late = new LockAck(ack.offset(), ack.lockId(), LockAction.ACCEPT);
                assertThat(queue.partition.locks().acknowledge(late, queue.now()))
                        .isEmpty();
                jobs.remove(ack.offset());
            } else {
                var stale = new LockAck(ack.offset(), ack.lockId(), LockAction.RENEW);
                assertThat(queue.partition.locks().acknowledge(stale, queue.now()))
                        .isPresent();
            }
        }
    }

    private void checkStoredState() {
        queue.commit();
        SharePartitionSummary stored = queue.groups
                .describe(ShareFixture.GROUP, queue.now())
                .value()
                .partitions()
                .get(0);
        ShareProgress progress = stored.progress();
        var scanned = jobs.headMap(stored.nextOffset());
        assertThat(stored.unfinished()).isEqualTo(scanned.size());
        assertThat(stored.startOffset())
                .isEqualTo(queue.partition.progress().startOffset())
                .isEqualTo(scanned.isEmpty() ? stored.nextOffset() : scanned.firstKey());
        assertThat(progress.getLost() + progress.getPurged()).isEqualTo(removed);
    }
}
