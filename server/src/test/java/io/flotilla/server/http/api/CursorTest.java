package io.flotilla.server.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.TopicId;
import io.flotilla.server.http.HttpException;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CursorTest {
    private static final TopicId TOPIC = new TopicId(new UUID(1, 2));

    @Test
    void aCursorOfTheLargestTopicFitsAHeader() {
        Cursor cursor = new Cursor(TOPIC, Cursor.ALL_PARTITIONS);
        IntStream.range(1, 10_000).forEach(partition -> cursor.advance(Map.of(partition, (1L << 48) + partition)));
        assertThat(cursor.encode().length()).isLessThan(92 << 10);
        assertThat(Cursor.decode(cursor.encode(), TOPIC).offsets()).isEqualTo(cursor.offsets());
    }

    @Test
    void aCursorThatIsTruncatedOrFromAnotherTopicIsRejected() {
        Cursor cursor = new Cursor(TOPIC, 7);
        cursor.advance(Map.of(7, 0L));
        String text = cursor.encode();
        assertThat(Cursor.decode(text, TOPIC).offsets()).isEqualTo(Map.of(7, 0L));
        assertThatThrownBy(() -> Cursor.decode(text, new TopicId(new UUID(1, 3))))
                .hasMessageContaining("deleted topic");
        for (int length = 0; length < text.length(); length++) {
            String prefix = text.substring(0, length);
            assertThatThrownBy(() -> Cursor.decode(prefix, TOPIC)).isInstanceOf(HttpException.class);
        }
    }
}
