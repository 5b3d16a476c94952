package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadResponse;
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
            ReadResponse matches = new RecordSearch(text, bytes -> {}).filter(response(value), 1);
            assertThat(matches.getRecordsCount() == 1)
                    .as("%s in %s", text, value)
                    .isEqualTo(value.toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT)));
        }
    }

    @Test
    void recordsThatDoNotMatchAdvanceTheOffsetsAndCountTowardsTheLimitAndTheQuota() {
        AtomicLong metered = new AtomicLong();
        RecordSearch search = new RecordSearch("needle", metered::addAndGet);
        ReadResponse hay = response("x".repeat(1 << 20));
        for (int mebibytes = 0; mebibytes < 32; mebibytes++) {
            assertThat(search.isAtLimit()).isFalse();
            assertThat(search.filter(hay, 1))
                    .isEqualTo(hay.toBuilder().clearRecords().build());
        }
        assertThat(search.isAtLimit()).isTrue();
        assertThat(metered).hasValue(32L * hay.getSerializedSize());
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
