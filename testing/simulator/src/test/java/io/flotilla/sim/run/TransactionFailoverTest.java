package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.batch.Inbox;
import io.flotilla.client.internal.batch.PartitionChoice;
import io.flotilla.client.internal.batch.PendingRecord;
import io.flotilla.client.internal.batch.ProducerSettings;
import io.flotilla.client.internal.batch.Sender;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.client.internal.transaction.TransactionManager;
import io.flotilla.client.internal.transaction.TransactionSettings;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.Codec;
import io.flotilla.sim.client.ClientWiring;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the Java client's transactions with its plain writes when a broker goes silent. Each broker leads
 * partitions, and coordinates groups and transactions. All times are simulated.
 */
@Tag("slow")
class TransactionFailoverTest {
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final List<Endpoint> BOOTSTRAP =
            NODES.stream().map(Node::clientEndpoint).toList();
    private static final TopicPlan TOPIC = new TopicPlan("t", 3, 3, 2, Durability.SYNCED);
    private static final ProducerSettings SETTINGS = new ProducerSettings(
            new ProducerSettings.Batching(1 << 10, 0, 1 << 20, 60_000, Codec.NONE),
            new ProducerSettings.Delivery(
                    Acks.ALL,
                    true,
                    5,
                    Integer.MAX_VALUE,
                    new ProducerSettings.Timing(120_000, 30_000, ClientWiring.RETRIES, ClientWiring.RECONNECTS)));

    private final World world = new World(1, new Trace(null));
    private final Cluster cluster =
            new Cluster(world, new NodeSettings(NODES, NODES, 1, 1, 1 << 20, false, 0, 3, false));
    private int hosts = 100;

    enum Fault {
        CUT_FROM_NODES,
        FROZEN
    }

    @ParameterizedTest(name = "{0}, node {1}")
    @CsvSource({"CUT_FROM_NODES,1", "CUT_FROM_NODES,2", "CUT_FROM_NODES,3", "FROZEN,1", "FROZEN,2", "FROZEN,3"})
    void transactionsResumeWithinASecondOfPlainWrites(Fault fault, int victim) {
        startCluster();
        List<Application> plain = start(6, false);
        List<Application> transactional = start(18, true);
        run(1_500);
        assertThat(transactional).allMatch(application -> application.rounds > 0);

        boolean cutsController =
                fault == Fault.CUT_FROM_NODES && cluster.leader().orElseThrow() == victim;
        inject(fault, victim);
        run(2_000);
        List<Application> newTransactional = start(9, true); // they replace producers that have timed out
        // That node hears its own controller for a while, and so holds new clients of both kinds for longer.
        List<Application> reference = cutsController ? start(9, false) : plain;
        run(cutsController ? 6_000 : 4_500);

        assertResumeTogether(transactional, plain);
        assertResumeTogether(newTransactional, reference);
    }

    @ParameterizedTest(name = "{0}, node {1}")
    @CsvSource({"CUT_FROM_NODES,1", "CUT_FROM_NODES,2", "CUT_FROM_NODES,3", "FROZEN,1", "FROZEN,2", "FROZEN,3"})
    void clientsResumeAsSoonAsTheBrokerIsFenced(Fault fault, int victim) {
        startCluster();
        List<Application> plain = start(9, false);
        List<Application> transactional = start(9, true);
        run(1_500);

        inject(fault, victim);
        for (int ms = 0; !cluster.image().brokers().broker(victim).orElseThrow().fenced(); ms += 10) {
            assertThat(ms).isLessThan(10_000);
            run(10);
        }
        long fencedNanos = world.nowNanos();

        run(300);
        assertThat(plain).allMatch(application -> application.lastRoundNanos > fencedNanos);
        run(1_000);
        assertThat(transactional).allMatch(application -> application.lastRoundNanos > fencedNanos);
    }

    private void startCluster() {
        cluster.machines().forEach(Node::start);
        new Operator(world, cluster.machines(), cluster::image).want(TOPIC);
        run(6_000);
    }

    private void assertResumeTogether(List<Application> transactional, List<Application> plain) {
        long plainNanos =
                plain.stream().mapToLong(Application::resumedNanos).max().orElseThrow();
        assertThat(plainNanos).isLessThan(world.nowNanos() - World.SECOND);
        assertThat(transactional.stream()
                        .map(application ->
                                (application.resumedNanos() - Math.max(plainNanos, application.startedNanos))
                                        / World.MS))
                .as("ms after plain writes, or after its start if that is later")
                .allMatch(ms -> ms <= 1_000);
    }

    private void inject(Fault fault, int victim) {
        if (fault == Fault.FROZEN) {
            cluster.machines().get(victim - 1).freeze(60 * World.SECOND);
            return;
        }
        for (int other : NODES) {
            cluster.env().network().links().cut(victim, other);
            cluster.env().network().links().cut(other, victim);
        }
    }

    private List<Application> start(int count, boolean transactional) {
        List<Application> started = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            started.add(new Application(hosts++, transactional));
        }
        return started;
    }

    private void run(long ms) {
        long endNanos = world.nowNanos() + ms * World.MS;
        while (world.step(endNanos)) {
            cluster.violations().throwFirst();
        }
    }

    /** Writes to every partition in each round. A transaction then adds an offset, and commits. Stops at an error. */
    private final class Application {
        private final Random random;
        private final OsProcess process;
        private final Inbox inbox;
        private final Sender sender;
        private final TransactionManager transactions;
        private final String group;
        private final long startedNanos = world.nowNanos();
        private int rounds;
        private long lastRoundNanos = world.nowNanos();
        private long resumedNanos;

        Application(int host, boolean transactional) {
            random = world.random("application" + host);
            group = "group" + random.nextInt(100);
            process = new OsProcess(world, host, new Delays(world.random("delays" + host)), () -> 0);
            var client = new ClientWiring(process, cluster.env().network().wire(), BOOTSTRAP, random, this::advance);
            MetadataFollower metadata = client.metadata();
            inbox = new Inbox(1 << 20, 1, client.thread()::wake);
            transactions = new TransactionManager(
                    "id" + host,
                    ClientWiring.RETRIES,
                    new TransactionManager.Ports(
                            client.transactions(new TransactionSettings("id" + host, 60_000)),
                            metadata::findLiveBootstrapServer,
                            () -> BOOTSTRAP,
                            broker -> metadata.view().isFenced(broker),
                            metadata::prefer,
                            client.thread()::wake,
                            random));
            sender = new Sender(
                    SETTINGS,
                    new Sender.Ports(
                            inbox,
                            metadata,
                            client.produces(),
                            PartitionChoice.KEYS_BY_LOAD.factory(1 << 10, random),
                            random),
                    transactional ? transactions : null);
            if (transactional) {
                after(transactions.init(), this::transact);
            } else {
                writePlain();
            }
        }

        private long advance(long nowNanos) {
            return Math.min(sender.advance(nowNanos), transactions.advance(nowNanos));
        }

        private void writePlain() {
            after(write().thenRun(this::onRound), this::writePlain);
        }

        private void transact() {
            transactions.begin();
            transactions.onSend();
            var offsets = Map.of(
                    new GroupPartition(TOPIC.names().get(0), Optional.empty()),
                    new GroupTransport.Committed(rounds, OptionalInt.empty(), ""));
            after(write(), () -> {
                transactions.onRecordCompleted(null);
                after(
                        transactions.sendOffsets(group, GroupTransport.Committer.OUTSIDE, offsets),
                        () -> after(transactions.commit(), () -> {
                            onRound();
                            transact();
                        }));
            });
        }

        /** Pauses between steps, so that the fault finds the applications at different ones. */
        private void after(CompletableFuture<Void> step, Runnable next) {
            var unused = step.thenRun(() -> process.at(random.nextInt(100) * World.MS, () -> {
                transactions.resultSeen(step);
                next.run();
            }));
        }

        private CompletableFuture<Void> write() {
            return CompletableFuture.allOf(
                    TOPIC.names().stream().map(this::send).toArray(CompletableFuture<?>[]::new));
        }

        private CompletableFuture<Void> send(PartitionName name) {
            var result = new CompletableFuture<Void>();
            var record = new PendingRecord(
                    new PendingRecord.Target(
                            name.topic(), name.partition(), process.clock().wallMs()),
                    new PendingRecord.Content(null, new byte[Long.BYTES], List.of()),
                    new PendingRecord.Listener() {
                        @Override
                        public void acknowledged(PendingRecord.Acknowledgement acknowledgement) {
                            result.complete(null);
                        }

                        @Override
                        public void failed(FlotillaError error) {
                            throw error.exception();
                        }
                    });
            record.enqueuedAt(world.nowNanos());
            try {
                inbox.offer(record, 0);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            return result;
        }

        private void onRound() {
            rounds++;
            resumedNanos = resumedNanos();
            lastRoundNanos = world.nowNanos();
        }

        /** The end of the last round that took over 700 ms, as any failover does; now, if that is the current one. */
        long resumedNanos() {
            return world.nowNanos() - lastRoundNanos > 700 * World.MS ? world.nowNanos() : resumedNanos;
        }
    }
}
