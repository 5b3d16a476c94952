package io.flotilla.gateway.consume;

import com.google.common.base.Utf8;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.OffsetToCommit;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The conditional offset commit that acknowledges a delivery of a transactional stream. Its text is the base64url of
 * the delivery id, the commit and a checksum. A token is not a credential: the coordinator checks the caller's ACLs.
 */
public record AckToken(long deliveryId, CommitOffsetsRequest commit) {
    private static final int FRAME_BYTES = Long.BYTES + Integer.BYTES;
    /** At least the bytes of a token with one partition, apart from the group's name and before base64. */
    private static final int FIXED_BYTES = 144;

    /** An upper bound on the characters that a token has for each of its partitions. */
    static int charsMax(String group) {
        return (FIXED_BYTES + Utf8.encodedLength(group)) * 4 / 3;
    }

    /** The id of a Transact request that names none. It differs for each stream, as delivery ids restart at 1. */
    public String transactionalId() {
        return commit.getGroup() + "-" + commit.getMemberId();
    }

    String encode() {
        ByteBuffer bytes = ByteBuffer.allocate(FRAME_BYTES + commit.getSerializedSize())
                .putLong(deliveryId)
                .put(commit.toByteArray());
        bytes.putInt(Crc32c.of(bytes, 0, bytes.position()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /**
     * Combines the tokens of consecutive deliveries into one.
     *
     * @throws FlotillaException INVALID_REQUEST if one is malformed, or does not continue from those before it
     */
    public static AckToken merge(List<String> texts) {
        AckToken last = null;
        Map<List<Object>, OffsetToCommit> offsets = new LinkedHashMap<>();
        for (int i = 0; i < texts.size(); i++) {
            AckToken token = parse(texts.get(i), i);
            if (last != null
                    && (!token.transactionalId().equals(last.transactionalId())
                            || token.deliveryId != last.deliveryId + 1)) {
                throw Limits.invalid("ack token " + i + " does not follow the one before it; send the tokens of"
                        + " consecutive deliveries of one stream, in order");
            }
            for (OffsetToCommit offset : token.commit.getOffsetsList()) {
                offsets.merge(
                        List.of(offset.getTopic(), offset.getPartition()),
                        offset,
                        (earlier, later) -> later.toBuilder()
                                .setExpected(earlier.getExpected())
                                .build());
            }
            last = token;
        }
        return new AckToken(
                Objects.requireNonNull(last).deliveryId,
                last.commit.toBuilder()
                        .clearOffsets()
                        .addAllOffsets(offsets.values())
                        .build());
    }

    private static AckToken parse(String text, int index) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
            int end = bytes.limit() - Integer.BYTES;
            if (bytes.limit() > FRAME_BYTES && bytes.getInt(end) == Crc32c.of(bytes, 0, end) && bytes.getLong(0) > 0) {
                return new AckToken(bytes.getLong(), CommitOffsetsRequest.parseFrom(bytes.limit(end)));
            }
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw malformed(index);
        }
        throw malformed(index);
    }

    private static FlotillaException malformed(int index) {
        return Limits.invalid("ack token " + index
                + " is malformed; pass the ack_token of a ConsumeResponse that has records, unchanged");
    }
}
