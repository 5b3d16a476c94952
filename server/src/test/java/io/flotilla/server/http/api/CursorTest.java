package io.flotilla.server.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.proto.v1.OffsetAndEpoch;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.HttpException;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CursorTest {
    private static final TopicId TOPIC = new TopicId(new UUID(1, 2));
    private static final int LEVEL = FeatureRange.BOUND_QUEUES;

    @Test
    void aCursorOfTheLargestTopicFitsAHeader() {
        Cursor cursor = new Cursor(TOPIC, Cursor.ALL_PARTITIONS, LEVEL);
        IntStream.range(1, 10_000)
                .forEach(partition ->
                        cursor.advance(at(partition, (1L << 48) + partition, LeaderEpochs.PROMOTED + partition % 64)));
        assertThat(cursor.encode().length()).isLessThan(92 << 10);
        assertThat(request(Cursor.decode(cursor.encode(), TOPIC, LEVEL))).isEqualTo(request(cursor));
    }

    @Test
    void aCursorHasEpochsOnlyOnceEveryBrokerCanDecodeThem() {
        Cursor cursor = new Cursor(TOPIC, 0, LEVEL - 1);
        cursor.advance(at(0, 5, 3));

        Cursor upgraded = Cursor.decode(cursor.encode(), TOPIC, LEVEL);
        assertThat(upgraded.offsets()).isEqualTo(Map.of(0, 5L));
        assertThat(request(upgraded).getEpochsMap()).isEmpty();

        upgraded.advance(at(0, 6, 3));
        assertThat(request(Cursor.decode(upgraded.encode(), TOPIC, LEVEL - 1)).getEpochsMap())
                .isEqualTo(at(0, 6, 3).getEpochsMap());
    }

    @Test
    void aCursorThatIsTruncatedOrFromAnotherTopicIsRejected() {
        Cursor cursor = new Cursor(TOPIC, 7, LEVEL);
        cursor.advance(at(7, 0, 0));
        String text = cursor.encode();
        assertThat(Cursor.decode(text, TOPIC, LEVEL).offsets()).isEqualTo(Map.of(7, 0L));
        assertThatThrownBy(() -> Cursor.decode(text, new TopicId(new UUID(1, 3)), LEVEL))
                .hasMessageContaining("deleted topic");
        for (int length = 0; length < text.length(); length++) {
            String prefix = text.substring(0, length);
            assertThatThrownBy(() -> Cursor.decode(prefix, TOPIC, LEVEL)).isInstanceOf(HttpException.class);
        }
    }

    private static ReadResponse at(int partition, long offset, int epoch) {
        return ReadResponse.newBuilder()
                .putNextOffsets(partition, offset)
                .putEpochs(
                        partition,
                        OffsetAndEpoch.newBuilder()
                                .setOffset(offset)
                                .setLeaderEpoch(epoch)
                                .build())
                .build();
    }

    private static ReadRequest request(Cursor cursor) {
        ReadRequest.Builder request = ReadRequest.newBuilder();
        cursor.applyTo(request);
        return request.build();
    }
}
