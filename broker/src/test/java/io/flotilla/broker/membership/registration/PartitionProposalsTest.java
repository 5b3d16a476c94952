package io.flotilla.broker.membership.registration;

import static io.flotilla.broker.membership.registration.ScriptedController.last;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.replication.isr.IsrMember;
import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.broker.replication.isr.ProposalOutcome;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionProposalsTest {
    private static final FlotillaError BROKEN = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "UNAVAILABLE");

    private static final TopicId TOPIC = new TopicId(new UUID(1, 1));

    private final SimulatedLoop loop = new SimulatedLoop();
    private final ScriptedController controller = new ScriptedController();
    private long brokerEpoch = 4;
    private MetadataImage applied = MetadataImage.EMPTY;
    private final PartitionProposals proposals =
            new PartitionProposals(loop, controller, () -> brokerEpoch, () -> applied);
    private final Map<PartitionId, List<ProposalOutcome>> outcomes = new TreeMap<>();

    @Test
    void proposalsQueuedTogetherShareARequest() {
        propose(0, 1);
        propose(1, 1);
        propose(2, 1);
        loop.run();

        assertThat(controller.proposals).hasSize(1);
        assertThat(sent()).containsExactly(partition(0), partition(1), partition(2));
    }

    @Test
    void eachProposalGetsItsOwnOutcome() {
        propose(0, 1);
        propose(1, 1);
        propose(2, 1);
        propose(3, 1);
        loop.run();

        last(controller.proposalResults)
                .complete(List.of(
                        Optional.empty(),
                        Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_UPDATE_VERSION, "epoch 7, not 6")),
                        Optional.of(FlotillaError.notApplied(ErrorCode.INELIGIBLE_REPLICA, "broker 3 is fenced")),
                        Optional.of(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "not committed yet"))));
        loop.run();

        assertThat(outcomes)
                .containsEntry(partition(0), List.of(ProposalOutcome.ACCEPTED))
                .containsEntry(partition(1), List.of(ProposalOutcome.REFUSED))
                .containsEntry(partition(2), List.of(ProposalOutcome.INELIGIBLE))
                .containsEntry(partition(3), List.of(ProposalOutcome.UNKNOWN));
    }

    @Test
    void proposalsAreBatchedWhileARequestIsInFlight() {
        propose(0, 1);
        loop.run();
        propose(1, 1);
        propose(2, 1);
        loop.run();
        assertThat(controller.proposals).hasSize(1);

        last(controller.proposalResults).complete(List.of(Optional.empty()));
        loop.run();

        assertThat(sent()).containsExactly(partition(1), partition(2));
    }

    @Test
    void failedCallHasUnknownOutcomeAndIsNotRetried() {
        propose(0, 1);
        loop.run();

        last(controller.proposalResults).completeExceptionally(BROKEN.exception());
        loop.pass(1_000);

        assertThat(outcomes).containsEntry(partition(0), List.of(ProposalOutcome.UNKNOWN));
        assertThat(controller.proposals).hasSize(1);
    }

    @Test
    void notControllerErrorIsRetriedUnlessALaterProposalExists() {
        propose(0, 1);
        propose(1, 1);
        loop.run();
        propose(1, 2);
        loop.run();

        last(controller.proposalResults)
                .completeExceptionally(FlotillaError.notApplied(ErrorCode.NOT_CONTROLLER, "node 2 is")
                        .exception());
        loop.pass(100);

        assertThat(outcomes).containsExactly(Map.entry(partition(1), List.of(ProposalOutcome.NOT_SENT)));
        assertThat(last(controller.proposals))
                .extracting(one -> one.partition() + "@" + one.isr().partitionEpoch())
                .containsExactlyInAnyOrder(partition(0) + "@1", partition(1) + "@2");
    }

    @Test
    void laterProposalReplacesAnUnsentOne() {
        propose(0, 1);
        loop.run();
        propose(1, 1);
        propose(1, 2);
        loop.run();

        assertThat(outcomes).containsExactly(Map.entry(partition(1), List.of(ProposalOutcome.NOT_SENT)));
    }

    @Test
    void withoutARegistrationNothingIsSent() {
        brokerEpoch = -1;
        propose(0, 1);
        loop.run();

        assertThat(outcomes).containsEntry(partition(0), List.of(ProposalOutcome.NOT_SENT));
        assertThat(controller.proposals).isEmpty();
    }

    @Test
    void burstStartsWithSmallBatchesThatDouble() {
        for (int partition = 0; partition < 1_000; partition++) {
            propose(partition, 1);
        }
        loop.run();
        acceptAll();
        acceptAll();
        acceptAll();

        assertThat(controller.proposals).extracting(List::size).containsExactly(100, 200, 400, 300);

        acceptAll();
        for (int partition = 0; partition < 1_000; partition++) {
            propose(partition, 2);
        }
        loop.run();
        assertThat(last(controller.proposals)).as("the next event").hasSize(100);
    }

    @Test
    void obsoleteProposalIsNotSent() {
        applied = image(0, 1);
        propose(7, 1);
        loop.run();
        propose(0, 1);
        propose(1, 1);
        loop.run();
        applied = image(2, 1); // partition 0 has a later partition epoch

        acceptAll();

        assertThat(sent()).containsExactly(partition(1));
        assertThat(outcomes).containsEntry(partition(0), List.of(ProposalOutcome.NOT_SENT));
    }

    private void acceptAll() {
        last(controller.proposalResults)
                .complete(last(controller.proposals).stream()
                        .map(proposal -> Optional.<FlotillaError>empty())
                        .toList());
        loop.run();
    }

    /** One topic, and the partition epochs of its partitions. */
    private static MetadataImage image(int... partitionEpochs) {
        List<MetadataRecord> records = new ArrayList<>();
        records.add(new TopicCreated("orders", TOPIC));
        for (int number = 0; number < partitionEpochs.length; number++) {
            records.add(new PartitionSet(
                    TOPIC,
                    number,
                    new PartitionState(
                            List.of(new Replica(1, 1)),
                            List.of(1),
                            List.of(),
                            1,
                            3,
                            partitionEpochs[number],
                            PartitionState.NO_LEADER,
                            PartitionPlan.NONE)));
        }
        return Replay.all(MetadataImage.EMPTY, records);
    }

    private void propose(int partition, int partitionEpoch) {
        proposals.propose(
                partition(partition),
                new IsrProposal(3, partitionEpoch, List.of(new IsrMember(1, 4)), false),
                outcome -> outcomes.computeIfAbsent(partition(partition), p -> new ArrayList<>())
                        .add(outcome));
    }

    private List<PartitionId> sent() {
        return last(controller.proposals).stream().map(Proposal::partition).toList();
    }

    private static PartitionId partition(int number) {
        return new PartitionId(TOPIC, number);
    }
}
