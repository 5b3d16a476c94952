package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.OffsetSpec;
import io.flotilla.testkit.FlotillaCluster;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** On every protocol, an error that quotes a long input stays short, and keeps its code and its end. */
class LongInputErrorsTest {
    private static final String LONG = "x".repeat(30_000);

    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess().withConfig("http.api.enable", "true");

    private final ManagedChannel channel = Grpc.newChannelBuilder(
                    CLUSTER.bootstrapServers(), InsecureChannelCredentials.create())
            .build();

    @AfterEach
    void close() {
        channel.shutdownNow();
    }

    @Test
    void grpcResultOfABroker() {
        var request = ListOffsetsRequest.newBuilder();
        request.addQueriesBuilder()
                .setSpec(OffsetSpec.OFFSET_SPEC_LATEST)
                .getTopicBuilder()
                .setName(LONG);

        assertAbbreviated(LogServiceGrpc.newBlockingStub(channel)
                .listOffsets(request.build())
                .getResults(0)
                .getError()
                .getMessage());
    }

    @Test
    void grpcResultOfTheController() {
        var request = DeleteTopicsRequest.newBuilder();
        request.addTopicsBuilder().setName(LONG);

        assertAbbreviated(AdminServiceGrpc.newBlockingStub(channel)
                .deleteTopics(request.build())
                .getResults(0)
                .getError()
                .getMessage());
    }

    @Test
    void kafkaResult() {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            assertAbbreviated(catchThrowable(admin.deleteTopics(List.of(LONG)).all()::get)
                    .getCause()
                    .getMessage());
        }
    }

    @Test
    void httpResponse() throws Exception {
        URI topic = URI.create("http://" + CLUSTER.httpAddress(1) + "/v1/topics/" + LONG.substring(0, 3_000));
        var response = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(topic).DELETE().build(), HttpResponse.BodyHandlers.ofString());

        assertAbbreviated(response.body());
        assertThat(response.statusCode()).isEqualTo(404);
    }

    private static void assertAbbreviated(String message) {
        assertThat(message.length()).isLessThan(2_200);
        assertThat(message).contains("x...x").containsAnyOf("x does not exist", "x'");
    }
}
