package io.flotilla.sim.queue;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Random;
import java.util.function.BooleanSupplier;

/** A process that takes records of one share group. */
abstract class WorkerProcess {
    final ClientContext context;
    final QueueChecker checker;
    final GroupPlan group;
    final String name;
    final StubClient client;
    final Random random;
    final OsProcess process;
    final BrokerCalls calls;

    private final BooleanSupplier healed;

    /** @param healed once it is true, the worker accepts all records and hardly pauses */
    record Setup(
            ClientContext context,
            QueueChecker checker,
            GroupPlan group,
            int host,
            String name,
            BooleanSupplier healed) {}

    WorkerProcess(Setup setup) {
        this.context = setup.context();
        this.checker = setup.checker();
        this.group = setup.group();
        this.name = setup.name();
        this.healed = setup.healed();
        this.client = new StubClient(context.wire(), context.bootstrap(), setup.host(), name);
        this.random = client.random();
        this.process = client.process();
        this.calls = new BrokerCalls(
                context.wire(),
                context.bootstrap(),
                process,
                random,
                partition -> checker.logs
                        .committed
                        .image()
                        .topics()
                        .partition(partition)
                        .filter(PartitionState::hasLeader)
                        .map(state -> Node.clientEndpoint(state.leader())));
        process.at(0, this::receive);
    }

    /** Asks for the next records. */
    abstract void receive();

    final boolean isHealed() {
        return healed.getAsBoolean();
    }

    final long nowMs() {
        return process.clock().wallMs();
    }

    final void within(int maxMs, Runnable task) {
        process.at(random.nextLong(maxMs * World.MS), task);
    }

    /** Spends time on records; little once the faults are healed, since last attempts arrive one at a time. */
    final void work(int maxMs, Runnable then) {
        within(isHealed() ? 100 : maxMs, then);
    }

    final void say(String what, Object... values) {
        context.world().trace().say(name, what, values);
    }

    final Delivery onDelivered(PartitionId partition, long offset, long lockId, int count, Delivery.Request request) {
        var delivery =
                new Delivery(checker.queue(group.name(), partition).record(offset), lockId, count, request, nowMs());
        say("receives %s", delivery);
        checker.onDelivered(delivery);
        return delivery;
    }

    /** Until the faults are healed, some records fail once, a few on every attempt, and all in an outage. */
    final AcknowledgeType outcomeOf(Delivery delivery) {
        int kind = random.nextInt(100);
        if (isHealed()) {
            return Ack.ACCEPT;
        } else if (kind < 6 || checker.outages.contains(group.name()) || delivery.record.offset % 61 == 7) {
            return Ack.RELEASE;
        }
        return kind < 9 ? Ack.REJECT : Ack.ACCEPT;
    }

    /** Fails the seed unless a fault or a recreated topic explains the error. */
    final void onError(FlotillaError error) {
        say("request failed: %s", error);
        calls.refresh();
        if (!error.code().mayPass()
                && error.code() != ErrorCode.INVALID_RECORD_STATE
                && error.code() != ErrorCode.GROUP_ID_NOT_FOUND) {
            throw new Violation("NoErrors", name + " got " + error);
        }
    }
}
