package io.flotilla.quorum.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.ReplicaAssignment;
import io.flotilla.quorum.liveness.LivenessConfig;
import io.flotilla.quorum.liveness.ProbeResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the probe timeout fences one of five brokers, and when the session timeout applies instead. */
class SilentBrokersTest {
    private final List<TestBroker> brokers = new ArrayList<>();
    private final Set<Integer> withoutHeartbeats = new TreeSet<>();
    private ControllerNode controller;
    private long nowMs;

    @BeforeEach
    void serve() throws IOException {
        controller = new ControllerNode(LivenessConfig.ofMs(3_000, 800)).elected();
        for (int id = 1; id <= 5; id++) {
            controller.probes.put(id, ProbeResult.ALIVE);
            brokers.add(TestBroker.serving(controller, id));
        }
        pass(6_000);
    }

    @AfterEach
    void close() {
        controller.close();
    }

    @Test
    void silentBrokerLosesItsLeadershipAndIsrSeatWithinASecond() {
        createTopic(false, 3, 4, 5);
        freeze(3);
        pass(800);
        assertThat(fencings()).isEmpty();

        pass(200);

        assertThat(fencings())
                .containsExactly("it answered no probe and sent no heartbeat for 800 ms (broker.probe.timeout.ms)");
        assertThat(partition().leader()).isEqualTo(4);
        assertThat(partition().isr()).containsExactly(4, 5);
    }

    @Test
    void newControllerInheritsTheSilence() {
        controller.deposed();
        freeze(2);
        pass(1_000);
        assertThat(controller.active.suspects(2)).isTrue();

        controller.elected();

        assertThat(controller.broker(2).fenced()).isTrue();
        assertThat(fencings()).hasSize(1);
    }

    @Test
    void newControllerDoesNotInheritASilenceThatItsPredecessorNeverConfirmed() {
        controller.deposed();
        controller.probes.put(3, ProbeResult.NO_RESPONSE);
        pass(7_000);

        controller.elected();

        assertThat(fencings()).isEmpty();
    }

    @Test
    void heartbeatsAloneKeepABrokerAndItsFailedProbesAreRepeatedOncePerSession() {
        controller.probes.put(3, ProbeResult.NO_RESPONSE);
        controller.probed.clear();

        pass(9_000);

        assertThat(fencings()).isEmpty();
        assertThat(controller.probed)
                .doesNotContain(ControllerNode.NODE)
                .filteredOn(id -> id == 3)
                .hasSize(4);
    }

    @Test
    void probesAloneKeepABrokerForItsSession() {
        withoutHeartbeats.add(3);
        pass(3_100);

        assertThat(fencings()).containsExactly("it was silent for 3000 ms");
    }

    @Test
    void lateResponseWidensTheTimeoutOfThatBrokerForTenSeconds() {
        pause(3, 700);
        pause(3, 1_400);
        assertThat(fencings()).isEmpty();
        assertThat(timeoutMs()).isEqualTo(3_000);

        pause(4, 1_000);
        assertThat(fencings()).hasSize(1);

        pass(10_000);
        assertThat(timeoutMs()).isEqualTo(800);
    }

    @Test
    void brokerThatPausesRepeatedlyHasTheSessionTimeoutForFiveMinutes() {
        for (int i = 0; i < 5; i++) {
            pause(3, 1_500);
            pass(60_000);
        }
        assertThat(fencings()).hasSize(2);

        pass(240_000);
        assertThat(timeoutMs()).isEqualTo(800);
    }

    @Test
    void brokerHasTheSessionTimeoutForFiveSecondsAfterEachOutage() {
        for (int i = 0; i < 3; i++) {
            pause(3, 4_000);
            pass(4_000);
            assertThat(timeoutMs()).isEqualTo(3_000);
            pass(2_000);
            assertThat(timeoutMs()).isEqualTo(800);
        }
    }

    @Test
    void pausedControllerSuspectsNoBroker() {
        freeze(3);
        pass(200);

        controller.pause(900);
        pass(500);

        assertThat(fencings()).isEmpty();
    }

    @Test
    void silentMajorityHasTwoSessionsAndMayReturnOneByOne() {
        List.of(2, 3, 4).forEach(this::freeze);
        pass(4_000);
        for (int id = 2; id <= 4; id++) {
            thaw(id);
        }
        assertThat(fencings()).isEmpty();

        List.of(2, 3, 4).forEach(this::freeze);
        pass(6_100);
        assertThat(fencings()).hasSize(3).containsOnly("it was silent for 6000 ms");
    }

    @Test
    void onlyAMinorityIsFencedPerSession() {
        freeze(2);
        freeze(3);
        pass(1_000);
        freeze(4);
        pass(2_000);

        assertThat(fencings()).hasSize(2);
    }

    @Test
    void probeTimeoutCausesNoUncleanElection() {
        createTopic(true, 3, 4);
        pause(4, 4_000);
        assertThat(partition().isr()).containsExactly(3);

        freeze(3);
        pass(2_400);
        assertThat(partition().leader()).isEqualTo(3);

        pass(700);
        assertThat(partition().leader()).isEqualTo(4);
    }

    @Test
    void lateResponseOfAVoterExtendsTheElectionTimeoutForTenSeconds() {
        long quietMs = electionExtensionMs();
        pause(5, 600);
        assertThat(electionExtensionMs()).as("node 5 is not a voter").isEqualTo(quietMs);

        pause(3, 700);
        assertThat(electionExtensionMs()).isEqualTo(1_500);

        pass(10_000);
        assertThat(electionExtensionMs()).isEqualTo(quietMs);
    }

    @Test
    void ownStallExtendsTheElectionTimeoutButBeingCutOffDoesNot() {
        controller.pause(190);
        controller.after(10);
        assertThat(electionExtensionMs()).isEqualTo(600);

        brokers.forEach(broker -> freeze(broker.id));
        pass(2_000);
        assertThat(electionExtensionMs()).isEqualTo(600);
    }

    private long electionExtensionMs() {
        return controller.active.electionExtension(List.of(1, 2, 3)).toMillis();
    }

    private void pass(long ms) {
        for (long end = nowMs + ms; nowMs < end; ) {
            controller.after(100);
            nowMs += 100;
            if (nowMs % 500 == 0) {
                brokers.stream()
                        .filter(broker -> !broker.ended() && !withoutHeartbeats.contains(broker.id))
                        .forEach(TestBroker::beat);
            }
        }
    }

    private void freeze(int id) {
        withoutHeartbeats.add(id);
        controller.pendingProbes.put(id, new CompletableFuture<>());
    }

    /** Returns after the broker's next heartbeat. */
    private void thaw(int id) {
        withoutHeartbeats.remove(id);
        controller.pendingProbes.remove(id).complete(ProbeResult.ALIVE);
        pass(500);
    }

    private void pause(int id, long ms) {
        freeze(id);
        pass(ms);
        thaw(id);
    }

    private long timeoutMs() {
        return TimeUnit.NANOSECONDS.toMillis(controller.active.probeTimeoutNanos());
    }

    private List<String> fencings() {
        return controller.submitted.stream()
                .flatMap(command -> command.getFenceBrokers().getBrokersList().stream())
                .map(BrokerToFence::getReason)
                .toList();
    }

    private void createTopic(boolean unclean, Integer... replicas) {
        NewTopic.Builder topic = NewTopic.newBuilder()
                .setName("t")
                .putConfigs("min.insync.replicas", "1")
                .putConfigs("unclean.leader.election.enable", String.valueOf(unclean))
                .addAssignments(ReplicaAssignment.newBuilder().addAllBrokerIds(List.of(replicas)));
        controller
                .calls()
                .createTopics(ControllerServiceCreateTopicsRequest.newBuilder()
                        .setRequest(CreateTopicsRequest.newBuilder().addTopics(topic))
                        .build());
    }

    private PartitionState partition() {
        return controller.image().topics().named("t").orElseThrow().partitions().get(0);
    }
}
