package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SchemaIdScanTest {
    private static final List<String> HEADERS = List.of(
            SchemaKey.KEY_HEADER,
            SchemaKey.VALUE_HEADER,
            "__value_schema_iD",
            "__kex_schema_id",
            "__value_Schema_id",
            "é");

    /** What a deserializer finds in the keys or the values. */
    private static final class Expected {
        final Map<SchemaKey, Integer> firstRecords = new LinkedHashMap<>();
        int firstWithoutId = -1;

        void add(int record, byte[] field, List<RecordHeader> headers, String name) {
            if (field == null) {
                return;
            }
            ByteBuffer bytes = headers.stream()
                    .filter(header -> header.key().equals(name))
                    .reduce((earlier, later) -> later)
                    .map(RecordHeader::value)
                    .orElse(ByteBuffer.wrap(field));
            SchemaKey key = SchemaKey.read(bytes.duplicate());
            if (key != null) {
                firstRecords.putIfAbsent(key, record);
            } else if (firstWithoutId < 0) {
                firstWithoutId = record;
            }
        }

        void check(SchemaIdScan.Field found, long seed) {
            assertThat(found.firstRecords()).as("seed %d", seed).containsExactlyEntriesOf(firstRecords);
            assertThat(found.firstWithoutId()).as("seed %d", seed).isEqualTo(firstWithoutId);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Codec.class,
            names = {"NONE", "ZSTD"})
    void everyScanOfEitherEncodingFindsWhatADeserializerWould(Codec codec) {
        for (long seed = 0; seed < 1_000; seed++) {
            var random = new Random(seed);
            var keys = new Expected();
            var values = new Expected();
            var protobuf = new RecordBatchBuilder(codec, 100);
            var kafka = new RecordBatchBuilder(codec, 100);
            for (int record = 0, count = 1 + random.nextInt(6); record < count; record++) {
                byte[] key = field(random);
                byte[] value = field(random);
                List<RecordHeader> headers = headers(random);
                protobuf.add(5, key, value, headers);
                kafka.add(5, key, value, headers);
                keys.add(record, key, headers, SchemaKey.KEY_HEADER);
                values.add(record, value, headers, SchemaKey.VALUE_HEADER);
            }
            for (ByteBuffer batch : List.of(protobuf.build(), kafka.buildForKafka())) {
                var scanned = new SchemaIdScan(true, true);
                var read = new SchemaIdScan(any -> true);
                assertThat(BatchValidator.validate(batch, 1 << 20, false, null, scanned))
                        .isInstanceOf(BatchValidator.Valid.class);
                read.addAll(BatchView.at(batch, 0));
                for (SchemaIdScan ids : List.of(scanned, read)) {
                    keys.check(ids.keys(), seed);
                    values.check(ids.values(), seed);
                }
            }
        }
    }

    @Test
    void collectsOneIdMoreThanTheLimit() {
        var batch = new RecordBatchBuilder(Codec.NONE, 100);
        for (int id = 0; id < 10 * SchemaIdScan.DISTINCT_MAX; id++) {
            batch.add(5, null, ByteBuffer.allocate(5).putInt(1, id).array());
        }
        var ids = new SchemaIdScan(false, true);

        BatchValidator.validate(batch.build(), 1 << 20, false, null, ids);

        assertThat(ids.values().firstRecords()).hasSize(SchemaIdScan.DISTINCT_MAX + 1);
    }

    private static List<RecordHeader> headers(Random random) {
        List<RecordHeader> headers = new ArrayList<>();
        while (random.nextInt(3) == 0) {
            byte[] value = field(random);
            headers.add(new RecordHeader(
                    HEADERS.get(random.nextInt(HEADERS.size())), value == null ? null : ByteBuffer.wrap(value)));
        }
        return headers;
    }

    /** Null, or one of a few ids and GUIDs, which may be cut short or have an unknown first byte. */
    private static byte[] field(Random random) {
        if (random.nextInt(5) == 0) {
            return null;
        }
        var guid = new UUID(random.nextInt(2) + (7L << 32), random.nextInt(2));
        var bytes = ByteBuffer.allocate(300)
                .put((byte) (random.nextInt(21) / 10))
                .putLong(guid.getMostSignificantBits() + ((long) random.nextInt(2) << 32))
                .putLong(guid.getLeastSignificantBits());
        var field = new byte[random.nextInt(4) == 0 ? random.nextInt(18) : 17 + random.nextInt(200)];
        bytes.get(0, field);
        return field;
    }
}
