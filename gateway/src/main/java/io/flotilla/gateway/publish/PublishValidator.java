package io.flotilla.gateway.publish;

import io.flotilla.broker.storage.TimestampBounds;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Checks a request before any of it is sent. Throws {@link FlotillaException} with the outcome NOT_APPLIED. */
public final class PublishValidator {
    public static final int RECORDS_MAX = 10_000;
    public static final int TOPICS_MAX = 100;
    public static final int ACK_TOKENS_MAX = 1_000;
    private static final int TIMEOUT_MS_MAX = 300_000;

    private PublishValidator() {}

    /** The checks that need no topic lookup. */
    static void checkFields(RawPublishRequest request, MetadataImage image) {
        checkWritable(request.topic(), image);
        int count = request.recordCount();
        if (count == 0 || count > RECORDS_MAX) {
            throw invalid("the request has " + count + " records; send 1 to " + RECORDS_MAX);
        }
        checkTimeout(request.timeoutMs());
        checkDelays(request, image.featureLevel());
        if (request.hasAnyJson()) {
            checkJsonLevel(image);
        }
        if (request.producerToken().isEmpty() == request.hasSequence()) {
            throw invalid(
                    request.hasSequence()
                            ? "sequence requires a producer_token; get one from CreateProducerToken"
                            : "producer_token requires a sequence; number the requests 0, 1, 2, ...");
        }
        if (request.sequence() < 0 || request.sequence() > ProducerToken.SEQUENCE_MAX) {
            throw invalid("sequence " + request.sequence() + " is not in 0.." + ProducerToken.SEQUENCE_MAX
                    + "; count from 0, and create a new token at the limit");
        }
    }

    /** The checks that need no topic lookup, except those of the records and of the ack tokens' content. */
    static void checkFields(TransactRequest request, MetadataImage image) {
        checkTimeout(request.getTimeoutMs());
        checkCount("topics", request.getTopicsCount(), TOPICS_MAX);
        checkCount("ack_tokens", request.getAckTokensCount(), ACK_TOKENS_MAX);
        checkCount("records", recordCount(request), RECORDS_MAX);
        if (recordCount(request) == 0 && request.getAckTokensCount() == 0) {
            throw invalid("the request is empty; send a record or an ack token");
        }
        if (request.getTransactionalId().isEmpty() == request.hasSequence()
                || (!request.hasSequence() && request.getAckTokensCount() == 0)) {
            throw invalid("set both transactional_id and sequence; with ack_tokens, you may omit both");
        }
        if (request.hasLock() && !request.hasSequence()) {
            throw invalid("a lock fences a transactional id; set transactional_id and sequence");
        }
        if (request.getSequence() < 0) {
            throw invalid("sequence is " + request.getSequence() + "; it must be at least 0");
        }
        Set<String> names = new HashSet<>();
        for (TransactTopic topic : request.getTopicsList()) {
            checkWritable(topic.getTopic(), image);
            if (!names.add(topic.getTopic())) {
                throw invalid(TopicName.validate(topic.getTopic())
                        .orElse("topic '" + topic.getTopic() + "' is listed twice; put its records in one entry"));
            }
        }
    }

    public static int recordCount(TransactRequest request) {
        return request.getTopicsList().stream()
                .mapToInt(TransactTopic::getRecordsCount)
                .sum();
    }

    private static void checkCount(String what, int count, int max) {
        if (count > max) {
            throw invalid("the request has " + count + " " + what + "; send at most " + max);
        }
    }

    /** @param level 0 while there is no metadata, which fails later as retriable */
    static void checkDelays(RawPublishRequest request, int level) {
        for (int i = 0; request.hasAnyDelay() && i < request.recordCount(); i++) {
            if (request.hasDelay(i) && level > 0 && level < FeatureRange.QUEUES) { // an older leader would ignore it
                throw recordError(
                        i,
                        ErrorCode.UNSUPPORTED_VERSION,
                        "delay_ms needs feature level " + FeatureRange.QUEUES + ", the cluster is at " + level
                                + "; upgrade all nodes, then run 'flotilla features --upgrade'");
            }
            Optional<String> defect = request.delayDefect(i);
            if (defect.isPresent()) {
                throw recordError(i, ErrorCode.INVALID_RECORD, defect.get());
            }
        }
    }

    static void checkJsonLevel(MetadataImage image) {
        FeatureRange.check("value_json and key_json need", FeatureRange.SCHEMAS, image.featureLevel())
                .ifPresent(error -> {
                    throw error.exception();
                });
    }

    private static void checkTimeout(int timeoutMs) {
        if (timeoutMs < 0 || timeoutMs > TIMEOUT_MS_MAX) {
            throw invalid("timeout_ms " + timeoutMs + " is not in 0.." + TIMEOUT_MS_MAX);
        }
    }

    static void checkWritable(String topic, MetadataImage image) {
        if (image.isInternalTopic(topic)) {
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
    static void checkRecords(RawPublishRequest request, TopicImage topic, LogSettings settings, long nowMs) {
        int partitions = topic.partitions().size();
        boolean compacted =
                settings.compaction().policy().map(CleanupPolicy::compacts).orElse(false);
        TimestampBounds bounds =
                settings.appendTimes() ? TimestampBounds.UNLIMITED : TimestampBounds.UNLIMITED.with(settings);
        for (int i = 0; i < request.recordCount(); i++) {
            if (request.partition(i) < 0 || request.partition(i) >= partitions) {
                throw recordError(
                        i,
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        "topic '" + topic.name() + "' has no partition " + request.partition(i) + "; use 0 to "
                                + (partitions - 1));
            }
            if (compacted && !request.hasKey(i)) {
                throw recordError(
                        i,
                        ErrorCode.INVALID_RECORD,
                        "key is missing, but topic '" + topic.name() + "' is compacted; give every record a key");
            }
            if (request.hasTimestamp(i)) {
                checkTimestamp(i, request.timestampMs(i), bounds, nowMs);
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
