package io.flotilla.gateway.queue;

import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveRequest;
import java.util.List;

/** Checks queue requests against their limits. Each check throws a FlotillaException. */
final class QueueValidator {

    /** How many errors of a response have a message. */
    static final int MESSAGES_MAX = 100;

    private static final int TOPICS_MAX = 16;
    private static final int RECORDS_MAX = 1_000;
    private static final int WAIT_MS_MAX = 20_000;
    private static final int MESSAGE_BYTES_MIN = 1_024;

    private QueueValidator() {}

    static void check(ReceiveRequest request) {
        if (request.getQueuesCount() > 0 && (!request.getGroup().isEmpty() || request.getTopicsCount() > 0)) {
            throw Limits.invalid("set either queues, or group and topics: each queue is read by its own group");
        }
        checkRange(
                request.getQueuesCount() > 0 ? "the number of queues" : "the number of topics",
                QueueApi.topics(request).size(),
                1,
                TOPICS_MAX);
        QueueApi.groups(request).forEach(QueueValidator::checkGroup);
        checkRange("max_records", request.getMaxRecords(), 0, RECORDS_MAX);
        checkRange("wait_ms", request.getWaitMs(), 0, WAIT_MS_MAX);
        checkRange("lock_ms", request.getLockMs(), 0, ShareGroupConfig.LOCK_MS_MAX);
        if (request.getMaxMessageBytes() != 0) {
            checkRange("max_message_bytes", request.getMaxMessageBytes(), MESSAGE_BYTES_MIN, Integer.MAX_VALUE);
        }
    }

    static void check(List<Acknowledgement> acks) {
        checkRange(
                "the number of acknowledgements",
                RecordAcknowledgement.count(acks),
                1,
                RecordAcknowledgement.COUNT_MAX);
        for (Acknowledgement ack : acks) {
            for (int i = 0; i < ack.getOffsetsCount(); i++) {
                checkRange("an offset", ack.getOffsets(i), 0, Long.MAX_VALUE);
            }
            if (ack.getType() == AcknowledgeType.UNRECOGNIZED) {
                throw FlotillaError.notApplied(
                                ErrorCode.INVALID_REQUEST, "type is " + ack.getTypeValue() + "; use 0 to 4, or 100")
                        .exception();
            }
            checkRange("delay_ms", ack.getDelayMs(), 0, ShareGroupConfig.LOCK_MS_MAX);
        }
    }

    static void checkGroup(String group) {
        GroupRequestValidation.group(group).ifPresent(error -> {
            throw error.exception();
        });
    }

    private static void checkRange(String what, long value, long min, long max) {
        if (value < min || value > max) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST, what + " is " + value + "; use " + min + " to " + max)
                    .exception();
        }
    }
}
