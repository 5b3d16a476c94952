package io.flotilla.sim.group;

import io.flotilla.client.internal.fetch.FetchBuffer;
import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.client.internal.fetch.FetchSettings;
import io.flotilla.client.internal.fetch.Fetcher;
import io.flotilla.client.internal.fetch.OffsetLookup;
import io.flotilla.client.internal.group.GroupCore;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupSnapshot;
import io.flotilla.client.internal.group.GroupSubscription;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.group.PollDeadline;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.RecordReader;
import io.flotilla.sim.client.ClientRunWiring;
import io.flotilla.sim.client.Load;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One process of a native group member, built on the client's real group core and fetcher. It reads its assigned
 * partitions, commits periodically and before each revocation, and reports everything to the checker.
 */
final class GroupMember implements Member {
    private static final int COMMIT_MS_MAX = 1_500;
    private static final long COMMIT_TIMEOUT_MS = 30_000;
    private static final long SEARCH_MS = 60_000;
    private static final int POLL_MS_MAX = 5_000;

    private final Load load;
    private final GroupJudge judge;
    private final String group;
    private final String memberId;
    private final Random random;
    private final OsProcess process;
    private final ClientRunWiring client;
    private final FetchBuffer buffer = new FetchBuffer();
    private final Fetcher fetcher;
    private final GroupCore core;
    private final PollDeadline polls = new PollDeadline(POLL_MS_MAX * World.MS);
    private final TreeMap<GroupPartition, Holding> holdings = new TreeMap<>();
    private GroupSnapshot shown = GroupSnapshot.NONE;
    private GroupSnapshot followed = GroupSnapshot.NONE;
    private long generations;
    private int openCommits;
    private boolean stalled;
    private final LateWorkers lateWorkers;

    GroupMember(Load load, GroupJudge judge, MemberId id) {
        this.load = load;
        this.judge = judge;
        this.group = id.group();
        this.memberId = id.toString();
        this.random = load.world().random("member " + memberId);
        this.process =
                new OsProcess(load.world(), id.host(), new Delays(load.world().random("delays " + memberId)), () -> 0);
        this.lateWorkers = new LateWorkers(process, memberId, this::commitLate);
        this.client = new ClientRunWiring(process, load.wire(), load.bootstrap(), random, this::advance);
        var transport = client.fetches();
        var lookup = new OffsetLookup(client.metadata(), transport, ClientRunWiring.RETRIES, random);
        this.fetcher = new Fetcher(
                new FetchSettings(
                        new FetchSettings.Sizes(1, 4_000, 64 << 10),
                        500,
                        FetchSettings.ResetPolicy.EARLIEST,
                        (int) SEARCH_MS,
                        new FetchSettings.Pauses(ClientRunWiring.RETRIES, ClientRunWiring.RECONNECTS)),
                new Fetcher.Ports(client.metadata(), transport, buffer, lookup, random));
        GroupSettings settings = new GroupSettings(
                group,
                new GroupSettings.Place(Optional.empty(), "", ""),
                Optional.empty(),
                POLL_MS_MAX,
                ClientRunWiring.RETRIES);
        this.core = new GroupCore(
                settings,
                memberId,
                new GroupCore.Ports(
                        new RepeatingProxy(process, client, memberId), this::brokers, polls, this::show, random));
        process.at(0, () -> client.thread().execute(this::subscribe));
        process.at(random.nextInt(COMMIT_MS_MAX) * World.MS, this::commitNowAndThen);
    }

    private List<Endpoint> brokers() {
        List<Endpoint> all = new ArrayList<>(client.metadata().view().endpoints());
        all.addAll(load.bootstrap());
        return all;
    }

    private void subscribe() {
        Set<String> topics = new TreeSet<>();
        load.names().forEach(name -> topics.add(name.topic()));
        core.membership().subscribe(new GroupSubscription(topics, Optional.empty()));
    }

    private long advance(long nowNanos) {
        long wait = Math.min(core.advance(nowNanos), fetcher.advance(nowNanos));
        if (followed != shown && !stalled) {
            follow(shown);
            wait = 0;
        }
        for (FetchEvent event = stalled ? null : buffer.take(); event != null; event = buffer.take()) {
            take(event);
            wait = 0;
        }
        return wait;
    }

    // ---- assignment -------------------------------------------------------------------------------------------------

    /**
     * The core publishes a snapshot at once, but the application may apply it later. A member that lost its session
     * counts as removed, so its ownership ends immediately.
     */
    private void show(GroupSnapshot snapshot) {
        if (snapshot.incarnation() != shown.incarnation()) {
            holdings.values().forEach(holding -> judge.ends(group, memberId, holding.id));
        }
        shown = snapshot;
    }

    private void follow(GroupSnapshot snapshot) {
        if (snapshot.incarnation() != followed.incarnation()) {
            List.copyOf(holdings.keySet()).forEach(this::drop);
        }
        followed = snapshot;
        if (snapshot.idle()) {
            core.membership().rejoin();
        }
        NavigableSet<GroupPartition> target = snapshot.target();
        if (target != null && endAllBut(target)) {
            begin(target);
            tell();
        }
    }

    private void tell() {
        core.membership().own(followed.incarnation(), followed.revision(), List.copyOf(holdings.keySet()));
    }

    private void begin(NavigableSet<GroupPartition> target) {
        for (GroupPartition partition : target) {
            if (!holdings.containsKey(partition)) {
                Holding fresh = new Holding(new PartitionId(
                        partition.topic().orElseThrow(), partition.name().partition()));
                judge.begins(group, memberId, fresh.id);
                holdings.put(partition, fresh);
                find(partition, fresh);
            }
        }
    }

    private void find(GroupPartition partition, Holding holding) {
        holding.generation = ++generations;
        long askedNanos = load.world().nowNanos();
        fetcher.await(partition.name(), holding.generation, partition.topic().orElse(null));
        core.offsets().ask(Set.of(partition), SEARCH_MS, new GroupTransport.ResponseListener<>() {
            @Override
            public void onResponse(GroupTransport.Offsets answer) {
                GroupTransport.Committed committed = answer.committed().get(partition);
                long offset = committed == null ? GroupPage.NONE : committed.offset();
                if (holdings.get(partition) == holding && !holding.ending) {
                    judge.told(group, holding.id, offset, askedNanos);
                    holding.position = Math.max(0, offset);
                    holding.committed = offset;
                    fetcher.place(partition.name(), holding.generation, offset, -1);
                }
            }

            @Override
            public void failed(FlotillaError error) {
                if (holdings.get(partition) == holding && !holding.ending) {
                    again(partition, holding);
                }
            }
        });
    }

    /** Discards the records fetched after a corrupt batch or an error, and fetches again after a pause. */
    private void again(GroupPartition partition, Holding holding) {
        holding.generation = ++generations;
        fetcher.unassign(partition.name());
        process.at(
                (100 + random.nextInt(400)) * World.MS,
                () -> client.thread().execute(() -> {
                    if (holdings.get(partition) == holding && !holding.ending) {
                        if (holding.position == GroupPage.NONE) {
                            find(partition, holding);
                        } else {
                            fetcher.assign(partition.name(), holding.generation, holding.position);
                            fetcher.pin(partition.name(), partition.topic().orElse(null));
                        }
                    }
                }));
    }

    /**
     * Revokes the partitions outside the target, and returns whether that is complete. Like the real consumer, it
     * starts new partitions only afterwards.
     */
    private boolean endAllBut(NavigableSet<GroupPartition> target) {
        Set<GroupPartition> over = new TreeSet<>();
        holdings.forEach((partition, holding) -> {
            if (!target.contains(partition) && !holding.ending) {
                holding.ending = true;
                fetcher.unassign(partition.name());
                over.add(partition);
            }
        });
        if (!over.isEmpty()) {
            int life = followed.incarnation();
            commit(over, () -> {
                if (life == followed.incarnation()) {
                    over.forEach(partition -> lateWorkers.goOn(partition, holdings.get(partition)));
                    over.forEach(this::drop);
                    follow(followed);
                }
            });
        }
        return holdings.values().stream().noneMatch(holding -> holding.ending);
    }

    private void drop(GroupPartition partition) {
        Holding holding = holdings.remove(partition);
        if (holding != null) {
            fetcher.unassign(partition.name());
            judge.ends(group, memberId, holding.id);
        }
    }

    // ---- records -------------------------------------------------------------------------------------------------

    private void take(FetchEvent event) {
        for (Map.Entry<GroupPartition, Holding> held : holdings.entrySet()) {
            Holding holding = held.getValue();
            boolean meant = held.getKey().name().equals(event.partition()) && holding.generation == event.generation();
            if (meant && !holding.ending) {
                take(event, held.getKey(), holding);
                break;
            }
        }
        if (event instanceof FetchEvent.Region region) {
            fetcher.consumed(region);
        }
    }

    private void take(FetchEvent event, GroupPartition partition, Holding holding) {
        if (event instanceof FetchEvent.Region region) {
            if (BatchCheck.storedRegion(region.batches().duplicate()) == null) {
                read(region, holding);
            } else {
                again(partition, holding); // a corrupt disk; drop the response
            }
        } else if (event instanceof FetchEvent.Positioned positioned) {
            holding.position = positioned.offset();
        } else if (event instanceof FetchEvent.Failed) {
            again(partition, holding);
        }
    }

    private void read(FetchEvent.Region region, Holding holding) {
        for (BatchView batch : BatchRegion.of(region.batches().duplicate())) {
            RecordReader records = RecordReader.of(batch);
            while (records.next()) {
                if (records.offset() >= holding.position) {
                    judge.read(group, holding.id, records.offset());
                    holding.position = records.offset() + 1;
                }
            }
        }
    }

    // ---- commits -------------------------------------------------------------------------------------------------

    private void commitNowAndThen() {
        client.thread().execute(() -> {
            if (openCommits == 0 && !stalled) {
                Set<GroupPartition> own = new TreeSet<>();
                holdings.forEach((partition, holding) -> {
                    if (!holding.ending) {
                        own.add(partition);
                    }
                });
                commit(own, () -> {});
            }
        });
        process.at((100 + random.nextInt(COMMIT_MS_MAX)) * World.MS, this::commitNowAndThen);
    }

    /** Commits the partitions' uncommitted positions, then runs {@code then} on the client's thread. */
    private void commit(Set<GroupPartition> partitions, Runnable then) {
        Map<GroupPartition, GroupTransport.Committed> offsets = new TreeMap<>();
        for (GroupPartition partition : partitions) {
            Holding holding = holdings.get(partition);
            if (holding != null && holding.position > Math.max(0, holding.committed)) {
                offsets.put(partition, new GroupTransport.Committed(holding.position, OptionalInt.empty(), memberId));
            }
        }
        if (offsets.isEmpty()) {
            client.thread().execute(then);
            return;
        }
        openCommits++;
        core.commits().commit(followed.incarnation(), offsets, COMMIT_TIMEOUT_MS, failures -> {
            openCommits--;
            offsets.forEach((partition, committed) -> {
                if (!failures.containsKey(partition)) {
                    acknowledged(partition, committed.offset());
                }
            });
            client.thread().execute(then);
        });
    }

    private void acknowledged(GroupPartition partition, long offset) {
        PartitionId id = new PartitionId(
                partition.topic().orElseThrow(), partition.name().partition());
        judge.acknowledged(group, id, offset, memberId);
        Holding holding = holdings.get(partition);
        if (holding != null) {
            holding.committed = Math.max(holding.committed, offset);
        }
    }

    private void commitLate(GroupPartition partition, GroupTransport.Committed offset) {
        client.thread().execute(() -> {
            if (!holdings.containsKey(partition)) {
                core.commits()
                        .commit(followed.incarnation(), Map.of(partition, offset), COMMIT_TIMEOUT_MS, failures -> {});
            }
        });
    }

    // ---- faults -----------------------------------------------------------------------------------------------------

    @Override
    public Set<PartitionId> reads() {
        Set<PartitionId> read = new TreeSet<>();
        holdings.values().stream().filter(holding -> !holding.ending).forEach(holding -> read.add(holding.id));
        return read;
    }

    @Override
    public boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void kill() {
        process.end();
        load.wire().ended(process);
        List.copyOf(holdings.keySet()).forEach(this::drop);
    }

    @Override
    public void freeze(long nanos) {
        process.freeze(nanos);
    }

    /** Stops polling for a while, so that the member leaves the group and later rejoins. */
    @Override
    public void stall(long nanos) {
        stalled = true;
        polls.left(load.world().nowNanos());
        process.at(nanos, () -> {
            stalled = false;
            polls.entered();
            client.thread().wake();
        });
    }

    @Override
    public void leave() {
        process.at(
                0,
                () -> client.thread()
                        .execute(() -> commit(new TreeSet<>(holdings.keySet()), () -> {
                            List.copyOf(holdings.keySet()).forEach(this::drop);
                            core.membership().leave(this::kill);
                        })));
    }
}
