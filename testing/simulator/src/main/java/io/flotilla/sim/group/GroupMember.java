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
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.ClientWiring;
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
 * One process of a group member that uses Flotilla's own protocol, built on the client's real group core and fetcher.
 * It reads its assigned partitions, commits periodically and before each revocation, and reports everything to the
 * checker.
 */
final class GroupMember implements Member {
    private static final int COMMIT_MS_MAX = 1_500;
    private static final long COMMIT_TIMEOUT_MS = 30_000;
    private static final long SEARCH_MS = 60_000;
    private static final int POLL_MS_MAX = 5_000;

    private final ClientContext context;
    private final GroupChecker checker;
    private final String group;
    private final String memberId;
    private final Random random;
    private final OsProcess process;
    private final ClientWiring client;
    private final FetchBuffer buffer = new FetchBuffer();
    private final Fetcher fetcher;
    private final GroupCore core;
    private final PollDeadline polls = new PollDeadline(POLL_MS_MAX * World.MS);
    private final TreeMap<GroupPartition, OwnedPartition> assignment = new TreeMap<>();
    private GroupSnapshot published = GroupSnapshot.NONE;
    private GroupSnapshot applied = GroupSnapshot.NONE;
    private long generations;
    private int openCommits;
    private boolean stalled;
    private final LateWorkers lateWorkers;

    GroupMember(ClientContext context, GroupChecker checker, MemberId id) {
        this.context = context;
        this.checker = checker;
        this.group = id.group();
        this.memberId = id.toString();
        this.random = context.world().random("member " + memberId);
        this.process = new OsProcess(
                context.world(), id.host(), new Delays(context.world().random("delays " + memberId)), () -> 0);
        this.lateWorkers = new LateWorkers(process, memberId, this::commitLate);
        this.client = new ClientWiring(process, context.wire(), context.bootstrap(), random, this::advance);
        var transport = client.fetches();
        var lookup = new OffsetLookup(client.metadata(), transport, ClientWiring.RETRIES, random);
        this.fetcher = new Fetcher(
                new FetchSettings(
                        new FetchSettings.Sizes(1, 4_000, 64 << 10),
                        500,
                        FetchSettings.ResetPolicy.EARLIEST,
                        (int) SEARCH_MS,
                        new FetchSettings.Pauses(ClientWiring.RETRIES, ClientWiring.RECONNECTS)),
                new Fetcher.Ports(client.metadata(), transport, buffer, lookup, random));
        GroupSettings settings = new GroupSettings(
                group,
                new GroupSettings.Place(Optional.empty(), "", ""),
                Optional.empty(),
                POLL_MS_MAX,
                ClientWiring.RETRIES);
        this.core = new GroupCore(
                settings,
                memberId,
                new GroupCore.Ports(
                        new RepeatingProxy(process, client, memberId), this::brokers, polls, this::onSnapshot, random));
        process.at(0, () -> client.thread().execute(this::subscribe));
        process.at(random.nextInt(COMMIT_MS_MAX) * World.MS, this::commitPeriodically);
    }

    private List<Endpoint> brokers() {
        List<Endpoint> all = new ArrayList<>(client.metadata().view().endpoints());
        all.addAll(context.bootstrap());
        return all;
    }

    private void subscribe() {
        Set<String> topics = new TreeSet<>();
        context.names().forEach(name -> topics.add(name.topic()));
        core.membership().subscribe(new GroupSubscription(topics, Optional.empty()));
    }

    private long advance(long nowNanos) {
        long wait = Math.min(core.advance(nowNanos), fetcher.advance(nowNanos));
        if (applied != published && !stalled) {
            apply(published);
            wait = 0;
        }
        for (FetchEvent event = stalled || published.suspended() ? null : buffer.take();
                event != null;
                event = buffer.take()) {
            take(event);
            wait = 0;
        }
        return wait;
    }

    // ---- assignment -------------------------------------------------------------------------------------------------

    /**
     * Keeps the snapshot until the application applies it, which a stall can delay. If the member has lost its session,
     * the checker is told at once that it no longer owns its partitions.
     */
    private void onSnapshot(GroupSnapshot snapshot) {
        if (snapshot.incarnation() != published.incarnation()) {
            assignment.values().forEach(owned -> checker.ends(group, memberId, owned.id));
        }
        published = snapshot;
    }

    private void apply(GroupSnapshot snapshot) {
        if (snapshot.incarnation() != applied.incarnation()) {
            List.copyOf(assignment.keySet()).forEach(this::drop);
        }
        applied = snapshot;
        if (snapshot.idle()) {
            core.membership().rejoin();
        }
        NavigableSet<GroupPartition> target = snapshot.target();
        if (target != null && revokeAllBut(target)) {
            begin(target);
            reportOwned();
        }
    }

    private void reportOwned() {
        core.membership().own(applied.incarnation(), applied.revision(), List.copyOf(assignment.keySet()));
    }

    private void begin(NavigableSet<GroupPartition> target) {
        for (GroupPartition partition : target) {
            if (!assignment.containsKey(partition)) {
                OwnedPartition fresh = new OwnedPartition(new PartitionId(
                        partition.topic().orElseThrow(), partition.name().partition()));
                checker.begins(group, memberId, fresh.id);
                assignment.put(partition, fresh);
                find(partition, fresh);
            }
        }
    }

    private void find(GroupPartition partition, OwnedPartition owned) {
        owned.generation = ++generations;
        long requestedNanos = context.world().nowNanos();
        fetcher.await(partition.name(), owned.generation, partition.topic().orElse(null));
        core.offsets().fetch(Set.of(partition), SEARCH_MS, new GroupTransport.ResponseListener<>() {
            @Override
            public void onResponse(GroupTransport.Offsets response) {
                GroupTransport.Committed committed = response.committed().get(partition);
                long offset = committed == null ? GroupHistory.NONE : committed.offset();
                if (assignment.get(partition) == owned && !owned.revoking) {
                    checker.fetched(group, owned.id, offset, requestedNanos);
                    owned.position = Math.max(0, offset);
                    owned.committed = offset;
                    fetcher.place(partition.name(), owned.generation, offset, -1);
                }
            }

            @Override
            public void failed(FlotillaError error) {
                if (assignment.get(partition) == owned && !owned.revoking) {
                    refetch(partition, owned);
                }
            }
        });
    }

    /** Discards the records fetched after a corrupt batch or an error, and fetches again after a pause. */
    private void refetch(GroupPartition partition, OwnedPartition owned) {
        owned.generation = ++generations;
        fetcher.unassign(partition.name());
        process.at(
                (100 + random.nextInt(400)) * World.MS,
                () -> client.thread().execute(() -> {
                    if (assignment.get(partition) == owned && !owned.revoking) {
                        if (owned.position == GroupHistory.NONE) {
                            find(partition, owned);
                        } else {
                            fetcher.assign(partition.name(), owned.generation, owned.position);
                            fetcher.pin(partition.name(), partition.topic().orElse(null));
                        }
                    }
                }));
    }

    /**
     * Revokes the partitions outside the target, and returns whether that is complete. Like the real consumer, it
     * starts new partitions only afterwards.
     */
    private boolean revokeAllBut(NavigableSet<GroupPartition> target) {
        Set<GroupPartition> over = new TreeSet<>();
        assignment.forEach((partition, owned) -> {
            if (!target.contains(partition) && !owned.revoking) {
                owned.revoking = true;
                fetcher.unassign(partition.name());
                over.add(partition);
            }
        });
        if (!over.isEmpty()) {
            int life = applied.incarnation();
            commit(over, () -> {
                if (life == applied.incarnation()) {
                    over.forEach(partition -> lateWorkers.onRevoked(partition, assignment.get(partition)));
                    over.forEach(this::drop);
                    apply(applied);
                }
            });
        }
        return assignment.values().stream().noneMatch(owned -> owned.revoking);
    }

    private void drop(GroupPartition partition) {
        OwnedPartition owned = assignment.remove(partition);
        if (owned != null) {
            fetcher.unassign(partition.name());
            checker.ends(group, memberId, owned.id);
        }
    }

    // ---- records -------------------------------------------------------------------------------------------------

    private void take(FetchEvent event) {
        for (Map.Entry<GroupPartition, OwnedPartition> held : assignment.entrySet()) {
            OwnedPartition owned = held.getValue();
            boolean current = held.getKey().name().equals(event.partition()) && owned.generation == event.generation();
            if (current && !owned.revoking) {
                take(event, held.getKey(), owned);
                break;
            }
        }
        if (event instanceof FetchEvent.Region region) {
            fetcher.consumed(region);
        }
    }

    private void take(FetchEvent event, GroupPartition partition, OwnedPartition owned) {
        if (event instanceof FetchEvent.Region region) {
            if (BatchCheck.storedRegion(region.batches().duplicate()) == null) {
                read(region, owned);
            } else {
                refetch(partition, owned); // read from a corrupt disk; drop the response
            }
        } else if (event instanceof FetchEvent.Positioned positioned) {
            owned.position = positioned.offset();
        } else if (event instanceof FetchEvent.Failed) {
            refetch(partition, owned);
        }
    }

    private void read(FetchEvent.Region region, OwnedPartition owned) {
        for (BatchView batch : BatchRegion.of(region.batches().duplicate())) {
            RecordReader records = RecordReader.of(batch);
            while (records.next()) {
                if (records.offset() >= owned.position) {
                    checker.read(group, owned.id, records.offset());
                    owned.position = records.offset() + 1;
                }
            }
        }
    }

    // ---- commits -------------------------------------------------------------------------------------------------

    private void commitPeriodically() {
        client.thread().execute(() -> {
            if (openCommits == 0 && !stalled) {
                Set<GroupPartition> own = new TreeSet<>();
                assignment.forEach((partition, owned) -> {
                    if (!owned.revoking) {
                        own.add(partition);
                    }
                });
                commit(own, () -> {});
            }
        });
        process.at((100 + random.nextInt(COMMIT_MS_MAX)) * World.MS, this::commitPeriodically);
    }

    /** Commits the partitions' uncommitted positions, then runs {@code then} on the client's thread. */
    private void commit(Set<GroupPartition> partitions, Runnable then) {
        Map<GroupPartition, GroupTransport.Committed> offsets = new TreeMap<>();
        for (GroupPartition partition : partitions) {
            OwnedPartition owned = assignment.get(partition);
            if (owned != null && owned.position > Math.max(0, owned.committed)) {
                offsets.put(partition, new GroupTransport.Committed(owned.position, OptionalInt.empty(), memberId));
            }
        }
        if (offsets.isEmpty()) {
            client.thread().execute(then);
            return;
        }
        openCommits++;
        core.commits().commit(applied.incarnation(), offsets, COMMIT_TIMEOUT_MS, failures -> {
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
        checker.acknowledged(group, id, offset, memberId);
        OwnedPartition owned = assignment.get(partition);
        if (owned != null) {
            owned.committed = Math.max(owned.committed, offset);
        }
    }

    private void commitLate(GroupPartition partition, GroupTransport.Committed offset) {
        client.thread().execute(() -> {
            if (!assignment.containsKey(partition)) {
                core.commits()
                        .commit(applied.incarnation(), Map.of(partition, offset), COMMIT_TIMEOUT_MS, failures -> {});
            }
        });
    }

    // ---- faults -----------------------------------------------------------------------------------------------------

    @Override
    public Set<PartitionId> reads() {
        Set<PartitionId> read = new TreeSet<>();
        assignment.values().stream().filter(owned -> !owned.revoking).forEach(owned -> read.add(owned.id));
        return read;
    }

    @Override
    public boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void kill() {
        process.end();
        context.wire().ended(process);
        List.copyOf(assignment.keySet()).forEach(this::drop);
    }

    @Override
    public void freeze(long nanos) {
        process.freeze(nanos);
    }

    /** Stops polling for a while, so that the member leaves the group and later rejoins. */
    @Override
    public void stall(long nanos) {
        stalled = true;
        polls.left(context.world().nowNanos());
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
                        .execute(() -> commit(new TreeSet<>(assignment.keySet()), () -> {
                            List.copyOf(assignment.keySet()).forEach(this::drop);
                            core.membership().leave(this::kill);
                        })));
    }
}
