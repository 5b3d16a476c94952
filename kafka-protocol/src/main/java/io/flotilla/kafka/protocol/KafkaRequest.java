package io.flotilla.kafka.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.requests.AbstractRequest;
import org.jspecify.annotations.Nullable;

/**
 * A decoded request. The records of a produce request are views of its frame.
 *
 * @param body null for an ApiVersions request of an unknown version
 * @param decodedBytes an estimate of the heap that the request and its handling need, without the frame
 */
public record KafkaRequest(
        SupportedApi api,
        short version,
        int correlationId,
        String clientId,
        @Nullable ApiMessage body,
        int decodedBytes) {
    /** The API key, version and correlation id. */
    public static final int FRAME_BYTES_MIN = 8;

    private static final int DECODED_BYTES_PER_FIELD = 64;

    /** Decodes a frame without its length; throws {@link InvalidFrameException}. */
    public static KafkaRequest decode(ByteBuffer frame) {
        return decode(frame, 0);
    }

    /** A large memory budget allows more fields, as long as they take at most an eighth of it. */
    public static KafkaRequest decode(ByteBuffer frame, long budgetBytes) {
        short id = frame.getShort(frame.position());
        short version = frame.getShort(frame.position() + Short.BYTES);
        String name = (ApiKeys.hasId(id) ? ApiKeys.forId(id).name : "API " + id) + " version " + version;
        if (id == ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS.id || id == ApiKeys.PUSH_TELEMETRY.id) {
            throw new InvalidFrameException(name + " is not supported; Flotilla does not collect client metrics");
        }
        SupportedApi api = SupportedApi.withId(id)
                .orElseThrow(
                        () -> new InvalidFrameException(name + " is not supported; see docs/develop/kafka-clients.md"));
        if (version < api.minVersion() || version > api.maxVersion()) {
            if (api == SupportedApi.API_VERSIONS) { // gets an error in version 0, from which the client negotiates
                return new KafkaRequest(api, (short) 0, frame.getInt(frame.position() + Integer.BYTES), "", null, 0);
            }
            throw new InvalidFrameException(
                    name + " is not supported; use version " + api.minVersion() + " to " + api.maxVersion());
        }
        try {
            var reader = new BoundedReader(frame, budgetBytes / 8 / DECODED_BYTES_PER_FIELD);
            var header = new RequestHeaderData(reader, api.key().requestHeaderVersion(version));
            ApiMessage body = api.key().messageType.newRequest();
            body.read(reader, version);
            String clientId = Objects.requireNonNullElse(header.clientId(), "");
            return new KafkaRequest(
                    api, version, header.correlationId(), clientId, body, reader.fields() * DECODED_BYTES_PER_FIELD);
        } catch (RuntimeException e) { // the generated decoders throw nothing more specific
            throw new InvalidFrameException("invalid " + name + " request: " + reason(e), e);
        }
    }

    private static String reason(RuntimeException cause) {
        String message = Objects.requireNonNullElse(cause.getMessage(), "it is truncated");
        return message.startsWith("Tried to allocate a collection")
                ? "an array is truncated or has more than " + BoundedReader.ARRAY_LENGTH_MAX + " entries"
                : message;
    }

    /** The exception for a request that was dispatched to a handler of other APIs, which is a bug. */
    public IllegalStateException noHandler() {
        return new IllegalStateException(api + " has no handler here");
    }

    /** The response that Kafka gives when the whole request fails; may throw {@link InvalidFrameException}. */
    public ApiMessage errorResponse(Errors error, String message) {
        if (body instanceof DescribeUserScramCredentialsRequestData describe && describe.users() == null) {
            describe.setUsers(List.of()); // both mean all users, but Kafka's getErrorResponse throws on null
        }
        AbstractRequest parsed;
        try {
            Readable encoded = MessageUtil.toByteBufferAccessor(Objects.requireNonNull(body), version);
            parsed = AbstractRequest.parseRequest(api.key(), version, encoded).request;
        } catch (RuntimeException e) { // Kafka's request classes validate more than its decoders do
            throw new InvalidFrameException("invalid " + api.key().name + " request: " + reason(e), e);
        }
        ApiMessage response =
                parsed.getErrorResponse(0, error.exception(message)).data();
        complete(response, message);
        return response;
    }

    /** Sets what Kafka's getErrorResponse leaves out. */
    private void complete(ApiMessage response, String message) {
        if (response instanceof JoinGroupResponseData join) {
            join.setMemberId(body(JoinGroupRequestData.class).memberId());
        } else if (response instanceof ConsumerGroupHeartbeatResponseData heartbeat) {
            heartbeat.setErrorMessage(message);
        } else if (response instanceof ShareGroupHeartbeatResponseData heartbeat) {
            heartbeat.setErrorMessage(message);
        } else if (response instanceof StreamsGroupHeartbeatResponseData heartbeat) {
            heartbeat.setErrorMessage(message);
        } else if (response instanceof StreamsGroupDescribeResponseData described) {
            described.groups().forEach(group -> group.setErrorMessage(message));
        } else if (response instanceof AddRaftVoterResponseData added) {
            added.setErrorMessage(message);
        } else if (response instanceof RemoveRaftVoterResponseData removed) {
            removed.setErrorMessage(message);
        }
    }

    public <T extends ApiMessage> T body(Class<T> type) {
        return type.cast(Objects.requireNonNull(body));
    }
}
