package io.flotilla.kafka.rpc;

import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.kafka.record.ProduceConverter;
import io.flotilla.model.image.FeatureRange;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Loads Kafka's schema and codec classes at startup. Otherwise a broker's first Kafka client, such as one that fails
 * over to it, waits longer for class loading than for the leader election.
 */
public final class CodecPreloader {
    private CodecPreloader() {}

    /** Takes a few hundred milliseconds. Any thread. */
    public static void run() {
        for (SupportedApi api : SupportedApi.values()) {
            api.key().messageType.newResponse().size(new ObjectSerializationCache(), api.maxVersion());
        }
        Errors.forCode(Errors.NONE.code());
        MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
        var converter = new ProduceConverter(true);
        converter.validate(batch.buffer(), FeatureRange.KAFKA_BATCHES);
        converter.convert(batch.buffer());
    }
}
