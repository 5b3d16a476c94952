package io.flotilla.bench.rpc;

import io.flotilla.bench.load.ClientConfig;
import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.load.OffsetLedger;
import io.flotilla.proto.v1.ConsumedRecord;
import io.grpc.Grpc;
import io.grpc.ManagedChannelBuilder;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What the generated stubs of the load generators have in common. */
final class Stubs {
    private Stubs() {}

    /** A channel with default settings, and with mutual TLS on a secure cluster. */
    static ManagedChannelBuilder<?> channel(String broker) {
        if (ClientConfig.file().isEmpty()) {
            return ManagedChannelBuilder.forTarget(broker).usePlaintext();
        }
        Map<String, String> config = ClientConfig.of(broker, Map.of());
        File keyAndCertificate = new File(Objects.requireNonNull(config.get("ssl.keystore.location")));
        try {
            return Grpc.newChannelBuilder(
                    broker,
                    TlsChannelCredentials.newBuilder()
                            .keyManager(keyAndCertificate, keyAndCertificate)
                            .trustManager(new File(Objects.requireNonNull(config.get("ssl.truststore.location"))))
                            .build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Checks and counts a response's records. Their values are copied only for a listener. */
    static LoadConsumer.Polled receive(
            List<ConsumedRecord> records, OffsetLedger offsets, LoadConsumer.@Nullable Listener listener) {
        long bytes = 0;
        for (ConsumedRecord record : records) {
            offsets.receive(record.getPartition(), record.getOffset());
            bytes += record.getValue().size();
            if (listener != null) {
                listener.onValue(record.getValue().toByteArray());
            }
        }
        return new LoadConsumer.Polled(records.size(), bytes);
    }
}
