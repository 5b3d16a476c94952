package io.flotilla.client;

import static io.flotilla.proto.v1.QuorumChangeState.QUORUM_CHANGE_STATE_NOT_NEEDED;
import static io.flotilla.proto.v1.QuorumChangeState.QUORUM_CHANGE_STATE_UNDER_WAY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.QuorumStep.State;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.QuorumAdminServiceGrpc.QuorumAdminServiceImplBase;
import io.flotilla.proto.v1.QuorumChangeState;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.TransferLeadershipRequest;
import io.flotilla.proto.v1.TransferLeadershipResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QuorumAdminTest {
    private static final QuorumAdmin.Patience TIMEOUT = QuorumAdmin.Patience.of(Duration.ofMinutes(1));

    private final Queue<QuorumChangeState> responses = new ConcurrentLinkedQueue<>();
    private Server server;
    private Admin admin;

    @BeforeEach
    void connect() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new ScriptedQuorum())
                .build()
                .start();
        admin = new Admin(Map.of("bootstrap.servers", "127.0.0.1:" + server.getPort()));
    }

    @AfterEach
    void stop() {
        admin.close();
        server.shutdownNow();
    }

    @Test
    void transferThatTheNewLeaderFindsCompleteIsDone() {
        leaderChangesBetweenPolls();
        assertThat(admin.quorum().transferLeadership(2, TIMEOUT))
                .isEqualTo(new QuorumStep(State.DONE, "node 2 is the leader", List.of(2)));
    }

    @Test
    void additionThatTheNewLeaderFindsCompleteIsDone() {
        leaderChangesBetweenPolls();
        assertThat(admin.quorum().addController(2, "127.0.0.1:9094", TIMEOUT))
                .isEqualTo(new QuorumStep(State.DONE, "the voters are [2]", List.of(2)));
    }

    @Test
    void removalThatTheNewLeaderFindsCompleteIsDone() {
        leaderChangesBetweenPolls();
        assertThat(admin.quorum().removeController(1, TIMEOUT))
                .isEqualTo(new QuorumStep(State.DONE, "the voters are [2]", List.of(2)));
    }

    @Test
    void changeThatWasNeverInProgressIsNotNeeded() {
        responses.add(QUORUM_CHANGE_STATE_NOT_NEEDED);
        assertThat(admin.quorum().transferLeadership(2, TIMEOUT).state()).isEqualTo(State.NOT_NEEDED);
    }

    private void leaderChangesBetweenPolls() {
        responses.addAll(List.of(QUORUM_CHANGE_STATE_UNDER_WAY, QUORUM_CHANGE_STATE_NOT_NEEDED));
    }

    private final class ScriptedQuorum extends QuorumAdminServiceImplBase {
        private final QuorumNode voter = QuorumNode.newBuilder().setNodeId(2).build();

        @Override
        public void addController(AddControllerRequest request, StreamObserver<AddControllerResponse> call) {
            call.onNext(AddControllerResponse.newBuilder()
                    .setState(responses.remove())
                    .addVoters(voter)
                    .build());
            call.onCompleted();
        }

        @Override
        public void removeController(RemoveControllerRequest request, StreamObserver<RemoveControllerResponse> call) {
            call.onNext(RemoveControllerResponse.newBuilder()
                    .setState(responses.remove())
                    .addVoters(voter)
                    .build());
            call.onCompleted();
        }

        @Override
        public void transferLeadership(
                TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> call) {
            call.onNext(TransferLeadershipResponse.newBuilder()
                    .setState(responses.remove())
                    .addVoters(voter)
                    .build());
            call.onCompleted();
        }
    }
}
