package io.flotilla.cli;

import static io.flotilla.proto.v1.QuorumChangeState.QUORUM_CHANGE_STATE_NOT_NEEDED;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.MetadataServiceGrpc.MetadataServiceImplBase;
import io.flotilla.proto.v1.QuorumAdminServiceGrpc.QuorumAdminServiceImplBase;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.TransferLeadershipRequest;
import io.flotilla.proto.v1.TransferLeadershipResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Node 1 leads the voters 1 and 2. The broker responds NOT_NEEDED to every change, as it does when it has repeated the
 * request on a new leader.
 */
class MetadataQuorumCommandTest {
    private static final String NOT_NEEDED = "nothing to do";

    private volatile boolean mayDescribe = true;
    private Server broker;

    @BeforeEach
    void start() throws IOException {
        broker = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new Description())
                .addService(new Changes())
                .build()
                .start();
    }

    @AfterEach
    void stop() {
        broker.shutdownNow();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            transfer --to 2                                            | node 2 is the leader
            add-controller --controller-id 3 --endpoint 127.0.0.1:9093 | node 3 is a voter
            remove-controller --controller-id 2                        | node 2 is no longer a voter
            """)
    void aChangeThatTheNewLeaderFindsCompleteIsReportedAsMade(String command, String result) {
        assertThat(run(command)).contains(result).doesNotContain(NOT_NEEDED);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            transfer --to 1
            add-controller --controller-id 2 --endpoint 127.0.0.1:9093
            remove-controller --controller-id 3
            """)
    void aChangeThatWasCompleteBeforeTheCommandIsReportedAsNotNeeded(String command) {
        assertThat(run(command)).contains(NOT_NEEDED);
    }

    @Test
    void aChangeNeedsNoPermissionToDescribe() {
        mayDescribe = false;

        assertThat(run("transfer --to 2")).contains(NOT_NEEDED);
    }

    private String run(String command) {
        StringWriter out = new StringWriter();
        String line = "metadata-quorum " + command + " --bootstrap-server 127.0.0.1:" + broker.getPort();
        assertThat(Main.commandLine().setOut(new PrintWriter(out, true)).execute(line.split(" ")))
                .isZero();
        return out.toString();
    }

    private static <T> void respond(StreamObserver<T> call, T response) {
        call.onNext(response);
        call.onCompleted();
    }

    private final class Description extends MetadataServiceImplBase {
        @Override
        public void describeQuorum(DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> call) {
            if (!mayDescribe) {
                call.onError(
                        StatusErrors.toStatus(FlotillaError.notApplied(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "denied")
                                .exception()));
                return;
            }
            respond(
                    call,
                    DescribeQuorumResponse.newBuilder()
                            .setLeaderId(1)
                            .addVoters(QuorumNode.newBuilder().setNodeId(1))
                            .addVoters(QuorumNode.newBuilder().setNodeId(2))
                            .build());
        }
    }

    private static final class Changes extends QuorumAdminServiceImplBase {
        @Override
        public void addController(AddControllerRequest request, StreamObserver<AddControllerResponse> call) {
            respond(
                    call,
                    AddControllerResponse.newBuilder()
                            .setState(QUORUM_CHANGE_STATE_NOT_NEEDED)
                            .setDetail(NOT_NEEDED)
                            .build());
        }

        @Override
        public void removeController(RemoveControllerRequest request, StreamObserver<RemoveControllerResponse> call) {
            respond(
                    call,
                    RemoveControllerResponse.newBuilder()
                            .setState(QUORUM_CHANGE_STATE_NOT_NEEDED)
                            .setDetail(NOT_NEEDED)
                            .build());
        }

        @Override
        public void transferLeadership(
                TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> call) {
            respond(
                    call,
                    TransferLeadershipResponse.newBuilder()
                            .setState(QUORUM_CHANGE_STATE_NOT_NEEDED)
                            .setDetail(NOT_NEEDED)
                            .build());
        }
    }
}
