package io.flotilla.sim.upgrade;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.fault.Swarm;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Raises the feature level to the current one through AdminService on random brokers, sometimes by way of other
 * released levels. A fault follows each raise closely, while the brokers apply it. Checks that an acknowledged level is
 * committed.
 */
public final class Upgrade implements Predicate {
    private static final int HOST = 450;
    private static final int RETRY_MS_MAX = 500;
    private static final int STEP_MS_MAX = 8_000;
    private static final int FAULT_DELAY_MS_MAX = 30;

    private final ClusterView cluster;
    private final Swarm swarm;
    private final Consumer<String> count;
    private final StubClient client;
    private final BrokerCalls calls;
    private int committedLevel;
    private int acknowledgedLevel;

    /** @param count increments an activity count */
    public Upgrade(ClientContext context, ClusterView cluster, Swarm swarm, Consumer<String> count) {
        this.cluster = cluster;
        this.swarm = swarm;
        this.count = count;
        this.client = new StubClient(context.wire(), context.bootstrap(), HOST, "upgrade");
        this.calls = new BrokerCalls(
                context.wire(), context.bootstrap(), client.process(), client.random(), any -> Optional.empty());
        this.committedLevel = UpgradePlan.initialLevel(context.world().seed());
        this.acknowledgedLevel = committedLevel;
    }

    /** Sends the first request after a random delay. */
    public void beginWithin(long nanos) {
        count.accept("upgrade: from level " + cluster.controller().image().featureLevel());
        client.process().at(client.random().nextLong(nanos), this::raise);
    }

    /** Describes the level unless the current one has been acknowledged. */
    public Optional<String> unfinished() {
        return acknowledgedLevel == FeatureRange.CURRENT.max()
                ? Optional.empty()
                : Optional.of("no feature level above " + acknowledgedLevel + " is acknowledged");
    }

    private void raise() {
        raiseTo(UpgradePlan.RELEASED_LEVELS.stream()
                .filter(level -> level > acknowledgedLevel && client.random().nextInt(3) == 0)
                .findFirst()
                .orElse(FeatureRange.CURRENT.max()));
    }

    private void raiseTo(int level) {
        var request = UpdateFeaturesRequest.newBuilder()
                .setLevel(level == FeatureRange.CURRENT.max() ? 0 : level) // 0 asks for the highest
                .build();
        calls.rpc(Optional.empty(), AdminServiceGrpc.getUpdateFeaturesMethod(), request)
                .send(response -> onResponse(level, response), error -> onFailure(level, error));
    }

    private void onResponse(int level, UpdateFeaturesResponse response) {
        if (response.hasError()) {
            onFailure(level, Errors.ofMessage(response.getError()));
            return;
        }
        check(
                response.getLevel() == level && committedLevel == level,
                "level %d was requested, %d is acknowledged, and %d is committed",
                level,
                response.getLevel(),
                committedLevel);
        acknowledgedLevel = level;
        if (unfinished().isPresent()) {
            client.within(STEP_MS_MAX, this::raise);
        }
    }

    private void onFailure(int level, FlotillaError error) {
        // The raise to level 17 needs the static config of every broker, and is refused while one does not respond.
        boolean silent =
                level >= FeatureRange.CLUSTER_SETTINGS && error.message().contains("did not send theirs");
        check(error.code().mayPass() || silent, "the raise to level %d failed: %s", level, error);
        count.accept("upgrade: requests retried");
        client.within(RETRY_MS_MAX, () -> raiseTo(level));
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        int level = cluster.controller().image().featureLevel();
        if (level == 0 || level == committedLevel) {
            return;
        }
        check(level > committedLevel, "the feature level fell from %d to %d", committedLevel, level);
        committedLevel = level;
        client.process().world().trace().say("upgrade", "feature level %d is committed", level);
        count.accept("upgrade: raises");
        if (swarm.hasActiveFault()) {
            count.accept("upgrade: raises during a fault");
        }
        if (cluster.nodes().stream().anyMatch(node -> !node.running() || node.frozen())) {
            count.accept("upgrade: raises with a node down or frozen");
        }
        client.within(FAULT_DELAY_MS_MAX, swarm::injectAny);
    }
}
