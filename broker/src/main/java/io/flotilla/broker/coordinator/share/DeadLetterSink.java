package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.DeadLetter;
import io.flotilla.proto.v1.ConsumedRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Writes to dead-letter topics. Thread-safe; never blocks. */
public interface DeadLetterSink {

    /**
     * @param record has only its topic, partition and offset unless it is whole
     * @param whole false if the record is too large to copy
     * @param groupEpoch the share partition's base epoch
     * @param onFailure called on any thread, before the write completes
     */
    record Entry(
            DeadLetter letter,
            ConsumedRecord record,
            boolean whole,
            String sourceId,
            long groupEpoch,
            Consumer<Failure> onFailure) {
        public Entry with(ConsumedRecord other) {
            return new Entry(letter, other, whole, sourceId, groupEpoch, onFailure);
        }
    }

    /** @param permanent whether the entry fails again until a config changes */
    record Failure(String reason, boolean permanent) {}

    /**
     * Completes once each entry is acknowledged or has failed. If the write itself fails, any of them may have been
     * written. All entries have one source partition.
     */
    CompletableFuture<?> write(String group, String topic, List<Entry> entries);
}
