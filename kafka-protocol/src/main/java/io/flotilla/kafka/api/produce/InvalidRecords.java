package io.flotilla.kafka.api.produce;

import io.flotilla.broker.replication.partition.request.RecordRules;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/** Lists the records for which the batches of one produce request were rejected (KIP-467). Thread-safe. */
final class InvalidRecords {
    /** Bounds the response, since a record error can be much larger than its record. */
    private static final int LISTED_MAX = 1_000;

    /** Only this many record errors get a message; for the rest, clients show the partition's error message. */
    private static final int MESSAGES_MAX = 20;

    private final AtomicInteger found = new AtomicInteger();

    /** Adds the record errors of a well-formed batch to its result. Decompresses it, and so may block. */
    void list(BatchView batch, RecordRules rules, PartitionProduceResponse result) {
        DecompressionLimit.run(batch, () -> scan(RecordReader.of(batch), rules, result));
    }

    private PartitionProduceResponse scan(RecordReader record, RecordRules rules, PartitionProduceResponse result) {
        for (int index = 0; found.get() < LISTED_MAX && record.next(); index++) {
            FlotillaError error = rules.check(record.hasKey(), record.timestampMs());
            if (error == null) {
                continue;
            }
            int number = found.incrementAndGet();
            result.recordErrors()
                    .add(new BatchIndexAndErrorMessage()
                            .setBatchIndex(index)
                            .setBatchIndexErrorMessage(number <= MESSAGES_MAX ? error.message() : null));
            if (error.code() == ErrorCode.INVALID_TIMESTAMP) { // takes precedence, as in Kafka
                result.setErrorCode(Errors.INVALID_TIMESTAMP.code()).setErrorMessage(error.message());
            }
        }
        return result;
    }
}
