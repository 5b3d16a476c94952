package io.flotilla.sim.group;

import io.flotilla.client.internal.group.GroupCore;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupSnapshot;
import io.flotilla.client.internal.group.GroupSubscription;
import io.flotilla.client.internal.group.PollDeadline;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.ClientWiring;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** A group member that accepts assignments but never commits, so its coordinator has nothing to append. */
final class IdleMember {
    private static final int POLL_MS_MAX = 5_000;

    private final ClientContext context;
    private final GroupChecker checker;
    private final MemberId id;
    private final OsProcess process;
    private final ClientWiring client;
    private final GroupCore core;
    private Set<PartitionId> owned = Set.of();
    private int life;

    IdleMember(ClientContext context, GroupChecker checker, MemberId id) {
        this.context = context;
        this.checker = checker;
        this.id = id;
        Random random = context.world().random("member " + id);
        this.process = new OsProcess(
                context.world(), id.host(), new Delays(context.world().random("delays " + id)), () -> 0);
        this.client = new ClientWiring(process, context.wire(), context.bootstrap(), random, this::advance);
        GroupSettings settings = new GroupSettings(
                id.group(),
                new GroupSettings.Place(Optional.empty(), "", ""),
                Optional.empty(),
                POLL_MS_MAX,
                ClientWiring.RETRIES);
        PollDeadline polls = new PollDeadline(POLL_MS_MAX * World.MS);
        this.core = new GroupCore(
                settings,
                id.toString(),
                new GroupCore.Ports(client.groups(), context::bootstrap, polls, this::onSnapshot, random));
        Set<String> topics = new TreeSet<>();
        context.names().forEach(name -> topics.add(name.topic()));
        client.thread().execute(() -> core.membership().subscribe(new GroupSubscription(topics, Optional.empty())));
    }

    private long advance(long nowNanos) {
        return core.advance(nowNanos);
    }

    private void onSnapshot(GroupSnapshot snapshot) {
        if (snapshot.incarnation() != life) {
            life = snapshot.incarnation();
            own(Set.of());
        }
        Set<GroupPartition> target = snapshot.target();
        if (target != null) {
            own(target);
            client.thread().execute(() -> core.membership().own(snapshot.incarnation(), snapshot.revision(), target));
        }
    }

    private void own(Set<GroupPartition> target) {
        Set<PartitionId> next = new TreeSet<>();
        target.forEach(each ->
                next.add(new PartitionId(each.topic().orElseThrow(), each.name().partition())));
        owned.stream()
                .filter(each -> !next.contains(each))
                .forEach(each -> checker.ends(id.group(), id.toString(), each));
        next.stream()
                .filter(each -> !owned.contains(each))
                .forEach(each -> checker.begins(id.group(), id.toString(), each));
        owned = next;
    }

    boolean hasPartitions() {
        return !owned.isEmpty();
    }

    void kill() {
        process.end();
        context.wire().ended(process);
        own(Set.of());
    }
}
