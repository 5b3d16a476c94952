package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Three voters and broker 4, in a cluster that was created at feature level 7. */
class UpgradedClusterTest {
    private static final List<Integer> NODES = List.of(1, 2, 3, 4);

    private final World world = new World(1, new Trace(null));
    private final Cluster cluster =
            new Cluster(world, new NodeSettings(NODES, NODES.subList(0, 3), 1, 1, 1 << 20, false, 0, 1, false), 7);
    private final Links links = cluster.env().network().links();
    private final StubClient client = new StubClient(
            cluster.env().network().wire(),
            NODES.stream().map(Node::clientEndpoint).toList(),
            100,
            "client");

    @Test
    void refusalNamesTheLevelsAndTheCommandThatUpgrades() {
        cluster.machines().forEach(Node::start);
        run(5);

        FlotillaError error = getKey().orElseThrow();

        assertThat(error.code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION);
        assertThat(error.message()).contains("feature level 12", "is at 7", "flotilla features --upgrade");
    }

    @Test
    void restartedBrokerDoesNotReportTheLevelOfAVoterThatIsBehind() {
        Node broker = cluster.machines().get(3);
        cluster.machines().forEach(Node::start);
        run(5);
        broker.kill();
        for (int behind : List.of(1, 4)) {
            for (int current : List.of(2, 3)) {
                links.cut(behind, current);
                links.cut(current, behind);
            }
        }
        run(10);
        // The highest level that can be reached while a broker is down.
        var raise = UpdateFeaturesRequest.newBuilder().setLevel(FeatureRange.CLUSTER_SETTINGS - 1);
        assertThat(call(2, AdminServiceGrpc.getUpdateFeaturesMethod(), raise.build()))
                .isEmpty();
        broker.start();
        run(15);
        assertThat(broker.applied().featureLevel()).isEqualTo(7);
        assertThat(getKey().orElseThrow().code()).matches(ErrorCode::mayPass);

        links.heal();
        run(15);
        assertThat(getKey()).isEmpty();
    }

    private Optional<FlotillaError> getKey() {
        return call(
                4,
                KvServiceGrpc.getGetMethod(),
                GetRequest.newBuilder().setKey("/a").build());
    }

    private <Q> Optional<FlotillaError> call(int node, MethodDescriptor<Q, ?> method, Q request) {
        List<Optional<FlotillaError>> results = new ArrayList<>();
        StubClient.Call<Q> call = client.call(NODES.indexOf(node), method, "client", response -> {}, results::add);
        call.send(request);
        call.halfClose();
        run(10);
        assertThat(results).hasSize(1);
        return results.get(0);
    }

    private void run(int seconds) {
        long endNanos = world.nowNanos() + seconds * World.SECOND;
        while (world.step(endNanos)) {
            cluster.violations().throwFirst();
        }
    }
}
