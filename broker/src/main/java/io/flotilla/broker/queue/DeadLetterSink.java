package io.flotilla.broker.queue;

import io.flotilla.broker.share.DeadLetter;
import io.flotilla.proto.v1.ConsumedRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Writes to dead-letter topics. Thread-safe; never blocks. */
public interface DeadLetterSink {

    /** @param record has only its topic, partition and offset if it is not to be copied */
    record Entry(DeadLetter letter, ConsumedRecord record) {}

    /** Completes once all entries are acknowledged. After a failure, any of them may have been written. */
    CompletableFuture<?> write(String group, String topic, List<Entry> entries);
}
