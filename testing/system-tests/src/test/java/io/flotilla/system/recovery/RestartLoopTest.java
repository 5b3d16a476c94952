package io.flotilla.system.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.server.controller.MetadataRecovery;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A supervisor restarts voters that have halted, after the reason for the halt has gone out of their sight. */
@Tag("slow")
class RestartLoopTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<Integer> VOTERS = List.of(1, 2, 3);

    @Test
    void votersThatAllLostTheirDisksBesideALiveBrokerStayHalted() throws Exception {
        try (InProcessCluster cluster = cluster(VOTERS, List.of(4), false).start()) {
            cluster.createTopic(new NewTopic("orders", 1, 1));
            loseDisks(cluster, VOTERS);
            startUntilOneHalts(cluster, VOTERS);
            // A voter that was still starting is not told, but has no majority.
            Await.until(
                    "a majority halts", TIMEOUT, () -> stopped(cluster, VOTERS).size() >= 2);
            cluster.stop(4);

            List<Integer> halted = stopped(cluster, VOTERS);
            for (int id : halted) {
                assertThat(InProcessCluster.startupFailure(cluster.node(id)))
                        .contains("broker 4", "flotilla metadata-quorum recover", cluster.data(id) + "/halted");
            }
        }
    }

    @Test
    void activeControllerHaltsTheVotersThatNeverHearFromTheBroker() {
        try (InProcessCluster cluster =
                cluster(List.of(1, 2), List.of(3), false).start()) {
            var heartbeat = HeartbeatRequest.newBuilder()
                    .setBrokerId(4)
                    .setBrokerEpoch(2)
                    .build();
            List<ManagedChannel> channels = Stream.of(1, 2)
                    .map(id -> Grpc.newChannelBuilder(
                                    cluster.layout().internal(id), InsecureChannelCredentials.create())
                            .build())
                    .toList();
            try {
                // Only a leader acts on a heartbeat, and the second voter cannot lead alone.
                Await.until("a voter stores the halt", TIMEOUT, () -> {
                    for (ManagedChannel channel : channels) {
                        var unused = ClientCalls.futureUnaryCall(
                                channel.newCall(ControllerServiceGrpc.getHeartbeatMethod(), CallOptions.DEFAULT),
                                heartbeat);
                    }
                    return Stream.of(1, 2)
                            .anyMatch(id -> Files.exists(cluster.data(id).resolve("halted")));
                });
            } finally {
                channels.forEach(ManagedChannel::shutdownNow);
            }

            Await.until(
                    "both halt", TIMEOUT, () -> stopped(cluster, List.of(1, 2)).size() == 2);
            for (int id : List.of(1, 2)) {
                assertThat(InProcessCluster.startupFailure(cluster.node(id))).contains("broker 4 (broker epoch 2)");
            }
        }
    }

    @Test
    void haltedVoterThatRejoinsByItselfWaitsUntilAnotherIsRecovered() throws Exception {
        List<Integer> voters = List.of(1, 2);
        try (InProcessCluster cluster = cluster(voters, List.of(3), true).start()) {
            cluster.createTopic(new NewTopic("orders", 1, 1));
            loseDisks(cluster, voters);
            startUntilOneHalts(cluster, voters);
            int halted = stopped(cluster, voters).get(0);
            int other = 3 - halted;
            cluster.stop(3, other);

            CompletableFuture<Void> restart = start(cluster, halted);
            Awaitility.await().during(Duration.ofSeconds(1)).atMost(TIMEOUT).until(() -> !restart.isDone());
            MetadataRecovery.recover(cluster.data(other));
            cluster.startInOrder(other, 3);

            restart.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            Await.until(
                    "it rejoins",
                    TIMEOUT,
                    () -> cluster.admin().describeQuorum().voters().size() == 2);
            assertThat(cluster.data(halted).resolve("halted")).doesNotExist();
        }
    }

    @Test
    void emptyVoterDoesNotBootstrapOnceTheVoterThatKnewItHasStopped() throws IOException {
        try (InProcessCluster cluster =
                cluster(List.of(1, 2), List.of(2), false).start()) {
            loseDisks(cluster, List.of(2));
            assertThat(InProcessCluster.startupFailure(cluster.node(2))).contains("has been part of this cluster");
            cluster.stop(1);

            assertThat(InProcessCluster.startupFailure(cluster.node(2))).contains("has been part of this cluster");
        }
    }

    @Test
    void supersededVoterStaysHaltedUntilTheOperatorDeletesTheMarker() throws IOException {
        try (InProcessCluster cluster =
                cluster(List.of(1, 2), List.of(3), false).start()) {
            cluster.awaitVotersInSync();
            cluster.stop(3, 2, 1);
            MetadataRecovery.recover(cluster.data(1));
            cluster.startInOrder(1);
            assertThat(InProcessCluster.startupFailure(cluster.node(2))).contains("recovered without this node");
            cluster.stop(1);

            assertThat(InProcessCluster.startupFailure(cluster.node(2))).contains("recovered without this node");

            Files.delete(cluster.data(2).resolve("halted"));
            cluster.node(2).start();
            assertThat(cluster.node(2).isRunning()).isTrue();
        }
    }

    private static InProcessCluster cluster(List<Integer> voters, List<Integer> brokers, boolean rejoin) {
        var layout = new ClusterLayout(voters, voters, brokers, false);
        String bootstrap =
                String.join(",", voters.stream().map(layout::internal).toList());
        return InProcessCluster.of(
                layout,
                Map.of(
                        "controller.quorum.bootstrap.servers",
                        bootstrap,
                        "controller.quorum.rejoin.enable",
                        Boolean.toString(rejoin),
                        "controlled.shutdown.enable",
                        "false"));
    }

    private static void loseDisks(InProcessCluster cluster, List<Integer> ids) throws IOException {
        for (int id : ids) {
            cluster.stop(id);
            MoreFiles.deleteRecursively(cluster.data(id), RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    private static void startUntilOneHalts(InProcessCluster cluster, List<Integer> ids) {
        ids.stream().map(id -> start(cluster, id)).toList().forEach(CompletableFuture::join);
        Await.until("a voter halts", TIMEOUT, () -> !stopped(cluster, ids).isEmpty());
    }

    private static CompletableFuture<Void> start(InProcessCluster cluster, int id) {
        return CompletableFuture.runAsync(cluster.node(id)::start, task -> new Thread(task, "start-node").start());
    }

    private static List<Integer> stopped(InProcessCluster cluster, List<Integer> ids) {
        return ids.stream().filter(id -> !cluster.node(id).isRunning()).toList();
    }
}
