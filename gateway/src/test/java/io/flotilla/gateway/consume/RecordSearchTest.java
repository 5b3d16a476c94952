package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadResponse;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RecordSearchTest {
    @Test
    void matchesAsStringContainsDoesInLowerCase() {
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            String text = letters(random, random.nextInt(1, 7));
            String value = letters(random, random.nextInt(20));
            ReadResponse matches = new RecordSearch(text, false, bytes -> {}).filter(response(value), 1);
            assertThat(matches.getRecordsCount() == 1)
                    .as("%s in %s", text, value)
                    .isEqualTo(value.toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT)));
        }
    }

    @Test
    void recordsThatDoNotMatchAdvanceTheOffsetsAndCountTowardsTheLimitAndTheQuota() {
        AtomicLong metered = new AtomicLong();
        RecordSearch search = new RecordSearch("needle", false, metered::addAndGet);
        ReadResponse hay = response("x".repeat(1 << 20));
        for (int mebibytes = 0; mebibytes < 32; mebibytes++) {
            assertThat(search.isAtLimit()).isFalse();
            assertThat(search.filter(hay, 1))
                    .isEqualTo(hay.toBuilder().clearRecords().build());
        }
        assertThat(search.isAtLimit()).isTrue();
        assertThat(metered).hasValue(32L * hay.getSerializedSize());
    }

    @Test
    void jsonIsFoundHoweverItIsSpacedAndEscaped() {
        String stored = "{\"a\" :\n[1,2],\"b\":\"M\\u00FCnchen \\ud83c\\udf7a\\/\",\"c\":\"x\\\\u0041 \\u12\"}\\";

        assertThat(List.of("\"a\": [ 1, 2 ]", "{ \"A\":[1", "München 🍺/", "M\\u00fcn", "\\u00F", "x\\\\u0041", "u12"))
                .allMatch(text -> finds(text, false, stored));
        assertThat(List.of("[12]", "München🍺", "Munchen", "xA", "\"b\": \"N", "1 2"))
                .noneMatch(text -> finds(text, false, stored));
    }

    @Test
    void binaryRecordsAreKeptOnRequest() {
        assertThat(List.of("\b9", "\nab")).allMatch(value -> finds("57", true, value) && !finds("57", false, value));
        assertThat(List.of("", "é\r\n\t")).noneMatch(value -> finds("57", true, value));
    }

    private static boolean finds(String text, boolean includeBinary, String value) {
        return new RecordSearch(text, includeBinary, bytes -> {})
                        .filter(response(value), 1)
                        .getRecordsCount()
                == 1;
    }

    private static String letters(Random random, int length) {
        return random.ints(length, 0, 4)
                .mapToObj(i -> "aAbé".substring(i, i + 1))
                .collect(Collectors.joining());
    }

    private static ReadResponse response(String value) {
        return ReadResponse.newBuilder()
                .addRecords(ConsumedRecord.newBuilder().setValue(ByteString.copyFromUtf8(value)))
                .putNextOffsets(0, 5)
                .build();
    }
}
