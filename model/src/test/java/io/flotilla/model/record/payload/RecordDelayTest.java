package io.flotilla.model.record.payload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordDelayTest {

    @ParameterizedTest
    @ValueSource(longs = {0, 2_592_000_000L, 315_360_000_000L})
    void lastDelayOfARecordCounts(long delayMs) {
        ByteBuffer batch =
                batch(RecordDelay.header(7), RecordDelay.header(delayMs), new RecordHeader("flotilla.delay.mx", null));

        assertThat(BatchValidator.validate(batch, 1_000)).isInstanceOf(BatchValidator.Valid.class);
        assertThat(delayOf(batch)).isEqualTo(delayMs);
    }

    @ParameterizedTest
    @NullAndEmptySource
    @ValueSource(strings = {"-1", "1.5", " 1", "5s", "1\n", "é", "315360000001", "18446744073709551617000000000"})
    void malformedDelayIsRefusedAndIgnoredIfAlreadyStored(String value) {
        ByteBuffer batch = batch(new RecordHeader(RecordDelay.HEADER, value == null ? null : UTF_8.encode(value)));

        assertThat(BatchValidator.validate(batch, 1_000))
                .isInstanceOfSatisfying(
                        BatchValidator.Invalid.class,
                        invalid -> assertThat(invalid.defect().message())
                                .contains(RecordDelay.HEADER, "0 to 315360000000")
                                .matches("\\p{Print}+"));
        assertThat(delayOf(batch)).isEqualTo(RecordDelay.NONE);
    }

    private static ByteBuffer batch(RecordHeader... headers) {
        return new RecordBatchBuilder(Codec.NONE, 0)
                .add(0, null, null, List.of(headers))
                .add(0, null, new byte[9])
                .build();
    }

    private static long delayOf(ByteBuffer batch) {
        RecordReader record = RecordReader.of(BatchView.at(batch, batch.position()));
        assertThat(record.next()).isTrue();
        return RecordDelay.of(record);
    }
}
