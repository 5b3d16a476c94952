package io.flotilla.quorum.command.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.flotilla.model.delta.MetadataRecord.ResponseCached;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;
import java.util.UUID;

/** Deduplicates administrative requests: the response is cached in the same revision as the request's changes. */
final class ResponseCache {
    private final Optional<UUID> requestId;

    /**
     * The id must have 16 bytes, or be empty to disable deduplication; otherwise this throws IllegalArgumentException.
     */
    ResponseCache(ByteString requestId) {
        this.requestId = requestId.isEmpty() ? Optional.empty() : Optional.of(MetadataRecords.requestId(requestId));
    }

    Optional<byte[]> response(MetadataImage image) {
        return requestId.flatMap(id -> image.requests().response(id));
    }

    /** Caches the response if the request changed anything; a no-op can safely be decided again. */
    void put(Draft draft, MessageLite response) {
        if (!draft.changesNothing()) {
            requestId.ifPresent(id -> draft.add(new ResponseCached(id, response.toByteArray())));
        }
    }

    /** Parses a response that {@link #put} cached. */
    static <T> T read(Parser<T> parser, byte[] response) {
        try {
            return parser.parseFrom(response);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the request id was already used for a different request type", e);
        }
    }
}
