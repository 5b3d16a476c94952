package io.flotilla.sim.group;

import io.flotilla.model.call.CallContext;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.ApiCalls;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Random;

/** The process of a Kafka client in a group. It reads no records, and has one request in flight. */
abstract class KafkaMember implements Member {
    static final CallContext CALLER = CallContext.internal("kafka-member");

    final ClientContext context;
    final MemberId id;
    final Random random;
    final OsProcess process;
    final ApiCalls.Client client;
    private long stalledUntilNanos;
    private boolean leaving;

    KafkaMember(ClientContext context, MemberId id) {
        this.context = context;
        this.id = id;
        this.random = context.world().random("member " + id);
        this.process = new OsProcess(
                context.world(), id.host(), new Delays(context.world().random("delays " + id)), () -> 0);
        this.client = context.wire().apiCalls().new Client(context.wire(), context.bootstrap(), process, random);
        process.at(0, this::step);
    }

    /** Sends the next request; its callback calls {@link #stepWithin}. */
    abstract void step();

    void stepWithin(int maxMs) {
        process.at(Math.max(random.nextInt(maxMs) * World.MS, stalledUntilNanos - nowNanos()), () -> {
            if (leaving) {
                client.call(leaveRequest(), response -> kill(), code -> kill());
            } else {
                step();
            }
        });
    }

    /** Gives up the partitions, and returns the request that leaves the group. */
    abstract ApiCalls.Request<?> leaveRequest();

    @Override
    public void leave() {
        leaving = true;
    }

    long nowNanos() {
        return context.world().nowNanos();
    }

    @Override
    public boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void kill() {
        process.end();
        context.wire().ended(process);
    }

    @Override
    public void freeze(long nanos) {
        process.freeze(nanos);
    }

    @Override
    public void stall(long nanos) {
        stalledUntilNanos = nowNanos() + nanos;
    }
}
