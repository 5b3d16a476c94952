package io.flotilla.sim.transaction;

import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;

/**
 * The transactional applications of a run: one with KIP-890, one before it, and one with Transact. Until the faults are
 * healed, their processes are killed, or get a successor and live on as zombies. A successor sometimes takes a new
 * transactional id, so that only the brokers can end what its predecessor left behind.
 */
public final class Transactions {
    /** Name of the count of acknowledged commits. */
    public static final String COMMITTED = "transactions: committed";

    private static final int FIRST_HOST = 500;
    private static final int LIFE_MS_MAX = 30_000;
    private static final int ZOMBIE_MS_MAX = 8_000;

    private final ClientContext context;
    private final TransactionChecker checker;
    private final Random random;
    private final List<Application> applications = new ArrayList<>();
    private final List<ApplicationProcess> processes = new ArrayList<>();
    private int ids;
    private boolean faultsEnabled = true;

    /** @param all false runs only the application with KIP-890 */
    public Transactions(ClientContext context, TransactionChecker checker, boolean all) {
        this.context = context;
        this.checker = checker;
        this.random = context.world().random("transactional applications");
        applications.add(
                new Application(setup -> random.nextInt(3) > 0 ? new GrpcClient(setup) : new KafkaClient(setup, true)));
        if (all) {
            applications.add(new Application(setup -> new KafkaClient(setup, false)));
            applications.add(new Application(
                    setup -> random.nextBoolean() ? new TransactClient(setup) : new StubTransactClient(setup)));
        }
        applications.forEach(Application::scheduleFault);
    }

    private final class Application {
        private final int host = FIRST_HOST + applications.size();
        private final Function<ApplicationProcess.Setup, ApplicationProcess> protocol;
        private ApplicationProcess client;
        private long commitsWanted;

        Application(Function<ApplicationProcess.Setup, ApplicationProcess> protocol) {
            this.protocol = protocol;
            this.client = start(protocol, newId());
        }

        private ApplicationProcess start(
                Function<ApplicationProcess.Setup, ApplicationProcess> factory, TransactionalId id) {
            String name = id.name + "/" + processes.size();
            ApplicationProcess started = factory.apply(
                    new ApplicationProcess.Setup(context, checker, id, host, name, this::onWriteAbandoned));
            processes.add(started);
            return started;
        }

        /** The write may be one that its coordinator never heard of, and no later transaction will come across it. */
        private void onWriteAbandoned() {
            if (faultsEnabled && random.nextBoolean()) {
                client.kill();
                client = start(protocol, newId());
            }
        }

        private void scheduleFault() {
            context.world().at((2_000 + random.nextInt(LIFE_MS_MAX)) * World.MS, () -> {
                if (faultsEnabled) {
                    replaceProcess();
                    scheduleFault();
                }
            });
        }

        private void replaceProcess() {
            ApplicationProcess old = client;
            if (random.nextBoolean()) {
                old.kill();
                checker.count("producers killed");
            } else {
                long pauseNanos = random.nextInt(3_000) * World.MS;
                old.process.freeze(pauseNanos);
                context.world().at(pauseNanos + random.nextInt(ZOMBIE_MS_MAX) * World.MS, old::kill);
                checker.count("zombies");
            }
            client = start(protocol, random.nextInt(4) == 0 ? newId() : old.id);
        }
    }

    private TransactionalId newId() {
        return new TransactionalId("application-" + ids++, 2_000 + random.nextInt(10_000));
    }

    public IntStream hosts() {
        return applications.stream().mapToInt(application -> application.host);
    }

    /** Stops replacing processes. */
    public void heal() {
        faultsEnabled = false;
    }

    /** From now on, {@link #uncommitted} expects another commit of each application. */
    public void expectCommits() {
        applications.forEach(application -> application.commitsWanted = application.client.commits() + 1);
    }

    /** Describes an application that has not committed since {@link #expectCommits}. */
    public Optional<String> uncommitted() {
        return applications.stream()
                .filter(application -> application.client.commits() < application.commitsWanted)
                .map(application -> application.client.id.name + " cannot commit")
                .findFirst();
    }

    /** Kills all processes, whatever their transactions are doing. */
    public void kill() {
        processes.forEach(ApplicationProcess::kill);
    }

    /** Describes a transaction that has not ended everywhere. */
    public Optional<String> unfinished() {
        return checker.unfinished();
    }

    /** Runs the final checks, once {@link #unfinished} is empty. */
    public void onAllEnded() {
        checker.onAllEnded();
    }

    /** Reports the activity counts by name. */
    public void count(ObjLongConsumer<String> counts) {
        checker.counts().forEach(counts::accept);
    }
}
