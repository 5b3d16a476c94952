package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.compress.CodecLevel;
import io.flotilla.model.record.compress.Compressor;
import io.flotilla.model.record.compress.KafkaDecompressor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class RecompressionTest {
    private final Compressor compressor = new Compressor();

    @AfterEach
    void close() {
        compressor.close();
    }

    @ParameterizedTest
    @CsvSource({"GZIP, -1", "GZIP, 1", "SNAPPY, 0", "LZ4, 9", "LZ4, 1", "ZSTD, 3", "ZSTD, -131072", "ZSTD, 22"})
    void kafkaClientsCanReadEverySizeEvenAfterAnAbandonedPayload(Codec codec, int level) {
        var target = new CodecLevel(codec, level);
        assertThat(compressor
                        .compress(target, ByteBuffer.wrap(bytes(600_000, 256)), 100)
                        .length())
                .isBetween(101, 200_000);
        try (var decompressor = new KafkaDecompressor(1 << 20)) {
            for (int size : new int[] {1, 127, 65_536, 65_537, 300_000, 2}) {
                ByteBuffer direct = ByteBuffer.allocateDirect(size).put(0, bytes(size, 256));
                for (ByteBuffer records : List.of(direct, ByteBuffer.wrap(bytes(size + 5, 4), 5, size))) {
                    var payload = compressor.compress(target, records, Integer.MAX_VALUE);

                    assertThat((long) payload.length()).isLessThanOrEqualTo(Compressor.outputBytesMax(size));
                    assertThat(decompressor.decompress(codec, payload.buffer())).isEqualTo(size);
                    assertThat(decompressor.output(size)).isEqualTo(records);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void batchesOfAllCodecsChangeInNothingElse(Codec codec) {
        ByteBuffer request = BatchValidator.join(Arrays.stream(Codec.values())
                .map(sent -> batch(sent, bytes(9_000 + sent.id(), 2)))
                .toList());
        ByteBuffer plain = BatchValidator.join(Arrays.stream(Codec.values())
                .map(sent -> batch(Codec.NONE, bytes(9_000 + sent.id(), 2)))
                .toList());
        ByteBuffer result = recompress(request, codec).batches();

        assertThat(BatchRegion.of(result)).extracting(BatchView::codec).containsOnly(codec);
        assertThat(Recompression.resultBytesMax(result, codec, 1 << 20)).isZero();
        assertThat(recompress(result, Codec.NONE).batches()).isEqualTo(plain);
    }

    @Test
    void aRequestMayGrowOnlyBy16MiB() {
        ByteBuffer request = BatchValidator.join(Collections.nCopies(20, batch(Codec.ZSTD, new byte[1_000_000])));
        assertThat(recompress(request, Codec.NONE).defect()).asString().contains("TOO_LARGE", "several requests");
    }

    private Recompression recompress(ByteBuffer request, Codec codec) {
        var recompression = new Recompression(CodecLevel.of(codec), 1 << 20, compressor);
        long bytesMax = Recompression.resultBytesMax(request, codec, 1 << 20);
        assertThat(BatchValidator.validate(request, 1 << 20, false, recompression, null))
                .isInstanceOf(BatchValidator.Valid.class);
        assertThat((long) recompression.batches().remaining())
                .isLessThanOrEqualTo(Math.max(bytesMax, request.remaining()));
        return recompression;
    }

    private static ByteBuffer batch(Codec codec, byte[] value) {
        return new RecordBatchBuilder(codec, 0)
                .producer(7, 1, 5)
                .add(1_000, null, value)
                .add(2_000, new byte[1], null)
                .build();
    }

    private static byte[] bytes(int size, int distinct) {
        var random = new Random(size);
        var bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) random.nextInt(distinct);
        }
        return bytes;
    }
}
