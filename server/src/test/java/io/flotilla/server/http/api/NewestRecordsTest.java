package io.flotilla.server.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.server.http.api.NewestRecords.Entry;
import io.flotilla.server.http.api.NewestRecords.Range;
import io.flotilla.server.http.api.NewestRecords.Selection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class NewestRecordsTest {
    private static final int MIB = 1 << 20;

    private long bytesRead;

    private record Log(long start, long end, List<Entry> entries) {
        List<Entry> between(long from, long to) {
            return entries.stream()
                    .filter(entry -> entry.offset() >= from && entry.offset() < to)
                    .toList();
        }
    }

    @Test
    void pagesCoverLogsWithGapsInDescendingTimeAndOnlyOnce() {
        for (long seed = 1; seed <= 200; seed++) {
            Random random = new Random(seed);
            List<Log> logs = randomLogs(random);
            List<Long> expected = logs.stream()
                    .flatMap(log -> log.entries().stream().map(Entry::timestampMs))
                    .sorted(Comparator.reverseOrder())
                    .toList();
            Map<Integer, Long> ends = new TreeMap<>();
            logs.forEach(log -> ends.put(ends.size(), log.end()));
            int pageSize = random.nextInt(1, 50);

            List<Long> paged = new ArrayList<>();
            Selection page;
            do {
                page = select(logs, new NewestRecords(ends, pageSize, Long.MAX_VALUE));
                List<Long> times = new ArrayList<>();
                page.startOffsets()
                        .forEach((partition, start) -> logs.get(partition)
                                .between(start, ends.put(partition, start))
                                .forEach(entry -> times.add(entry.timestampMs())));
                assertThat(times)
                        .as("seed %d", seed)
                        .hasSize(page.records())
                        .hasSize(Math.min(pageSize, expected.size() - paged.size()));
                times.sort(Comparator.reverseOrder());
                paged.addAll(times);
            } while (!page.atStart());
            assertThat(paged).as("seed %d", seed).isEqualTo(expected);
        }
    }

    @Test
    void theReadsDoNotGrowWithTheLog() {
        NewestRecords newest = new NewestRecords(Map.of(0, 10_000_000_000L, 1, 10_000_000_000L), 100, Long.MAX_VALUE);
        long read = 0;
        for (Selection next = newest.select(); !next.nextReads().isEmpty(); next = newest.select()) {
            for (var each : next.nextReads().entrySet()) {
                var range = each.getValue();
                read += range.end() - range.start();
                newest.add(
                        each.getKey(),
                        range,
                        range.start(),
                        LongStream.range(range.start(), range.end())
                                .mapToObj(offset -> new Entry(offset, offset, 1))
                                .toList());
            }
        }
        assertThat(read).isBetween(100L, 500L);
    }

    @Test
    void theSelectionEndsWithTheRecordThatReachesTheSize() {
        var log = new Log(0, 3, List.of(new Entry(0, 0, 10), new Entry(1, 1, 10), new Entry(2, 2, 10)));
        Selection selection = select(List.of(log), new NewestRecords(Map.of(0, 3L), 100, 11));
        assertThat(selection.startOffsets()).containsEntry(0, 1L);
        assertThat(selection.atStart()).isFalse();
    }

    @Test
    void fewLargeRecordsAreReadFromEachPartition() {
        List<Log> logs = Collections.nCopies(12, new Log(0, 100, largeRecords(100)));
        Map<Integer, Long> ends = new TreeMap<>();
        logs.forEach(log -> ends.put(ends.size(), log.end()));

        assertThat(select(logs, new NewestRecords(ends, 100, MIB)).records()).isEqualTo(1);
        assertThat(bytesRead).isBetween(12L * MIB, 32L * MIB);
    }

    @Test
    void fewLargeRecordsAreReadBeforeALongGap() {
        var log = new Log(0, 1_000_000, largeRecords(50_000));

        Selection selection = select(List.of(log), new NewestRecords(Map.of(0, log.end()), 100, MIB));

        assertThat(selection.startOffsets()).containsEntry(0, 49_999L);
        assertThat(bytesRead).isBetween(1L * MIB, 100L * MIB);
    }

    private static List<Entry> largeRecords(int count) {
        return LongStream.range(0, count)
                .mapToObj(offset -> new Entry(offset, offset, MIB))
                .toList();
    }

    private Selection select(List<Log> logs, NewestRecords newest) {
        Selection selection = newest.select();
        for (; !selection.nextReads().isEmpty(); selection = newest.select()) {
            read(logs, newest, selection.nextReads());
        }
        return selection;
    }

    private void read(List<Log> logs, NewestRecords newest, Map<Integer, Range> reads) {
        long bytesBefore = bytesRead;
        for (var read : reads.entrySet()) {
            Range range = read.getValue();
            for (Entry entry : logs.get(read.getKey()).between(range.start(), range.end())) {
                bytesRead += entry.bytes();
                if (newest.isTooLarge(reads, bytesRead - bytesBefore)) {
                    newest.shorten(reads);
                    return;
                }
            }
        }
        reads.forEach((partition, range) -> {
            Log log = logs.get(partition);
            newest.add(partition, range, Math.max(log.start(), range.start()), log.between(range.start(), range.end()));
        });
    }

    /** Of different lengths, rates and densities; some are empty, or start above 0. */
    private static List<Log> randomLogs(Random random) {
        List<Log> logs = new ArrayList<>();
        for (int partitions = random.nextInt(1, 8); partitions > 0; partitions--) {
            long start = random.nextBoolean() ? 0 : random.nextInt(1_000);
            int gapMax = random.nextBoolean() ? 1 : 500;
            int intervalMax = random.nextInt(1, 1_000);
            List<Entry> entries = new ArrayList<>();
            long offset = start + random.nextInt(gapMax);
            long timestampMs = 0;
            for (int records = Math.max(0, random.nextInt(-20, 120)); records > 0; records--) {
                timestampMs += random.nextInt(intervalMax);
                entries.add(new Entry(offset, timestampMs, 1));
                offset += 1 + random.nextInt(gapMax);
            }
            logs.add(new Log(start, offset, entries));
        }
        return logs;
    }
}
