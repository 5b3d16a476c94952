package io.flotilla.broker.request.rpc.replication;

import static io.flotilla.broker.membership.metadata.Cluster.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import org.junit.jupiter.api.Test;

class ProbeServiceTest {
    @Test
    void responseHasTheBrokerIdIncarnationAndTime() {
        long beforeMs = System.currentTimeMillis();
        try (InProcessBroker broker = new InProcessBroker(
                new ProbeService(7, run(4), StaticConfigReport.getDefaultInstance(), new SystemClock(), () -> {})
                        .bindService())) {
            WhoAreYouResponse response =
                    ProbeServiceGrpc.newBlockingStub(broker.channel()).whoAreYou(WhoAreYouRequest.getDefaultInstance());

            assertThat(response.getWallClockMs()).isBetween(beforeMs, System.currentTimeMillis());
            assertThat(response.toBuilder().clearWallClockMs().build())
                    .isEqualTo(WhoAreYouResponse.newBuilder()
                            .setBrokerId(7)
                            .setIncarnation(Ids.bytes(run(4)))
                            .build());
        }
    }
}
