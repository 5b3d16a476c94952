package io.flotilla.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Many groups on three nodes: what they cost while nothing happens, and how long they are without a coordinator when
 * the one of most of them dies. Prints the figures; 300 groups of 10 members with {@code -Dflotilla.process.groups=300
 * -Dflotilla.process.groups.members=10 -Dflotilla.process.groups.idle=20}.
 */
@Tag("process")
class GroupsScaleTest {
    private static final int GROUPS = Integer.getInteger("flotilla.process.groups", 30);
    private static final int MEMBERS = Integer.getInteger("flotilla.process.groups.members", 4);
    /** For how long the idle cluster is looked at, seconds; 0 for not at all. */
    private static final int IDLE_SECONDS = Integer.getInteger("flotilla.process.groups.idle", 0);

    private static final int NODES = 3;
    private static final double NANOS_PER_MS = 1e6;
    private static final Duration PATIENCE = Duration.ofSeconds(120);
    private static final Clock CLOCK = new SystemClock();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(NODES);

    @Test
    void manyGroupsCostLittleAndOutliveTheirCoordinator() {
        CLUSTER.createTopic("crowded", MEMBERS, NODES);
        String before = costs();
        try (MemberCrowd crowd = new MemberCrowd(
                IntStream.rangeClosed(1, NODES).mapToObj(CLUSTER::client).toList(), "crowded")) {
            long beganNanos = CLOCK.nanos();
            for (int group = 0; group < GROUPS; group++) {
                crowd.join("crowd-" + group, MEMBERS);
            }
            Await.nothingLacks(PATIENCE, () -> unshared(crowd));
            say("all of them share the partitions after %.0f ms", (CLOCK.nanos() - beganNanos) / NANOS_PER_MS);
            commitAll(crowd, 1);

            say("groups by broker: %s", crowd.groupsByBroker());
            say("before they came: %s", before);
            say("with them:        %s", costs());

            int victim = crowd.groupsByBroker().entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .orElseThrow()
                    .getKey();
            List<CrowdMember> orphans = crowd.members().stream()
                    .filter(member -> crowd.coordinator(member.group()) == victim)
                    .toList();
            CLUSTER.node(victim).kill();
            long killedAtNanos = CLOCK.nanos();
            commitAll(crowd, 2);
            say(
                    "broker %d was killed, the coordinator of %d members: they are back %s and commit again %s",
                    victim,
                    orphans.size(),
                    spread(orphans.stream().map(CrowdMember::joinedAtNanos).toList(), killedAtNanos),
                    spread(orphans.stream().map(CrowdMember::committedAtNanos).toList(), killedAtNanos));
            assertThat(orphans)
                    .isNotEmpty()
                    .allSatisfy(member -> assertThat(member.joinedAtNanos()).isGreaterThan(killedAtNanos));
            Await.nothingLacks(PATIENCE, () -> unshared(crowd));
            CLUSTER.node(victim).start();
            CLUSTER.awaitFullIsr();
        }
    }

    /** Every member commits, and all have the acknowledgement. */
    private static void commitAll(MemberCrowd crowd, long offset) {
        crowd.members().forEach(member -> member.commit(offset));
        Await.nothingLacks(PATIENCE, () -> {
            long waiting = crowd.members().stream()
                    .filter(member -> member.committedAtNanos() == 0)
                    .count();
            return waiting == 0 ? "" : waiting + " members wait for their commits";
        });
    }

    /** Empty once every member has joined and holds one partition, no two of a group the same. */
    private static String unshared(MemberCrowd crowd) {
        Map<String, List<CrowdMember>> groups =
                crowd.members().stream().collect(Collectors.groupingBy(CrowdMember::group));
        long unshared = groups.values().stream()
                .filter(members -> !members.stream()
                                .allMatch(member ->
                                        member.isJoined() && member.partitions().size() == 1)
                        || members.stream()
                                        .map(CrowdMember::partitions)
                                        .distinct()
                                        .count()
                                != MEMBERS)
                .count();
        return unshared == 0 ? "" : unshared + " of " + groups.size() + " groups have not shared their partitions";
    }

    private static String spread(List<Long> atNanos, long sinceNanos) {
        List<Double> ms = new ArrayList<>(atNanos.stream()
                .map(nanos -> (nanos - sinceNanos) / NANOS_PER_MS)
                .sorted(Comparator.naturalOrder())
                .toList());
        return "after %.0f ms (the first), %.0f ms (half of them), %.0f ms (all)"
                .formatted(ms.get(0), ms.get(ms.size() / 2), ms.get(ms.size() - 1));
    }

    private static String costs() {
        return IDLE_SECONDS == 0 ? "not looked at" : memory() + "; idle CPU: " + idleCpu();
    }

    private static String memory() {
        return CLUSTER.nodes().stream()
                .map(node -> node.heapMibAfterCollection() + " of " + node.residentMib() + " MiB")
                .collect(Collectors.joining(", ", "live heap of resident memory ", ""));
    }

    /** CPU of each node, and of the members' process, while nothing happens. */
    private static String idleCpu() {
        List<ProcessHandle> processes = new ArrayList<>(
                CLUSTER.nodes().stream().map(NodeProcess::handle).toList());
        processes.add(ProcessHandle.current());
        List<Long> before = processes.stream().map(GroupsScaleTest::cpuMs).toList();
        long beganNanos = CLOCK.nanos();
        Await.until(
                "the time is over",
                PATIENCE,
                () -> CLOCK.nanos() - beganNanos
                        >= Duration.ofSeconds(IDLE_SECONDS).toNanos());
        double ms = (CLOCK.nanos() - beganNanos) / NANOS_PER_MS;
        List<String> percent = IntStream.range(0, processes.size())
                .mapToObj(i -> "%.1f %%".formatted(100 * (cpuMs(processes.get(i)) - before.get(i)) / ms))
                .toList();
        return "nodes " + String.join(", ", percent.subList(0, NODES)) + ", members " + percent.get(NODES)
                + " of a core";
    }

    private static long cpuMs(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
    }

    private static void say(String format, Object... values) {
        System.out.printf("%d groups x %d members: ", GROUPS, MEMBERS);
        System.out.printf(format + "%n", values);
    }
}
