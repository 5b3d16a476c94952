package io.flotilla.sim.group;

import io.flotilla.client.internal.group.GroupCore;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.group.PollDeadline;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.ClientWiring;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * Polls a group's committed offsets without joining it, as monitoring does. Unlike a member, it keeps querying an
 * isolated coordinator. It reports each response to the checker.
 */
final class OffsetMonitor {
    private static final int PAUSE_MS_MAX = 400;
    private static final int TIMEOUT_MS = 6_000;

    private final ClientContext context;
    private final GroupChecker checker;
    private final String group;
    private final Random random;
    private final OsProcess process;
    private final ClientWiring client;
    private final GroupCore core;

    /** Whether its fetches also keep the offsets from expiring, as those of a manually assigned consumer do. */
    private final boolean renews;

    /** @param host its own network host id */
    OffsetMonitor(ClientContext context, GroupChecker checker, String group, int host) {
        this.context = context;
        this.checker = checker;
        this.group = group;
        this.renews = context.world().random("offset renewal " + group).nextBoolean();
        this.random = context.world().random("onlooker " + group);
        this.process = new OsProcess(
                context.world(), host, new Delays(context.world().random("delays onlooker " + group)), () -> 0);
        this.client = new ClientWiring(process, context.wire(), context.bootstrap(), random, this::advance);
        GroupSettings settings = new GroupSettings(
                group,
                new GroupSettings.Place(Optional.empty(), "", ""),
                Optional.empty(),
                TIMEOUT_MS,
                ClientWiring.RETRIES);
        PollDeadline polls = new PollDeadline(TIMEOUT_MS * World.MS);
        this.core = new GroupCore(
                settings,
                "onlooker",
                new GroupCore.Ports(client.groups(), context::bootstrap, polls, snapshot -> {}, random));
        scheduleFetch();
    }

    void kill() {
        process.end();
        context.wire().ended(process);
    }

    private long advance(long nowNanos) {
        return core.advance(nowNanos);
    }

    private void scheduleFetch() {
        process.at(
                random.nextInt(PAUSE_MS_MAX) * World.MS, () -> client.thread().execute(this::fetchOffsets));
    }

    private void fetchOffsets() {
        Map<GroupPartition, PartitionId> wanted = new TreeMap<>();
        for (PartitionName name : context.names()) {
            checker.find(name).ifPresent(id -> wanted.put(new GroupPartition(name, Optional.of(id.topic())), id));
        }
        if (wanted.isEmpty()) {
            scheduleFetch();
            return;
        }
        long requestedNanos = context.world().nowNanos();
        GroupTransport.ResponseListener<GroupTransport.Offsets> listener = new GroupTransport.ResponseListener<>() {
            @Override
            public void onResponse(GroupTransport.Offsets response) {
                wanted.forEach((partition, id) -> {
                    GroupTransport.Committed committed = response.committed().get(partition);
                    checker.fetched(
                            group, id, committed == null ? GroupHistory.NONE : committed.offset(), requestedNanos);
                });
                scheduleFetch();
            }

            @Override
            public void failed(FlotillaError error) {
                scheduleFetch();
            }
        };
        if (renews) {
            core.offsets().renew(wanted.keySet(), TIMEOUT_MS, listener);
        } else {
            core.offsets().fetch(wanted.keySet(), TIMEOUT_MS, listener);
        }
    }
}
