package io.flotilla.broker.request.rpc.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.ScriptedLog;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.request.api.group.MemberConnection;
import io.flotilla.broker.request.rpc.FakeCall;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The coordinator buffers a bounded number of responses for a member that does not read. */
class JoinStreamTest {
    private static final Assignment NOTHING = new Assignment(1, List.of(), 3_000, 10_000, false);

    private final SimulatedLoop clock = new SimulatedLoop();
    private final FakeCall<JoinRequest, JoinResponse> call = new FakeCall<>(GroupsServiceGrpc.getJoinMethod());
    private final JoinStream stream = new JoinStream(
            call,
            CallContext.internal("test"),
            new MemberConnection(
                    new GroupCoordinatorService(
                            new CoordinatorRuntime.Ports(
                                    1,
                                    List.of(new PartitionLoop(LoopSettings.defaults(), clock)),
                                    clock,
                                    (partition, epoch) -> new ScriptedLog(),
                                    new CoordinatorLocator(
                                            InternalTopic.OFFSETS,
                                            () -> MetadataImage.EMPTY,
                                            (broker, listener) -> "")),
                            GroupSettings::defaults,
                            List.of(new UniformAssignor()),
                            GroupQuota.unlimited(),
                            new RecordingTransactionClient()),
                    new JoinParams.Peer(1, "", ""),
                    Authorizer.DISABLED));

    @Test
    void readingMemberReceivesAllAssignments() {
        for (int i = 0; i < 10 * JoinStream.WAITING_MAX; i++) {
            stream.assign(NOTHING);
        }
        assertThat(call.sent).hasSize(10 * JoinStream.WAITING_MAX);
        assertThat(call.closed).isNull();
    }

    @Test
    void streamIsClosedWhenTooManyResponsesAreUnread() {
        call.ready = false;
        for (int i = 0; i < JoinStream.WAITING_MAX; i++) {
            stream.assign(NOTHING);
        }
        assertThat(call.closed).isNull();

        stream.assign(NOTHING);
        assertThat(call.closed).extracting(Status::getCode).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void onlyTheFirstErrorIsSent() {
        stream.end(FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "another broker"));
        stream.end(FlotillaError.notApplied(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "loading"));

        assertThat(call.sent).hasSize(1);
        assertThat(call.closed).extracting(Status::getCode).isEqualTo(Status.Code.OK);
    }

    @Test
    void nextRequestIsReadOnlyAfterAResponse() {
        stream.onJoined(NOTHING);
        stream.onHeartbeatAccepted(1);
        stream.assign(NOTHING);

        assertThat(call.requested.get()).isEqualTo(2);
    }
}
