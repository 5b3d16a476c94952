package io.flotilla.sim.schema;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.image.Durability;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredRecord;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.invariant.PublishedOnce;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/** The topic whose leader validates schema ids. A leader may still accept the id of a deleted version. */
final class ValidatedTopic {
    static final TopicPlan PLAN = new TopicPlan("validated", 1, 3, 2, Durability.SYNCED);
    static final String SUBJECT = "validated-value";

    private ValidatedTopic() {}

    /** The id is in a header, because other invariants take a value for a number. That number repeats the id. */
    static PublishRequest request(int id) {
        ByteBuffer key = ByteBuffer.allocate(SchemaKey.ID_BYTES).putInt(1, id);
        byte[] value = Longs.toByteArray(PublishedOnce.FIRST_VALUE + id);
        return PublishRequest.newBuilder()
                .setTopic(PLAN.name())
                .addRecords(PublishRecord.newBuilder()
                        .setValue(ByteString.copyFrom(value))
                        .addHeaders(Header.newBuilder()
                                .setKey(SchemaKey.VALUE_HEADER)
                                .setValue(ByteString.copyFrom(key))))
                .build();
    }

    /** @param states all that the registry has had */
    static void check(StoredBatch batch, List<RegistryState> states, Consumer<String> count) {
        for (StoredRecord record : batch.records()) {
            long id = record.value() - PublishedOnce.FIRST_VALUE;
            if (states.stream().noneMatch(state -> isLive(id, state))) {
                throw new Violation(
                        "SchemaIdsValidated",
                        "offset " + record.offset() + " has id " + id + ", which " + SUBJECT + " never had");
            }
            count.accept("schemas: validated records");
        }
    }

    /** Whether the leader has rejected the record of a call for its id. */
    static boolean isRejected(SchemaCall call) {
        return call.response instanceof PublishResponse response
                ? response.getError().getReason().equals(ErrorCode.INVALID_RECORD.name())
                : call.error != null && call.error.code() == ErrorCode.INVALID_RECORD;
    }

    static boolean mayReject(PublishRequest request, RegistryState state) {
        return !isLive(
                Longs.fromByteArray(request.getRecords(0).getValue().toByteArray()) - PublishedOnce.FIRST_VALUE, state);
    }

    private static boolean isLive(long id, RegistryState state) {
        return state.live(SUBJECT).stream().anyMatch(version -> version.getId() == id);
    }
}
