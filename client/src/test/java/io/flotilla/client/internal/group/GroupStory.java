package io.flotilla.client.internal.group;

import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Drives a {@link GroupCore} in simulated time. */
final class GroupStory {
    static final int POLL_MS_MAX = 60_000;

    final SimCoordinators brokers = new SimCoordinators();
    final List<GroupSnapshot> announced = new ArrayList<>();
    final PollDeadline polls = new PollDeadline(TimeUnit.MILLISECONDS.toNanos(POLL_MS_MAX));
    final GroupCore core = new GroupCore(
            new GroupSettings(
                    "billing",
                    new GroupSettings.Place(Optional.empty(), "", ""),
                    Optional.empty(),
                    POLL_MS_MAX,
                    new Backoff.Limits(20, 200)),
            "member",
            new GroupCore.Ports(
                    brokers,
                    () -> List.of(SimCoordinators.ONE, SimCoordinators.TWO),
                    polls,
                    announced::add,
                    new SplittableRandom(1)));
    private long now = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(30); // overflows during a test

    GroupSnapshot snapshot() {
        return announced.isEmpty() ? GroupSnapshot.NONE : announced.get(announced.size() - 1);
    }

    long now() {
        return now;
    }

    /** Runs due work, advances the time in one step, and runs due work again. */
    GroupStory after(long ms) {
        settle();
        now += TimeUnit.MILLISECONDS.toNanos(ms);
        settle();
        return this;
    }

    private void settle() {
        int steps = 0;
        while (core.advance(now) == 0) {
            if (++steps > 100) {
                throw new AssertionError("advance keeps returning 0");
            }
        }
    }

    GroupStory subscribed(String... topics) {
        core.membership().subscribe(new GroupSubscription(List.of(topics), Optional.empty()));
        return after(0);
    }

    /** Subscribes, joins, receives these partitions and reports them as owned. */
    GroupStory holding(int memberEpoch, int... numbers) {
        subscribed("songs");
        brokers.lastFind().listener().onResponse(SimCoordinators.ONE);
        after(0);
        brokers.lastStream().assign(memberEpoch, numbers);
        own(numbers);
        after(0);
        brokers.lastStream().listener.alive(memberEpoch);
        return this;
    }

    void own(int... numbers) {
        core.membership().own(snapshot().incarnation(), snapshot().revision(), SimCoordinators.partitions(numbers));
    }

    /** Advances the time while the coordinator responds to each heartbeat. */
    void alive(long ms) {
        for (long passed = 0; passed < ms; passed += 500) {
            SimCoordinators.Stream stream = brokers.lastStream();
            int sent = stream.heartbeats.size();
            after(500);
            for (int i = sent; i < stream.heartbeats.size(); i++) {
                stream.listener.alive(0);
            }
        }
    }

    /** Commits an offset for partition 0. The returned list receives the errors when the commit completes. */
    List<Map<GroupPartition, FlotillaError>> commit(int incarnation, long offset) {
        List<Map<GroupPartition, FlotillaError>> ended = new ArrayList<>();
        Map<GroupPartition, Committed> offsets = new TreeMap<>();
        SimCoordinators.partitions(0)
                .forEach(partition -> offsets.put(partition, new Committed(offset, OptionalInt.empty(), "")));
        core.commits().commit(incarnation, offsets, 30_000, ended::add);
        after(0);
        return ended;
    }
}
