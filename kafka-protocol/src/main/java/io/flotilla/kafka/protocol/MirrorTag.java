package io.flotilla.kafka.protocol;

import java.util.Optional;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * The tagged fields (KIP-482) in which a mirror asks a Flotilla source for what Kafka's protocol lacks. Any other
 * source ignores them. Kafka numbers its own tags from 0.
 */
public enum MirrorTag {
    /** Empty in a Fetch request. In each partition of the response, the append times of its batches. */
    APPEND_TIMES(18_000),

    /** In DescribeShareGroupOffsets: ExportShareState and its response, from share_mirroring.proto. */
    SHARE_STATE(18_001);

    private final int tag;

    MirrorTag(int tag) {
        this.tag = tag;
    }

    public Optional<byte[]> in(Message message) {
        for (RawTaggedField field : message.unknownTaggedFields()) {
            if (field.tag() == tag) {
                return Optional.of(field.data());
            }
        }
        return Optional.empty();
    }

    /** Replaces the message's unknown fields. It must be sent in a flexible version. */
    public void set(Message message, byte[] value) {
        message.unknownTaggedFields().clear();
        message.unknownTaggedFields().add(new RawTaggedField(tag, value));
    }
}
