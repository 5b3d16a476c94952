package io.flotilla.client;

import io.flotilla.client.internal.batch.PendingRecord;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The future that send returns. The producer's loop completes it after the callback has run. */
final class PendingSend extends CompletableFuture<RecordMetadata> implements PendingRecord.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(PendingSend.class);

    private final String topic;
    private final Callback callback;

    PendingSend(String topic, Callback callback) {
        this.topic = topic;
        this.callback = callback;
    }

    @Override
    public void acknowledged(PendingRecord.Acknowledgement ack) {
        ProduceResult response = ack.response();
        RecordMetadata metadata = new RecordMetadata(
                new TopicPartition(topic, ack.partition()),
                ack.offset(),
                ack.timestampMs(),
                response == null ? -1 : response.leaderEpoch(),
                response == null ? null : response.durability());
        call(metadata, null);
        complete(metadata);
    }

    @Override
    public void failed(FlotillaError error) {
        FlotillaException failure = error.exception();
        call(null, failure);
        completeExceptionally(failure);
    }

    private void call(@Nullable RecordMetadata metadata, @Nullable FlotillaException failure) {
        try {
            callback.onCompletion(metadata, failure);
        } catch (RuntimeException e) {
            LOG.warn("Send callback for topic {} threw an exception", topic, e);
        }
    }
}
