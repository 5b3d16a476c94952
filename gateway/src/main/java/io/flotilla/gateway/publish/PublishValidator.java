package io.flotilla.gateway.publish;

import io.flotilla.broker.log.TimestampBounds;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;

/** Checks a request before any of it is sent. Throws {@link FlotillaException} with the outcome NOT_APPLIED. */
public final class PublishValidator {
    public static final int RECORDS_MAX = 10_000;
    private static final int TIMEOUT_MS_MAX = 300_000;

    private PublishValidator() {}

    /** The checks that need no metadata. */
    static void checkFields(PublishRequest request) {
        checkWritable(request.getTopic());
        int count = request.getRecordsCount();
        if (count == 0 || count > RECORDS_MAX) {
            throw invalid("the request has " + count + " records; send 1 to " + RECORDS_MAX);
        }
        if (request.getTimeoutMs() < 0 || request.getTimeoutMs() > TIMEOUT_MS_MAX) {
            throw invalid("timeout_ms " + request.getTimeoutMs() + " is not in 0.." + TIMEOUT_MS_MAX);
        }
        if (request.getProducerToken().isEmpty() == request.hasSequence()) {
            throw invalid(
                    request.hasSequence()
                            ? "sequence requires a producer_token; get one from CreateProducerToken"
                            : "producer_token requires a sequence; number the requests 0, 1, 2, ...");
        }
        if (request.getSequence() < 0 || request.getSequence() > ProducerToken.SEQUENCE_MAX) {
            throw invalid("sequence " + request.getSequence() + " is not in 0.." + ProducerToken.SEQUENCE_MAX
                    + "; count from 0, and create a new token at the limit");
        }
    }

    static void checkWritable(String topic) {
        if (InternalTopics.contains(topic)) {
            throw error(
                    ErrorCode.INVALID_TOPIC_EXCEPTION,
                    "topic '" + topic + "' is internal; only brokers can write to it");
        }
    }

    static void checkToken(ProducerToken token, TopicImage topic) {
        if (!token.topic().equals(topic.id())) {
            throw invalid("producer_token belongs to another topic, or to a deleted topic named '" + topic.name()
                    + "'; create a token for this topic");
        }
        if (token.partitions() > topic.partitions().size()) {
            throw error(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    "producer_token is for " + token.partitions() + " partitions, but this broker knows only "
                            + topic.partitions().size() + "; retry later");
        }
    }

    /** Checks only topic-level settings. The leader applies server.properties defaults, which can differ by broker. */
    static void checkRecords(PublishRequest request, TopicImage topic, LogSettings settings, long nowMs) {
        int partitions = topic.partitions().size();
        boolean compacted =
                settings.compaction().policy().map(CleanupPolicy::compacts).orElse(false);
        TimestampBounds bounds =
                settings.appendTimes() ? TimestampBounds.UNLIMITED : TimestampBounds.UNLIMITED.with(settings);
        for (int i = 0; i < request.getRecordsCount(); i++) {
            PublishRecord record = request.getRecords(i);
            if (record.getPartition() < 0 || record.getPartition() >= partitions) {
                throw recordError(
                        i,
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        "topic '" + topic.name() + "' has no partition " + record.getPartition() + "; use 0 to "
                                + (partitions - 1));
            }
            if (compacted && !record.hasKey()) {
                throw recordError(
                        i,
                        ErrorCode.INVALID_RECORD,
                        "key is missing, but topic '" + topic.name() + "' is compacted; give every record a key");
            }
            if (record.hasTimestampMs()) {
                checkTimestamp(i, record.getTimestampMs(), bounds, nowMs);
            }
        }
    }

    private static void checkTimestamp(int index, long timestampMs, TimestampBounds bounds, long nowMs) {
        if (timestampMs < 0) {
            throw recordError(
                    index,
                    ErrorCode.INVALID_TIMESTAMP,
                    "timestamp_ms " + timestampMs + " is negative; send milliseconds since the Unix epoch, or omit it");
        }
        FlotillaError error = bounds.check(timestampMs, timestampMs, nowMs);
        if (error != null) {
            throw recordError(index, error.code(), error.message());
        }
    }

    /** @param index the position of the batch's first record in the request */
    static void checkBatchSize(int index, int records, int bytes, int bytesMax) {
        if (bytes > bytesMax) {
            throw recordError(
                    index,
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "its batch has " + bytes + " bytes, but max.message.bytes is " + bytesMax
                            + (records == 1
                                    ? "; send a smaller record or raise the limit"
                                    : ", less than when producer_token was created; create a new token"));
        }
    }

    private static FlotillaException recordError(int index, ErrorCode code, String message) {
        return error(code, "record " + index + ": " + message);
    }

    private static FlotillaException invalid(String message) {
        return error(ErrorCode.INVALID_REQUEST, message);
    }

    private static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
