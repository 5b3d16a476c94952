package io.flotilla.broker.coordinator.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.Response;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exceptions in the steps of a transactional offset commit. */
class TransactionalCommitCallbackTest {
    private final RuntimeFixture broker = new RuntimeFixture(InternalTopic.OFFSETS);
    private final RecordingTransactionClient transactions = new RecordingTransactionClient();
    private final CoordinatorRuntime.Ports ports = broker.ports();
    private final List<PartitionLoop> loops = new ArrayList<>(ports.loops());
    private final GroupCoordinatorService coordinator = new GroupCoordinatorService(
            new CoordinatorRuntime.Ports(1, loops, ports.clock(), ports.logs(), ports.locator()),
            GroupSettings::defaults,
            List.of(new UniformAssignor()),
            GroupQuota.unlimited(),
            transactions);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void exceptionInTheResponseIsLogged(boolean writtenFirst) {
        var enlist = commit(ResultCallback.of(this::throwOn, this::throwOn));
        if (writtenFirst) {
            enlist.onPermitted().accept(1);
            broker.runLoop();
        }

        assertThat(confirm(enlist)).singleElement().asString().contains("[ERROR]", "billing");
    }

    @Test
    void exceptionBeforeTheWriteIsLoggedAndFailsTheRequest() {
        var response = new Response<List<OffsetResult>>();
        var enlist = commit(response);
        loops.clear(); // makes the runtime throw

        assertThat(confirm(enlist)).singleElement().asString().contains("[ERROR]", "billing");
        assertThat(response.error().code()).isEqualTo(ErrorCode.UNKNOWN_SERVER_ERROR);
    }

    @Test
    void writeThatAnIsolatedCoordinatorCancelsIsNotLogged() {
        broker.log.detectIsolation();
        var response = new Response<List<OffsetResult>>();

        assertThat(CapturedLog.during(GroupCoordinatorService.class, () -> confirm(commit(response))))
                .isEmpty();
        assertThat(response.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    private void throwOn(Object argument) {
        throw new IllegalStateException("thrown by the test on " + argument);
    }

    private RecordingTransactionClient.Enlist commit(ResultCallback<List<OffsetResult>> callback) {
        broker.listen(coordinator).elect(1);
        coordinator.commit(
                new OffsetCommit("billing", "", 0, List.of()),
                CallContext.ANONYMOUS,
                new Enlistment("id", new ProducerIdAndEpoch(1, 0), Participants.ofGroup("billing"), false),
                callback);
        broker.runLoop();
        return transactions.enlists.remove();
    }

    private List<String> confirm(RecordingTransactionClient.Enlist enlist) {
        return CapturedLog.during(GroupCoordinatorService.class, () -> {
            enlist.callback().onResult(1L);
            broker.runLoop();
        });
    }
}
