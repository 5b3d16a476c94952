package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.client.NewTopic;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Every gRPC publish gets a response, even if the pending responses together exceed the memory budget. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PublishResponsesTest {
    private static final int CALLS = 200;
    private static final int RECORDS = 10_000;
    private static final String STORED = "stored";
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            new ClusterLayout(List.of(3), List.of(3), List.of(1, 2), false),
            Map.of("network.memory.max.bytes", "67108864"));

    @Test
    void everyPublishThatWaitsForAFollowerGetsAResponse() throws Exception {
        CLUSTER.createTopic(new NewTopic("results", 1, 2).withConfigs(Map.of("min.insync.replicas", "2")));
        CLUSTER.awaitFullIsr();
        int leader = CLUSTER.leader("results", 0);
        PublishRequest request = PublishRequest.newBuilder()
                .setTopic("results")
                .setTimeoutMs(150_000)
                .addAllRecords(Collections.nCopies(RECORDS, PublishRecord.getDefaultInstance()))
                .build();
        ManagedChannel channel = ManagedChannelBuilder.forTarget(CLUSTER.address(leader))
                .usePlaintext()
                .build();
        try {
            assertThat(publish(channel, request).get()).isEqualTo(STORED);
            CLUSTER.node(3 - leader).shutDown();

            ListenableFuture<List<String>> outcomes = Futures.allAsList(Stream.generate(() -> publish(channel, request))
                    .limit(CALLS)
                    .toList());
            Await.until("the budget is exhausted", Duration.ofMinutes(1), () -> isShortOfMemory(leader));
            CLUSTER.node(3 - leader).start();

            assertThat(outcomes.get().stream().distinct()).isSubsetOf(STORED, ErrorCode.OVERLOADED.name());
        } finally {
            channel.shutdownNow();
        }
    }

    private static boolean isShortOfMemory(int broker) {
        URI metrics = URI.create("http://" + CLUSTER.layout().http(broker) + "/metrics");
        return HTTP
                .sendAsync(HttpRequest.newBuilder(metrics).build(), BodyHandlers.ofLines())
                .join()
                .body()
                .toList()
                .stream()
                .anyMatch(line -> line.matches("\\w+(memory_waiting_requests|connections_evicted_total)\\S* [1-9].*"));
    }

    private static ListenableFuture<String> publish(ManagedChannel channel, PublishRequest request) {
        ListenableFuture<String> outcome = Futures.transform(
                StreamServiceGrpc.newFutureStub(channel).publish(request),
                response -> response.hasError()
                        ? Errors.ofMessage(response.getError()).code().name()
                        : STORED,
                Runnable::run);
        return Futures.catching(
                outcome,
                RuntimeException.class,
                failure -> StatusErrors.ofFailure(failure).code().name(),
                Runnable::run);
    }
}
