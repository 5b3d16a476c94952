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
 * Loads Kafka's schemas and codecs before the first client needs them. A client whose leader has died asks a broker
 * that it has never talked to, and loading them there takes longer than the election.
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
