package io.flotilla.sim.queue;

import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.Optional;

/**
 * Redrives the failed records that wait in the groups without a dead-letter topic. In a run with filters it does so
 * during the faults too. In the others it waits for the drain, because a redrive relaxes some invariants.
 */
final class RedriveOperator {
    private static final long STEP_NANOS = World.SECOND;

    private final QueueChecker checker;
    private final StubClient client;
    private final BrokerCalls calls;
    private boolean draining;

    RedriveOperator(ClientContext context, QueueChecker checker, int host) {
        this.checker = checker;
        this.client = new StubClient(context.wire(), context.bootstrap(), host, "redrive operator");
        this.calls = new BrokerCalls(
                context.wire(), context.bootstrap(), client.process(), client.random(), any -> Optional.empty());
        client.process().every(STEP_NANOS, this::step);
    }

    void drain() {
        draining = true;
    }

    void kill() {
        client.kill();
    }

    private void step() {
        for (GroupPlan group : checker.groups) {
            if (!group.deadLetters()
                    && (draining || (hasReadOrders(group) && client.random().nextInt(8) == 0))) {
                redrive(group);
            }
        }
    }

    private boolean hasReadOrders(GroupPlan group) {
        return checker.queues(group.name(), TopicPlan.ORDERS).stream().anyMatch(queue -> queue.nextOffset() > 0);
    }

    private void redrive(GroupPlan group) {
        Trace trace = client.process().world().trace();
        trace.say("redrive operator", "redrives %s", group.name());
        checker.onRedriving(group);
        var request = RedriveRequest.newBuilder().setGroup(group.name()).build();
        calls.rpc(Optional.empty(), ShareGroupsServiceGrpc.getRedriveMethod(), request)
                .send(
                        response -> {
                            if (response.getReopened() > 0) {
                                checker.count("redrives in place");
                            }
                        },
                        error -> trace.say("redrive operator", "Redrive failed: %s", error));
    }
}
