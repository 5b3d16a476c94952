package io.flotilla.chaos.workload;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import java.util.concurrent.TimeUnit;

/** A short-lived client of generated stubs, which disappears without cleaning up. */
public final class GrpcSession {
    private static final int TIMEOUT_SECONDS = 30;
    private static final int LEASE_MS = 10_000;

    private GrpcSession() {}

    /** Publishes under a new producer token, then abandons a {@code Read} stream and a lease that holds the key. */
    public static void run(String endpoint, String topic, String key) {
        try (GrpcBrokers broker = new GrpcBrokers(endpoint)) {
            var streams = StreamServiceGrpc.newBlockingStub(broker.channel(0))
                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            var kv = KvServiceGrpc.newBlockingStub(broker.channel(0))
                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            var token = streams.createProducerToken(
                    CreateProducerTokenRequest.newBuilder().setTopic(topic).build());
            var request = PublishRequest.newBuilder()
                    .setTopic(topic)
                    .setProducerToken(token.getProducerToken())
                    .setSequence(0);
            request.addRecordsBuilder().setPartition(0).setValue(ByteString.copyFromUtf8(key));
            var result = streams.publish(request.build()).getResults(0);
            if (result.hasError()) {
                throw new IllegalStateException("Publish failed: " + result.getError());
            }
            streams.read(ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(0)
                            .setOffset(result.getOffset())
                            .build())
                    .next();
            var lease = kv.grantLease(
                    GrantLeaseRequest.newBuilder().setTtlMs(LEASE_MS).build());
            kv.put(PutRequest.newBuilder()
                    .setKey(key)
                    .setLease(lease.getLease())
                    .build());
        }
    }
}
