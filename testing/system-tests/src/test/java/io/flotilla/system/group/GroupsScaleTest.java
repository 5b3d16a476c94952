package io.flotilla.system.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.StubMember;
import io.flotilla.system.support.StubMembers;
import io.flotilla.system.support.TestCluster;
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
 * Measures the idle cost of many groups on three nodes, and their outage when the busiest coordinator is killed. For
 * 300 groups of 10 members: {@code -Dflotilla.process.groups=300 -Dflotilla.process.groups.members=10
 * -Dflotilla.process.groups.idle=20}.
 */
@Tag("process")
class GroupsScaleTest {
    private static final int GROUPS = Integer.getInteger("flotilla.process.groups", 30);
    private static final int MEMBERS = Integer.getInteger("flotilla.process.groups.members", 4);
    /** How long to measure the idle cluster; 0 skips the measurement. */
    private static final int IDLE_SECONDS = Integer.getInteger("flotilla.process.groups.idle", 0);

    private static final int NODES = 3;
    private static final double NANOS_PER_MS = 1e6;
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final Clock CLOCK = new SystemClock();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(NODES);

    @Test
    void manyGroupsRejoinAndCommitAfterACoordinatorKill() {
        CLUSTER.createTopic("scale", MEMBERS, NODES);
        String before = costs();
        try (StubMembers stubs = new StubMembers(
                IntStream.rangeClosed(1, NODES).mapToObj(CLUSTER::client).toList(), "scale")) {
            long beganNanos = CLOCK.nanos();
            for (int group = 0; group < GROUPS; group++) {
                for (int member = 0; member < MEMBERS; member++) {
                    stubs.join("group-" + group, "group-" + group + "-member-" + member);
                }
            }
            Await.untilNoneMissing(TIMEOUT, () -> unstable(stubs));
            print("all groups are stable after %.0f ms", (CLOCK.nanos() - beganNanos) / NANOS_PER_MS);
            commitAll(stubs, 1);

            print("groups by broker: %s", stubs.groupsByBroker());
            print("without groups: %s", before);
            print("with groups:    %s", costs());

            int victim = stubs.groupsByBroker().entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .orElseThrow()
                    .getKey();
            List<StubMember> orphans = stubs.members().stream()
                    .filter(member -> stubs.coordinator(member.group()) == victim)
                    .toList();
            CLUSTER.node(victim).kill();
            long killedAtNanos = CLOCK.nanos();
            commitAll(stubs, 2);
            print(
                    "broker %d was killed, the coordinator of %d members: they are back %s and commit again %s",
                    victim,
                    orphans.size(),
                    spread(orphans.stream().map(StubMember::joinedAtNanos).toList(), killedAtNanos),
                    spread(orphans.stream().map(StubMember::committedAtNanos).toList(), killedAtNanos));
            assertThat(orphans)
                    .isNotEmpty()
                    .allSatisfy(member -> assertThat(member.joinedAtNanos()).isGreaterThan(killedAtNanos));
            Await.untilNoneMissing(TIMEOUT, () -> unstable(stubs));
            CLUSTER.node(victim).start();
            CLUSTER.awaitFullIsr();
        }
    }

    /** Commits on every member and waits for all acknowledgements. */
    private static void commitAll(StubMembers stubs, long offset) {
        stubs.members().forEach(member -> member.commitAsync(member.partitions().first(), offset));
        Await.untilNoneMissing(TIMEOUT, () -> {
            long waiting = stubs.members().stream()
                    .filter(member -> member.committedAtNanos() == 0)
                    .count();
            return waiting == 0 ? "" : waiting + " members wait for their commits";
        });
    }

    /** Reports how many groups are unstable; empty once every member is the only owner of exactly one partition. */
    private static String unstable(StubMembers stubs) {
        Map<String, List<StubMember>> groups =
                stubs.members().stream().collect(Collectors.groupingBy(StubMember::group));
        long unstable = groups.values().stream()
                .filter(members -> !members.stream()
                                .allMatch(member ->
                                        member.isJoined() && member.partitions().size() == 1)
                        || members.stream()
                                        .map(StubMember::partitions)
                                        .distinct()
                                        .count()
                                != MEMBERS)
                .count();
        return unstable == 0 ? "" : unstable + " of " + groups.size() + " groups are not stable";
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
        return IDLE_SECONDS == 0 ? "not measured" : memory() + "; idle CPU: " + idleCpu();
    }

    private static String memory() {
        return CLUSTER.nodes().stream()
                .map(node -> node.heapMibAfterCollection() + " of " + node.residentMib() + " MiB")
                .collect(Collectors.joining(", ", "live heap of resident memory ", ""));
    }

    /** The CPU usage of each node and of this JVM while the groups are idle. */
    private static String idleCpu() {
        List<ProcessHandle> processes = new ArrayList<>(
                CLUSTER.nodes().stream().map(NodeProcess::handle).toList());
        processes.add(ProcessHandle.current());
        List<Long> before = processes.stream().map(GroupsScaleTest::cpuMs).toList();
        long beganNanos = CLOCK.nanos();
        Await.until(
                "the measurement is over",
                TIMEOUT,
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

    private static void print(String format, Object... values) {
        System.out.printf("%d groups x %d members: ", GROUPS, MEMBERS);
        System.out.printf(format + "%n", values);
    }
}
