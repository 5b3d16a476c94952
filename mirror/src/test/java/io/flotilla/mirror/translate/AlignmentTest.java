package io.flotilla.mirror.translate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A log is written as a word per offset: a key letter and a value, with an optional @timestamp and #header. */
class AlignmentTest {
    private static final String GAP = "_";
    private static final String DELETED = "-";

    @ParameterizedTest
    @CsvSource({
        "markers and aborted records, false, a1 _ _ _ b1 _, a1 b1, 2, 1",
        "after the last record, false, a1 _ _, a1, 1, 1",
        "markers in the copy, false, a1 b1, a1 _ b1 _, 1, 2",
        "identical records, false, - - a1 a1 a1, a1 a1 a1 a1, 3, 2",
        "a purged source, false, - - -, a1 b1, 3, 2",
        "an expired copy, false, a1 b1, - -, 2, 2",
        "a compacted source, true, a1 _ _ b3, a1 b1 b2 b3, 1, 3",
        "a compacted copy, true, a1 b1 b2 b3, a1 _ _ b3, 1, 3",
        "both compacted, true, c1 a1 _ a2 b2, c1 _ b1 a2 b2, 0, 0"
    })
    void placesAPosition(String name, boolean compacted, String source, String copy, long position, long expected) {
        assertThat(align(compacted, source, copy, position).placed()).as(name).isEqualTo(Map.of(position, expected));
    }

    @ParameterizedTest
    @CsvSource({
        "nothing copied, false, a1, ''",
        "behind, false, a1 b1, a1",
        "behind in identical records, false, a1 a1 a1, a1 a1",
        "behind in identical records of one key, true, a1 a1 a1, a1 a1",
        "behind by a tombstone, true, _ _ a, _ a1",
        "another key, false, a1, b1",
        "another timestamp, false, a1@1, a1@2",
        "another header, false, a1#x, a1#y",
        "an aborted record copied, false, a1 _ _ b1, a1 b0 b1",
        "an aborted key copied, true, a1 _ _ b1, a1 c1 b1",
        "duplicates, true, a1 b1 c1, a1 b1 c1 b1 c1",
        "a record skipped, true, a1 b1 b2, a1 b2",
        "compacted by mistake, false, a1 b1 b2, a1 _ b2"
    })
    void refusesACopyThatDiffers(String name, boolean compacted, String source, String copy) {
        Alignment.Result result = align(compacted, source, copy, 1L);
        assertThat(result.uncopied()).as(name).contains("differ");
        assertThat(result.placed()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "false, a1 b1 c1, - - c1, 1, offset 1 has expired",
        "true, a1 b c1, a1 _ c1, 0, offset 1 has expired",
        "false, - b1 c1, a1 b1 c1, 0, outside the source's offsets 1 to 3",
        "false, a1 b1 c1, a1 b1 c1, 4, outside the source's offsets 0 to 3"
    })
    void refusesOnlyTheAffectedPosition(boolean compacted, String source, String copy, long position, String reason) {
        Alignment.Result result = align(compacted, source, copy, position, 2L);
        assertThat(result.refused().get(position)).contains(reason);
        assertThat(result.placed()).isEqualTo(Map.of(2L, 2L));
    }

    @Test
    void oldDuplicatesMatterOnlyToTheGroupsThatWouldReadThem() {
        String tail = " c1@1".repeat(Alignment.TAIL_RECORDS_MIN) + " d1@2";
        Alignment.Result result = align(false, "a1 b1" + tail, "a1 b1 b1" + tail, 0L, 1L);
        assertThat(result.placed()).isEqualTo(Map.of(1L, 2L));
        assertThat(result.refused()).containsOnlyKeys(0L);
    }

    @Test
    void aLongRunOfIdenticalRecordsDoesNotHideLag() {
        String copy = "a1@1" + " b1@2".repeat(3 * Alignment.TAIL_RECORDS_MIN);
        assertThat(align(false, copy + " b1@2", copy).uncopied()).isNotNull();
    }

    @Test
    void aCompactedRunMayExceedTheWindow() {
        int run = Alignment.WINDOW_RECORDS_MAX + 5;
        String compacted = "a1" + " _".repeat(run) + " b2 a2";
        String whole = "a1" + " b1".repeat(run) + " b2 a2";
        Map<Long, Long> expected = Map.of(0L, 0L, 1L, run + 1L);
        assertThat(align(true, compacted, whole, 0L, 1L).placed()).isEqualTo(expected);
        assertThat(align(true, whole, compacted, 0L, 1L).placed()).isEqualTo(expected);
    }

    @Test
    void aChunkThatOverflowsLosesNoRecord() {
        String records = "a1 ".repeat(ReverseReader.CHUNK_RECORDS_MAX + 50);
        assertThat(align(false, records + "_ ".repeat(260_000), records, 7L).placed())
                .isEqualTo(Map.of(7L, 7L));
    }

    @Test
    void everyPositionIsExactHoweverTheTwoLogsWereCleaned() {
        for (int seed = 0; seed < 3_000; seed++) {
            var random = new Random(seed);
            boolean compacted = random.nextInt(4) > 0;
            List<String> source = new ArrayList<>();
            for (int i = 0; i < 30; i++) {
                source.add(List.of(GAP, GAP, "a1", "a1", "a2", "a", "b1", "b", "c1")
                        .get(random.nextInt(9)));
            }
            clean(source, compacted, random);
            List<Long> origins = LongStream.range(0, 30)
                    .filter(i -> isRecord(source, i))
                    .boxed()
                    .toList();
            List<String> copy = new ArrayList<>(
                    origins.stream().map(i -> source.get(i.intValue())).toList());
            clean(source, compacted, random);
            if (compacted) {
                compact(copy, random);
            }
            List<Long> positions = LongStream.rangeClosed(source.lastIndexOf(DELETED) + 1, 30)
                    .boxed()
                    .toList();
            Alignment.Result result = Alignment.of(log(source, compacted), log(copy, compacted), positions);
            for (long position : positions) {
                long firstUnread = LongStream.range(0, copy.size())
                        .filter(i -> origins.get((int) i) >= position)
                        .filter(i -> isRecord(copy, i) && isRecord(source, origins.get((int) i)))
                        .findFirst()
                        .orElse(copy.size());
                assertThat(result.placed().get(position))
                        .as("seed %d: %s %s", seed, source, copy)
                        .isEqualTo(firstUnread);
            }
        }
    }

    private static void clean(List<String> log, boolean compacted, Random random) {
        Collections.fill(log.subList(0, random.nextInt(8)), DELETED);
        if (compacted) {
            compact(log, random);
        }
    }

    /** A pass that maps the keys below a random offset, and is interrupted at a lower one. */
    private static void compact(List<String> log, Random random) {
        int mapped = random.nextInt(log.size() + 1);
        int cleaned = random.nextInt(log.size() + 1);
        Set<Character> keys = new HashSet<>();
        for (int i = mapped - 1; i >= 0; i--) {
            if (isRecord(log, i) && !keys.add(log.get(i).charAt(0)) && i < cleaned) {
                log.set(i, GAP);
            }
        }
    }

    private static boolean isRecord(List<String> log, long offset) {
        return Character.isLetter(log.get((int) offset).charAt(0));
    }

    private static Alignment.Result align(boolean compacted, String source, String copy, Long... positions) {
        return Alignment.of(log(words(source), compacted), log(words(copy), compacted), List.of(positions));
    }

    private static List<String> words(String log) {
        return log.isEmpty() ? List.of() : List.of(log.strip().split(" ", -1));
    }

    private static ReverseLog log(List<String> words, boolean compacted) {
        return new ReverseReader(
                (from, to, sink) -> LongStream.range(from, to)
                        .filter(offset -> isRecord(words, offset))
                        .forEach(offset -> sink.accept(record(offset, words.get((int) offset)))),
                new ReverseLog.Bounds(words.lastIndexOf(DELETED) + 1, words.size(), words.size()),
                compacted);
    }

    private static ConsumerRecord<byte[], byte[]> record(long offset, String word) {
        byte[] key = word.substring(0, 1).getBytes(UTF_8);
        byte[] value = word.length() == 1 ? null : word.substring(1, 2).getBytes(UTF_8);
        long timestamp = word.contains("@") ? Long.parseLong(word.substring(3)) : 0;
        var headers = new RecordHeaders();
        if (word.contains("#")) {
            headers.add("h", word.substring(3).getBytes(UTF_8));
        }
        return new ConsumerRecord<>(
                "t", 0, offset, timestamp, TimestampType.CREATE_TIME, 0, 0, key, value, headers, Optional.empty());
    }
}
