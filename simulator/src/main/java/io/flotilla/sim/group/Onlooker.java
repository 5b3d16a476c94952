package io.flotilla.sim.group;

import io.flotilla.client.internal.group.GroupCore;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.group.PollDeadline;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientRunWiring;
import io.flotilla.sim.client.Load;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * Polls a group's committed offsets without joining it, as monitoring does. It therefore keeps querying a coordinator
 * that has been isolated. It reports each response to the checker.
 */
final class Onlooker {
    private static final int PAUSE_MS_MAX = 400;
    private static final int PATIENCE_MS = 6_000;

    private final Load load;
    private final GroupJudge judge;
    private final String group;
    private final Random random;
    private final OsProcess process;
    private final ClientRunWiring client;
    private final GroupCore core;

    /** In some runs it also renews the offsets, as a consumer with manually assigned partitions does. */
    private final boolean renews;

    /** @param host its own network host id */
    Onlooker(Load load, GroupJudge judge, String group, int host) {
        this.load = load;
        this.judge = judge;
        this.group = group;
        this.renews = load.world().random("offset renewal " + group).nextBoolean();
        this.random = load.world().random("onlooker " + group);
        this.process =
                new OsProcess(load.world(), host, new Delays(load.world().random("delays onlooker " + group)), () -> 0);
        this.client = new ClientRunWiring(process, load.wire(), load.bootstrap(), random, this::advance);
        GroupSettings settings = new GroupSettings(
                group,
                new GroupSettings.Place(Optional.empty(), "", ""),
                Optional.empty(),
                PATIENCE_MS,
                ClientRunWiring.RETRIES);
        PollDeadline polls = new PollDeadline(PATIENCE_MS * World.MS);
        this.core = new GroupCore(
                settings,
                "onlooker",
                new GroupCore.Ports(client.groups(), load::bootstrap, polls, snapshot -> {}, random));
        askSoon();
    }

    void kill() {
        process.end();
        load.wire().ended(process);
    }

    private long advance(long nowNanos) {
        return core.advance(nowNanos);
    }

    private void askSoon() {
        process.at(
                random.nextInt(PAUSE_MS_MAX) * World.MS, () -> client.thread().execute(this::ask));
    }

    private void ask() {
        Map<GroupPartition, PartitionId> wanted = new TreeMap<>();
        for (PartitionName name : load.names()) {
            judge.find(name).ifPresent(id -> wanted.put(new GroupPartition(name, Optional.of(id.topic())), id));
        }
        if (wanted.isEmpty()) {
            askSoon();
            return;
        }
        long askedNanos = load.world().nowNanos();
        GroupTransport.ResponseListener<GroupTransport.Offsets> listener = new GroupTransport.ResponseListener<>() {
            @Override
            public void onResponse(GroupTransport.Offsets answer) {
                wanted.forEach((partition, id) -> {
                    GroupTransport.Committed committed = answer.committed().get(partition);
                    judge.told(group, id, committed == null ? GroupPage.NONE : committed.offset(), askedNanos);
                });
                askSoon();
            }

            @Override
            public void failed(FlotillaError error) {
                askSoon();
            }
        };
        if (renews) {
            core.offsets().renew(wanted.keySet(), PATIENCE_MS, listener);
        } else {
            core.offsets().ask(wanted.keySet(), PATIENCE_MS, listener);
        }
    }
}
