package io.flotilla.sim.transaction;

import com.google.common.primitives.Ints;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.BrokerCalls.Call;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** One process of an application that runs transactions, one after another. */
abstract class ApplicationProcess {
    /** As few as the plain producers use, so that their records and those of transactions supersede each other. */
    private static final int KEYS = 20;

    final ClientContext context;
    final TransactionChecker checker;
    final TransactionalId id;
    final Random random;
    final OsProcess process;
    final BrokerCalls calls;

    private final String name;
    private long commits;

    /** @param onWriteAbandoned runs when the client gives up on a write that may have been appended */
    record Setup(
            ClientContext context,
            TransactionChecker checker,
            TransactionalId id,
            int host,
            String name,
            Runnable onWriteAbandoned) {}

    ApplicationProcess(Setup setup) {
        this.context = setup.context();
        this.checker = setup.checker();
        this.id = setup.id();
        this.name = setup.name();
        this.random = context.world().random(name);
        this.process = new OsProcess(
                context.world(), setup.host(), new Delays(context.world().random("delays " + name)), () -> 0);
        this.calls = new BrokerCalls(
                context.wire(),
                context.bootstrap(),
                process,
                random,
                partition -> checker.logs
                        .image()
                        .topics()
                        .partition(partition)
                        .filter(PartitionState::hasLeader)
                        .map(state -> Node.clientEndpoint(state.leader())));
        process.at(0, this::begin);
    }

    /** Starts the next transaction. */
    abstract void begin();

    /** A request has an unknown outcome, or is still in flight when its transaction is aborted. */
    void onUnknownOutcome() {}

    final byte[] key() {
        return Ints.toByteArray(random.nextInt(KEYS));
    }

    final void say(String what, Object... values) {
        context.world().trace().say(name, what, values);
    }

    /** Sends the request until it succeeds, fails for good, or has been sent {@code tries} times. */
    final <R> void retry(Call<R> call, int tries, Consumer<R> onResult, Consumer<FlotillaError> onFailure) {
        retry(call, tries, error -> error.code().mayPass(), onResult, onFailure);
    }

    final <R> void retry(
            Call<R> call,
            int tries,
            Predicate<FlotillaError> retriable,
            Consumer<R> onResult,
            Consumer<FlotillaError> onFailure) {
        call.send(onResult, error -> {
            say("request failed: %s", error);
            calls.refresh();
            if (error.outcome() == Outcome.UNKNOWN) {
                onUnknownOutcome();
            }
            if (retriable.test(error) && tries > 1) {
                within(400, () -> retry(call, tries - 1, retriable, onResult, onFailure));
            } else {
                onFailure.accept(error);
            }
        });
    }

    final void within(int maxMs, Runnable task) {
        process.at(random.nextLong(maxMs * World.MS), task);
    }

    final void onEnded(Attempt attempt, boolean commit) {
        if (commit) {
            commits++;
            checker.onStatus(attempt, Attempt.Status.COMMITTED);
        }
        if (random.nextBoolean()) {
            begin(); // while the markers are in flight
        } else {
            within(2_500, this::begin);
        }
    }

    final long commits() {
        return commits;
    }

    final void kill() {
        process.end();
        context.wire().ended(process);
    }
}
