package io.flotilla.kafka.protocol;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.TopicRef;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/** Topic ids are the same 128 bits in both protocols. */
public final class TopicIds {
    private TopicIds() {}

    public static TopicId of(Uuid id) {
        return new TopicId(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()));
    }

    public static TopicRef reference(Uuid id) {
        return TopicRef.newBuilder().setId(Ids.bytes(of(id))).build();
    }

    public static Uuid toUuid(TopicId id) {
        return new Uuid(id.value().getMostSignificantBits(), id.value().getLeastSignificantBits());
    }
}
