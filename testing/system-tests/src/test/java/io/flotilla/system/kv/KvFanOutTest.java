package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Kv;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import io.flotilla.system.support.InProcessCluster;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Watches through stubs, which do not hide a disconnection by resuming. */
@Tag("slow")
@Timeout(180)
class KvFanOutTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of("network.memory.max.bytes", "67108864"));

    @Test
    void theLargestValueReachesAThousandWatchers() throws Exception {
        List<ManagedChannel> clients = new ArrayList<>();
        List<Watcher> watchers = new ArrayList<>();
        try (var kv = new Kv(NODE.config(Map.of()))) {
            for (int i = 0; i < 1_000; i++) {
                if (i % 50 == 0) {
                    // A small window makes the client read more slowly than the broker writes, as over a network.
                    clients.add(NettyChannelBuilder.forTarget(NODE.address(1))
                            .usePlaintext()
                            .flowControlWindow(16 << 10)
                            .build());
                }
                var watcher = new Watcher();
                watchers.add(watcher);
                KvServiceGrpc.newStub(clients.get(i / 50))
                        .watchKeys(WatchKeysRequest.newBuilder().setKey("/a").build(), watcher);
                watcher.started.get();
            }

            kv.put("/a", new byte[256 << 10]);

            for (Watcher watcher : watchers) {
                assertThat(watcher.valueBytes.get()).isEqualTo(256 << 10);
            }
        } finally {
            clients.forEach(ManagedChannel::shutdownNow);
        }
    }

    private static final class Watcher implements StreamObserver<WatchKeysResponse> {
        final CompletableFuture<Boolean> started = new CompletableFuture<>();
        final CompletableFuture<Integer> valueBytes = new CompletableFuture<>();

        @Override
        public void onNext(WatchKeysResponse response) {
            started.complete(true);
            response.getEventsList()
                    .forEach(event ->
                            valueBytes.complete(event.getEntry().getValue().size()));
        }

        @Override
        public void onError(Throwable failure) {
            started.completeExceptionally(failure);
            valueBytes.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            onError(new AssertionError("the watch ended"));
        }
    }
}
