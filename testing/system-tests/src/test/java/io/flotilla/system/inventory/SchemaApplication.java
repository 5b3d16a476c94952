package io.flotilla.system.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.SchemaVersion;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Writes Avro records to the validated topic, with ids that it looks up only once, as a serializer does. */
final class SchemaApplication implements Application {
    private static final String TOPIC = SchemaHistory.VALIDATED;

    private final Journal journal;
    private final StubCalls stub;
    private final List<Integer> cachedIds;
    private final Map<String, Integer> idsByKey = new HashMap<>();

    SchemaApplication(Bootstrap cluster, Journal journal) {
        this.journal = journal;
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            cachedIds = admin.schemas().describe(SchemaHistory.SUBJECT).getSubject().getVersionsList().stream()
                    .filter(version -> !version.getDeleted())
                    .map(SchemaVersion::getId)
                    .toList();
        }
        stub = new StubCalls(cluster, journal::wasCutOff);
    }

    @Override
    public boolean step(String note) {
        int id = cachedIds.get(idsByKey.size() % cachedIds.size());
        idsByKey.put(note, id);
        byte[] value = encode(id, note);
        var stored = stub.publish(
                TOPIC,
                PublishRecord.newBuilder().setKey(ByteString.copyFromUtf8(note)).setValue(ByteString.copyFrom(value)));
        journal.published(
                Inventory.recordFact(TOPIC, note, new String(value, UTF_8)), stored.getPartition(), stored.getOffset());
        return true;
    }

    private static byte[] encode(int id, String note) {
        return ByteBuffer.allocate(7 + note.length())
                .put((byte) 0)
                .putInt(id)
                .put((byte) 0) // EUR
                .put((byte) (2 * note.length())) // a zigzag varint
                .put(note.getBytes(UTF_8))
                .array();
    }

    /** The broker must decode every record, also those from before the operation. */
    @Override
    public void finish() {
        for (ConsumedRecord record : stub.decode(TOPIC)) {
            String note = record.getKey().toStringUtf8();
            assertThat(record.getValueJson())
                    .as("%s", record)
                    .isEqualTo("{\"currency\":\"EUR\",\"note\":\"" + note + "\"}");
            assertThat(record.getSchemaId()).isEqualTo(idsByKey.getOrDefault(note, record.getSchemaId()));
            journal.delivered(Inventory.recordFact(TOPIC, note, new String(encode(record.getSchemaId(), note), UTF_8)));
        }
    }

    @Override
    public void close() {
        stub.close();
    }
}
