package io.flotilla.sim.group;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * The consumer groups of a run. Their members are killed, paused, stalled or leave, and restart, until the faults are
 * healed.
 */
public final class Groups {
    /** The names of the groups that use Kafka's classic and KIP-848 protocols. Their members read no records. */
    static final String CLASSIC = "classic";

    private static final String POLLING = "polling";
    private static final int KAFKA_ONE_IN = 3;
    private static final int KAFKA_MEMBERS = 3;
    private static final int FIRST_POLL_MS_MAX = 15_000;

    private static final int HOST = 200;
    private static final int MONITOR_HOST = 300;
    private static final int LIFE_MS_MAX = 30_000;
    /** One in this many runs has a monitoring client that polls the groups' offsets. */
    private static final int MONITORED_ONE_IN = 2;
    /** One in this many runs also restarts members gracefully at short intervals. */
    private static final int RESTARTED_ONE_IN = 3;

    private static final int RESTART_MS_MAX = 6_000;
    private static final long POLL_NANOS = 20 * World.MS;

    private final ClientContext context;
    private final GroupChecker checker;
    private final GenerationsFence fence;
    private final Random random;
    private final boolean withStubs;
    private final List<Slot> slots = new ArrayList<>();
    private int monitors;
    private boolean faultsEnabled = true;

    /** A host that runs successive incarnations of one member. */
    private static final class Slot {
        final String group;
        final int host;
        int life;
        Member member;

        Slot(String group, int host, Member first) {
            this.group = group;
            this.host = host;
            this.member = first;
        }
    }

    /** @param withStubs whether two thirds of the members use StreamService.Consume */
    public Groups(ClientContext context, GroupChecker checker, boolean withStubs) {
        this.withStubs = withStubs;
        this.context = context;
        this.checker = checker;
        this.fence = new GenerationsFence(() -> checker.isChecked(CLASSIC));
        this.random = context.world().random("groups");
        int groups = 1 + random.nextInt(2);
        for (int number = 0; number < groups; number++) {
            int members = 2 + random.nextInt(3);
            for (int i = 0; i < members; i++) {
                begin("group" + number, HOST + slots.size());
            }
        }
        if (context.world().random("kafka members").nextInt(KAFKA_ONE_IN) == 0) {
            for (int i = 0; i < 2 * KAFKA_MEMBERS; i++) {
                begin(i < KAFKA_MEMBERS ? CLASSIC : POLLING, HOST + slots.size());
            }
        }
        if (context.world().random("onlookers").nextInt(MONITORED_ONE_IN) == 0) {
            for (; monitors < groups; monitors++) {
                new OffsetMonitor(context, checker, "group" + monitors, MONITOR_HOST + monitors);
            }
        }
        Random restarts = context.world().random("restarts of members");
        if (restarts.nextInt(RESTARTED_ONE_IN) == 0) {
            restartLater(restarts);
        }
    }

    private void begin(String group, int host) {
        Slot slot = new Slot(group, host, start(new MemberId(group, host, 0)));
        slots.add(slot);
        scheduleFault(slot);
    }

    private Member start(MemberId id) {
        return switch (id.group()) {
            case CLASSIC -> new ClassicConsumer(context, fence, id);
            case POLLING -> migrating(id);
            default ->
                withStubs && random.nextInt(3) > 0
                        ? new StubMember(context, checker, id)
                        : new GroupMember(context, checker, id);
        };
    }

    /**
     * One host always runs a KIP-848 member, which starts late so that it finds a classic group. The others start as
     * classic members, and change protocol at each restart.
     */
    private Member migrating(MemberId id) {
        boolean alwaysPolls = id.host() % KAFKA_MEMBERS == 0;
        if (!alwaysPolls && id.life() % 2 == 0) {
            return new MigratingConsumer(context, checker, id);
        }
        var member = new PollingMember(context, checker, id);
        if (id.life() == 0) {
            member.stall(member.random.nextInt(FIRST_POLL_MS_MAX) * World.MS);
        }
        return member;
    }

    /** The number of assignments that have reached a member of the classic group. */
    public int classicGenerations() {
        return fence.generations();
    }

    /** The hosts of the members and the monitoring clients. */
    public int[] hosts() {
        return IntStream.concat(
                        IntStream.range(HOST, HOST + slots.size()),
                        IntStream.range(MONITOR_HOST, MONITOR_HOST + monitors))
                .toArray();
    }

    public static boolean isMember(int host) {
        return host >= HOST && host < MONITOR_HOST;
    }

    // ---- member faults ----------------------------------------------------------------------------------------------

    private void scheduleFault(Slot slot) {
        context.world().at((2_000 + random.nextInt(LIFE_MS_MAX)) * World.MS, () -> injectFault(slot));
    }

    private void injectFault(Slot slot) {
        if (!faultsEnabled) {
            return;
        }
        long nanos = (500 + random.nextInt(9_500)) * World.MS;
        Member member = slot.member;
        int kind = random.nextInt(8);
        switch (kind) {
            case 0, 1 -> member.kill();
            case 2 -> member.leave();
            case 3 -> member.stall(nanos);
            default -> member.freeze(nanos);
        }
        context.world().at(nanos, () -> {
            if (kind == 2 && member.isAlive()) { // the member has not finished leaving
                restartOnceStopped(slot, member, 0);
            } else {
                restart(slot);
            }
            scheduleFault(slot);
        });
    }

    /** Restarts a member as soon as it has left, so that its partitions move back right after they were reassigned. */
    private void restartLater(Random restarts) {
        context.world().at((500 + restarts.nextInt(RESTART_MS_MAX)) * World.MS, () -> {
            if (faultsEnabled) {
                Slot slot = slots.get(restarts.nextInt(slots.size()));
                slot.member.leave();
                restartOnceStopped(slot, slot.member, restarts.nextInt(500) * World.MS);
                restartLater(restarts);
            }
        });
    }

    private void restartOnceStopped(Slot slot, Member going, long pauseNanos) {
        if (going.isAlive()) {
            context.world().at(POLL_NANOS, () -> restartOnceStopped(slot, going, pauseNanos));
        } else {
            context.world().at(pauseNanos, () -> restart(slot));
        }
    }

    private void restart(Slot slot) {
        if (!slot.member.isAlive()) {
            slot.life++;
            slot.member = start(new MemberId(slot.group, slot.host, slot.life));
        }
    }

    /** Stops injecting member faults; those in progress end as scheduled. */
    public void heal() {
        faultsEnabled = false;
    }

    /** Kills all members, at the end of a run. */
    public void kill() {
        slots.forEach(slot -> slot.member.kill());
    }

    // ---- the end -------------------------------------------------------------------------------------------------

    /**
     * Describes a group that has not converged. In each group, every partition must have one owner, the members'
     * partition counts must differ by at most one, and the committed offsets must have reached the end.
     *
     * @param expected the partitions that must be available
     * @param end the end offset of each partition
     */
    public Optional<String> unsettled(List<PartitionId> expected, ToLongFunction<PartitionId> end) {
        TreeMap<String, List<Member>> groups = new TreeMap<>();
        slots.forEach(slot ->
                groups.computeIfAbsent(slot.group, none -> new ArrayList<>()).add(slot.member));
        for (String group : groups.keySet()) {
            boolean works =
                    checker.offsetsPartitionOf(group).filter(expected::contains).isPresent();
            Optional<String> missing =
                    works ? unsettled(group, groups.get(group), subscribed(expected), end) : Optional.empty();
            if (missing.isPresent()) {
                return missing;
            }
        }
        return Optional.empty();
    }

    private Set<PartitionId> subscribed(List<PartitionId> expected) {
        Set<PartitionId> subscribed = new TreeSet<>();
        for (PartitionName name : context.names()) {
            checker.find(name).filter(expected::contains).ifPresent(subscribed::add);
        }
        return subscribed;
    }

    private Optional<String> unsettled(
            String group, List<Member> members, Set<PartitionId> partitions, ToLongFunction<PartitionId> end) {
        if (group.equals(CLASSIC)) {
            var plans = members.stream()
                    .map(member -> ((ClassicConsumer) member).plan())
                    .distinct()
                    .toList();
            return plans.size() == 1
                            && plans.get(0)
                                    .filter(plan -> plan.members().size() == members.size())
                                    .isPresent()
                    ? Optional.empty()
                    : Optional.of("the members of " + group + " work on " + plans);
        }
        TreeMap<PartitionId, Integer> readers = new TreeMap<>();
        members.forEach(member -> member.reads().forEach(partition -> readers.merge(partition, 1, Integer::sum)));
        for (PartitionId partition : partitions) {
            int count = readers.getOrDefault(partition, 0);
            if (count != 1) {
                return Optional.of(count + " members of " + group + " read " + partition);
            }
            long committed = checker.committed(group, partition).orElse(Long.MAX_VALUE);
            if (committed < end.applyAsLong(partition) && !group.equals(POLLING)) {
                return Optional.of(group + " has committed " + partition + " to " + committed + " of "
                        + end.applyAsLong(partition));
            }
        }
        int most =
                members.stream().mapToInt(member -> member.reads().size()).max().orElse(0);
        int least =
                members.stream().mapToInt(member -> member.reads().size()).min().orElse(0);
        return most - least <= 1
                ? Optional.empty()
                : Optional.of("members of " + group + " read " + least + " to " + most + " partitions");
    }
}
