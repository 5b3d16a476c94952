package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import io.flotilla.chaos.history.HistoryTail;
import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.Admin;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Injects faults one at a time, records them in the history, and waits for the cluster's reaction. Not thread-safe. */
public final class Nemesis {
    /** The process number under which faults are recorded in the history. */
    public static final int PROCESS = -1;

    /** Six times the 10 s failover target, so that only a lasting outage fails a run, not a slow host. */
    private static final Duration LIVENESS_TIMEOUT = Duration.ofSeconds(60);

    /** Longer than a broker's session timeout of 3 s, so a fault of this age has taken effect. */
    private static final Duration ONSET = Duration.ofSeconds(5);

    private static final int POLL_MS = 100;

    /** The checker rejects a run with fewer successful sends during faults. */
    private static final int MIN_SENDS = 100;

    private final Scene scene;
    private final Clock clock;
    private final SplittableRandom random;
    private final boolean shortRun;
    private final PrintWriter out;
    private final Health health;
    private final Progress progress;

    /** For each node that the current fault stopped, its broker epoch before the fault. */
    private final Map<Integer, Long> stoppedEpochs = new HashMap<>();

    private Map<Integer, Long> epochs = Map.of();
    private int injections;
    private boolean sawUnknownOutcome;
    private Optional<String> outage = Optional.empty();

    /**
     * The system under test.
     *
     * @param image the image under test, to which an upgrade moves the nodes
     * @param load the history of the running workload
     */
    public record Scene(
            ContainerCluster cluster,
            Admin admin,
            String image,
            String topic,
            HistoryWriter history,
            HistoryTail load) {}

    interface Step {
        void run() throws IOException, InterruptedException;
    }

    interface Condition {
        /** Describes the unmet part of the condition; empty once it holds. */
        String unmet() throws IOException, InterruptedException;
    }

    public Nemesis(Scene scene, Clock clock, long seed, boolean shortRun, PrintWriter out) {
        this.scene = scene;
        this.clock = clock;
        this.random = new SplittableRandom(seed);
        this.shortRun = shortRun;
        this.out = out;
        this.health = new Health(scene.cluster(), clock);
        this.progress = new Progress(partitions().stream()
                .map(partition -> scene.topic() + "-" + partition.partition())
                .toList());
    }

    /** Waits until every workload makes progress, then runs the fault once. */
    public void run(Fault fault) throws IOException, InterruptedException {
        pause(500, 2_000);
        awaitProgress();
        if (outage.isEmpty()) {
            health.await();
            fault.run(this);
        }
    }

    public int injections() {
        return injections;
    }

    /** Returns how many records were acknowledged up to the end of the last fault. */
    public long acked() {
        return progress.acked();
    }

    /** Returns whether any send has ended with an unknown outcome during a fault. */
    public boolean sawUnknownOutcome() {
        return sawUnknownOutcome;
    }

    /** Returns the first condition that did not hold within the liveness timeout. It fails the run. */
    public Optional<String> outage() {
        return outage;
    }

    Scene scene() {
        return scene;
    }

    ContainerCluster cluster() {
        return scene.cluster();
    }

    SplittableRandom random() {
        return random;
    }

    List<PartitionDescription> partitions() {
        return Objects.requireNonNull(
                        scene.admin().describeTopics(List.of(scene.topic())).get(scene.topic()))
                .partitions();
    }

    Victim find(Target target) throws InterruptedException {
        // Use a separate generator, so that the number of retries does not affect later random choices.
        SplittableRandom draws = random.split();
        return new VictimSearch(() -> target.find(scene.admin(), scene.topic(), draws), () -> TimeUnit.SECONDS.sleep(1))
                .find();
    }

    /** Runs the phases of a fault and waits for recovery. If a step throws, closing the cluster removes the fault. */
    void inject(Mop.Fault fault, Step begin, Step hold, Step end) throws IOException, InterruptedException {
        epochs = Health.epochs(scene.admin().describeCluster());
        stoppedEpochs.clear();
        long beganNanos = clock.nanos();
        progress.reset(beganNanos);
        record(Act.FAULT, List.of(fault), begin);
        hold.run();
        record(Act.FAULT_END, List.of(fault), end);
        record(Act.HEAL, fault.nodes().stream().map(Mop.Node::new).toList(), () -> {
            health.awaitReturn(stoppedEpochs);
            await(() -> progress.successfulSends() >= MIN_SENDS
                    ? ""
                    : "only " + progress.successfulSends() + " sends succeeded");
        });
        sawUnknownOutcome |= progress.sawUnknownOutcome();
        injections++;
        String label = fault.name().equals(Kill.NAME)
                ? "kill %-6d".formatted(injections)
                : "fault %-5d %s:".formatted(injections, fault.name());
        out.printf(
                "%s node %s, %s; recovered %.1f s later%n",
                label,
                fault.nodes().stream().map(String::valueOf).collect(Collectors.joining("+")),
                fault.detail(),
                (clock.nanos() - beganNanos) / 1e9);
        out.flush();
    }

    /**
     * Waits for progress, pauses, and waits for progress again, because some faults take effect with a delay. In a
     * short run, what the first wait takes beyond {@link #ONSET} counts towards the pause.
     */
    void awaitFailover() throws IOException, InterruptedException {
        long onsetNanos = clock.nanos() + ONSET.toNanos();
        awaitProgress();
        long waitedMs = shortRun ? TimeUnit.NANOSECONDS.toMillis(Math.max(0, clock.nanos() - onsetNanos)) : 0;
        TimeUnit.MILLISECONDS.sleep(Math.max(0, random.nextInt(2_000, 4_000) - waitedMs));
        awaitProgress();
    }

    /** Waits until every workload has written or read a new record on every partition. */
    private void awaitProgress() throws IOException, InterruptedException {
        progress.mark(clock.nanos());
        await(progress::stalled);
    }

    /** Polls the condition. A timeout sets {@link #outage} instead of throwing, so the run still ends normally. */
    void await(Condition condition) throws IOException, InterruptedException {
        long beganNanos = clock.nanos();
        while (outage.isEmpty()) {
            scene.load().poll().forEach(progress::accept);
            String unmet = condition.unmet();
            if (unmet.isEmpty()) {
                return;
            }
            if (clock.nanos() - beganNanos > LIVENESS_TIMEOUT.toNanos()) {
                outage = Optional.of("after " + LIVENESS_TIMEOUT.toSeconds() + " s, " + unmet);
                scene.history().write(PROCESS, OpType.INFO, Act.OUTAGE, List.of(new Mop.Failure(outage.get())));
                out.printf("outage      %s%n", outage.get());
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
    }

    void kill(ContainerNode node) throws IOException, InterruptedException {
        record(Act.KILL, List.of(new Mop.Node(node.id())), node::kill);
    }

    void start(ContainerNode node) throws IOException, InterruptedException {
        start(node, node::start);
    }

    /** Starts a stopped node. Recovery then also requires that it registers again. */
    void start(ContainerNode node, Step start) throws IOException, InterruptedException {
        stoppedEpochs.put(node.id(), epochs.getOrDefault(node.id(), -1L));
        record(Act.START, List.of(new Mop.Node(node.id())), start);
    }

    void pause(int fromMs, int toMs) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(fromMs, toMs));
    }

    private void record(Act act, List<? extends Mop> mops, Step step) throws IOException, InterruptedException {
        scene.history().write(PROCESS, OpType.INVOKE, act, mops);
        step.run();
        scene.history().write(PROCESS, OpType.OK, act, mops);
        scene.history().flush();
    }
}
