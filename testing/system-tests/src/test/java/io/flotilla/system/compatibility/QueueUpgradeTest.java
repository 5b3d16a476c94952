package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.system.support.StubClient;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Receive and Acknowledge on a released node's data, before and after the feature level is raised. */
@Tag("process")
class QueueUpgradeTest {
    @Test
    void queuesFailAtOnceBelowLevel11AndDeliverOldRecordsFromIt(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/fc2caed/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of());
                var client = new StubClient(data.config(Map.of()).get("bootstrap.servers"))) {
            data.awaitReady();
            data.admin().upgradeFeatures(FeatureRange.SHARE_GROUPS - 1);
            var receive = ReceiveRequest.newBuilder()
                    .setGroup("workers")
                    .addTopics("idempotent")
                    .build();
            var accept = AcknowledgeRequest.newBuilder()
                    .setGroup("workers")
                    .addAcknowledgements(Acknowledgement.getDefaultInstance());
            String error = "share groups need feature level 11";
            assertThatThrownBy(() -> client.streams().receive(receive)).hasMessageContaining(error);
            assertThatThrownBy(() -> client.streams().acknowledge(accept.build()))
                    .hasMessageContaining(error);

            data.admin().upgradeFeatures(FeatureRange.SHARE_GROUPS);

            Awaitility.await()
                    .atMost(ReleasedData.TIMEOUT)
                    .ignoreException(StatusRuntimeException.class)
                    .untilAsserted(() -> accept.getAcknowledgementsBuilder(0)
                            .setReceipt(client.streams()
                                    .receive(receive)
                                    .getRecords(0)
                                    .getReceipt()));
            assertThat(client.streams()
                            .acknowledge(accept.build())
                            .getResults(0)
                            .hasError())
                    .isFalse();
        }
    }
}
