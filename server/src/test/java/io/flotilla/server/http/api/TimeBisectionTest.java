package io.flotilla.server.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.server.http.api.NewestRecords.Selection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimeBisectionTest {
    private static final long START_MS = 1_800_000_000_000L;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rangesFollowEachOtherInTimeAlsoIfManyRecordsShareATimestamp(boolean forwards) {
        for (long seed = 1; seed <= 100; seed++) {
            List<long[]> logs = randomLogs(new Random(seed));
            logs.forEach(Arrays::sort);

            List<Long> read = readAll(logs, forwards, seed);

            assertThat(read).as("seed %d", seed).isEqualTo(sorted(logs));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void recordsOutOfOrderAreEachCoveredOnce(boolean forwards) {
        for (long seed = 1; seed <= 100; seed++) {
            List<long[]> logs = randomLogs(new Random(seed));

            List<Long> read = readAll(logs, forwards, seed);

            assertThat(read.stream().sorted().toList()).as("seed %d", seed).isEqualTo(sorted(logs));
        }
    }

    /** The timestamps of the ranges, each sorted, from the oldest range to the newest. */
    private static List<Long> readAll(List<long[]> logs, boolean forwards, long offsetsMax) {
        Map<Integer, Long> starts = new TreeMap<>();
        Map<Integer, Long> ends = new TreeMap<>();
        logs.forEach(log -> ends.put(ends.size(), (long) log.length));
        List<Long> read = new ArrayList<>();
        Selection selection;
        do {
            ReadWindow window = new ReadWindow(forwards, starts, ends);
            selection = bisect(logs, window, new TimeBisection(window.sizes(), offsetsMax, forwards));
            List<long[]> range = new ArrayList<>();
            selection.startOffsets().forEach((partition, position) -> {
                long cut = window.offset(partition, position);
                long from = forwards ? starts.getOrDefault(partition, 0L) : cut;
                long to = forwards ? cut : ends.getOrDefault(partition, 0L);
                range.add(Arrays.copyOfRange(logs.get(partition), (int) from, (int) to));
                (forwards ? starts : ends).put(partition, cut);
            });
            assertThat(sorted(range))
                    .hasSize(selection.records())
                    .hasSizeBetween(selection.atStart() ? 0 : (int) (offsetsMax + 1) / 2, (int) offsetsMax);
            read.addAll(forwards ? read.size() : 0, sorted(range));
        } while (!selection.atStart());
        return read;
    }

    private static Selection bisect(List<long[]> logs, ReadWindow window, TimeBisection bisection) {
        for (OptionalLong next = bisection.nextTimestampMs(); next.isPresent(); next = bisection.nextTimestampMs()) {
            long timestampMs = next.getAsLong();
            Map<Integer, Long> found = new TreeMap<>();
            for (long[] log : logs) {
                long offset =
                        Arrays.stream(log).takeWhile(ms -> ms < timestampMs).count();
                found.put(found.size(), window.position(found.size(), offset));
            }
            bisection.add(timestampMs, found);
        }
        return bisection.select();
    }

    private static List<long[]> randomLogs(Random random) {
        int spanMs = random.nextBoolean() ? 3 : 1_000_000;
        return IntStream.range(0, random.nextInt(1, 6))
                .mapToObj(
                        partition -> random.longs(random.nextInt(150), START_MS, START_MS + random.nextInt(spanMs) + 1)
                                .toArray())
                .toList();
    }

    private static List<Long> sorted(List<long[]> logs) {
        return logs.stream().flatMapToLong(LongStream::of).sorted().boxed().toList();
    }
}
