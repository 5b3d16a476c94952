package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.Decision.Accepted;
import io.flotilla.broker.coordinator.group.core.Decision.Rejected;
import io.flotilla.broker.coordinator.group.core.Decision.Result;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A seeded simulation of members, topics, a coordinator and its log. */
final class ModelCluster {
    static final List<String> GROUPS = List.of("g1", "g2");
    private static final List<Subscription> SUBSCRIPTIONS = List.of(
            GroupFixture.names("t1"),
            GroupFixture.names("t1", "t2"),
            GroupFixture.matching("t.*"),
            GroupFixture.names("t2", "missing"));
    private static final int REBALANCE_TIMEOUT_MS = 20_000;

    final Random random;
    final ClusterTopics topics = new ClusterTopics(() -> 0).create("t1", 4).create("t2", 2);
    final List<ModelMember> members = new ArrayList<>();
    final ModelChecks checks = new ModelChecks(this);
    final ModelRuntime runtime;
    GroupCore core;
    private final GroupSettings settings = GroupSettings.defaults();
    private final List<MemberStreamId> unnoticedBreaks = new ArrayList<>();
    private long nowMs = 5_000;
    private long connections;
    private int ids;
    private int topicsMade = 2;
    /** Committed offsets always increase, so a larger one is a later commit. */
    long lastOffset;

    ModelCluster(long seed) {
        random = new Random(seed);
        runtime = new ModelRuntime(settings);
        core = new GroupCore(settings, GroupFixture.assignors());
        apply(core.loaded(topics.view(), now()));
    }

    EventTime now() {
        return new EventTime(TimeUnit.MILLISECONDS.toNanos(nowMs), nowMs);
    }

    void randomStep() {
        switch (random.nextInt(48)) {
            case 0 -> newMember();
            case 1 -> pick().ifPresent(this::breakStream);
            case 2, 3 -> noticeBreak();
            case 4, 5, 6, 7 -> pick().filter(member -> !member.isConnected()).ifPresent(this::join);
            case 8 -> pick().ifPresent(member -> member.frozen = random.nextInt(4) == 0);
            case 9, 10 -> pick().filter(member -> !member.frozen).ifPresent(this::heartbeat);
            case 11, 12, 13, 14, 15, 16 -> pick().ifPresent(this::commitSome);
            case 17 -> pass(random.nextInt(10) == 0 ? 3_000 : random.nextInt(400));
            case 18, 19, 20 -> runtime.commit(1 + random.nextInt(6));
            case 21, 22, 23 -> tick();
            case 24 -> rareStep();
            case 25, 26, 27 -> runtime.commitAll();
            case 28, 29, 30, 31, 32, 33, 34, 35 -> pick().ifPresent(this::deliver);
            default -> pick().filter(member -> !member.frozen).ifPresent(member -> member.step(topics));
        }
        checks.run();
    }

    private void rareStep() {
        switch (random.nextInt(10)) {
            case 0, 1 -> failOver();
            case 2 -> changeTopics();
            case 3 -> pick().filter(ModelMember::isConnected).ifPresent(this::leave);
            case 4 -> pick().ifPresent(this::restart);
            case 5 -> pick().ifPresent(this::changeSubscription);
            case 6 -> deleteGroup();
            case 7 -> pass(11_000);
            default -> newMember();
        }
    }

    /** Runs without faults, and returns the number of 500 ms rounds until the groups converge. */
    int runWithoutFaults(int roundsMax) {
        members.forEach(member -> member.frozen = false);
        int quiet = 0;
        for (int round = 0; round < roundsMax; round++) {
            boolean moved = false;
            for (ModelMember member : running()) {
                if (!member.isConnected()) {
                    join(member);
                    moved = true;
                }
                while (member.step(topics)) {
                    moved = true;
                }
                heartbeat(member);
                while (!member.outbox.isEmpty()) {
                    deliver(member);
                }
            }
            while (!unnoticedBreaks.isEmpty()) {
                noticeBreak();
            }
            pass(500);
            tick();
            runtime.commitAll();
            checks.run();
            quiet = moved || !checks.settled() ? 0 : quiet + 1;
            if (quiet > 2) {
                return round;
            }
        }
        return roundsMax;
    }

    List<ModelMember> running() {
        return members.stream().filter(member -> !member.stopped).toList();
    }

    private Optional<ModelMember> pick() {
        List<ModelMember> running = running();
        return running.isEmpty() ? Optional.empty() : Optional.of(running.get(random.nextInt(running.size())));
    }

    private void newMember() {
        if (running().size() >= 7) {
            return;
        }
        ModelMember member = new ModelMember(
                GROUPS.get(random.nextInt(GROUPS.size())),
                "m" + ids++,
                random.nextInt(3) == 0 ? Optional.of("i" + random.nextInt(2)) : Optional.empty(),
                SUBSCRIPTIONS.get(random.nextInt(SUBSCRIPTIONS.size())));
        members.add(member);
        join(member);
    }

    private void join(ModelMember member) {
        member.connection = connections++;
        long connection = member.connection;
        JoinParams join = new JoinParams(
                member.group,
                member.id,
                member.epoch,
                member.instance,
                Optional.empty(),
                member.subscription,
                "",
                0,
                REBALANCE_TIMEOUT_MS,
                member.epoch == 0 ? List.of() : member.named(),
                new JoinParams.Peer(connection, "c", "h"));
        apply(core.join(join, now()), result -> {
            if (member.connection != connection) {
                return;
            }
            if (result instanceof Accepted<Assignment> given) {
                receive(member, given.value());
            } else if (result instanceof Rejected<Assignment> rejected) {
                if (rejected.error().code() == ErrorCode.UNRELEASED_INSTANCE_ID) {
                    member.loseStream();
                    member.stopped = true;
                } else {
                    member.loseMembership();
                }
            }
        });
    }

    private void breakStream(ModelMember member) {
        if (member.isConnected()) {
            unnoticedBreaks.add(member.stream());
            member.loseStream();
        }
    }

    private void noticeBreak() {
        if (!unnoticedBreaks.isEmpty()) {
            core.disconnected(unnoticedBreaks.remove(random.nextInt(unnoticedBreaks.size())), now());
        }
    }

    private void leave(ModelMember member) {
        apply(core.leave(member.stream(), random.nextBoolean(), now()), result -> {});
        member.loseMembership();
        member.stopped = true;
    }

    /** Kills the client and starts a new one with a new member id and the same instance id. */
    private void restart(ModelMember member) {
        breakStream(member);
        member.stopped = true;
        member.owned.clear();
        ModelMember restarted = new ModelMember(member.group, "m" + ids++, member.instance, member.subscription);
        members.add(restarted);
        noticeBreak();
        join(restarted);
    }

    private void changeSubscription(ModelMember member) {
        member.subscription = SUBSCRIPTIONS.get(random.nextInt(SUBSCRIPTIONS.size()));
        if (member.isConnected()) {
            member.outbox.add(new Heartbeat(member.stream(), Optional.empty(), Optional.of(member.subscription)));
        }
    }

    private void heartbeat(ModelMember member) {
        if (member.isConnected()) {
            member.outbox.add(new Heartbeat(
                    member.stream(),
                    random.nextBoolean() ? Optional.of(member.named()) : Optional.empty(),
                    Optional.empty()));
        }
    }

    private void deliver(ModelMember member) {
        if (member.outbox.isEmpty()) {
            return;
        }
        Heartbeat heartbeat = member.outbox.remove();
        apply(core.heartbeat(heartbeat, now()), result -> {
            if (result instanceof Rejected<Integer>
                    && member.isConnected()
                    && member.stream().equals(heartbeat.stream())) {
                member.loseMembership();
            }
        });
    }

    /** Commits with the member's epoch, or sometimes with a stale one. */
    private void commitSome(ModelMember member) {
        int epoch = random.nextInt(4) == 0 ? Math.max(0, member.epoch - 1 - random.nextInt(2)) : member.epoch;
        SortedSet<PartitionId> some = new TreeSet<>(member.owned);
        if (random.nextInt(4) == 0) {
            topics.named("t1").ifPresent(topic -> some.add(new PartitionId(topic.id(), random.nextInt(4))));
        }
        if (some.isEmpty()) {
            return;
        }
        List<OffsetCommit.Entry> entries = new ArrayList<>();
        for (PartitionId partition : some) {
            entries.add(new OffsetCommit.Entry(
                    new NamedTopic("", Optional.of(partition.topic())),
                    partition.partition(),
                    OptionalLong.of(++lastOffset),
                    OptionalInt.empty(),
                    ""));
        }
        OffsetCommit commit = new OffsetCommit(member.group, member.id, epoch, entries);
        checks.committing(commit);
        apply(core.commit(commit, now()), result -> checks.committed(commit, result));
        checks.decided(commit);
    }

    private void deleteGroup() {
        String group = GROUPS.get(random.nextInt(GROUPS.size()));
        Decision<Decision.Nothing> decision = core.delete(group);
        if (decision.result() instanceof Accepted) {
            checks.onDeleted(group);
        }
        apply(decision);
    }

    private void changeTopics() {
        boolean subscriptionsAreCommitted = random.nextBoolean();
        if (subscriptionsAreCommitted) {
            runtime.commitAll();
        }
        Map<String, GroupDescription> groups = described();
        Map<String, SortedSet<PartitionId>> before = checks.subscribed(groups);
        changeOneTopic();
        if (subscriptionsAreCommitted) {
            checks.onTopicsChanged(before, checks.subscribed(groups));
        }
        if (random.nextInt(4) == 0) {
            failOver();
        } else {
            apply(core.topicsChanged(topics.view(), now()));
        }
    }

    private void changeOneTopic() {
        List<String> names = topics.names();
        String name = names.isEmpty() ? "" : names.get(random.nextInt(names.size()));
        switch (random.nextInt(4)) {
            case 0 -> topics.create("t" + ++topicsMade, 1 + random.nextInt(3));
            case 1 -> names.stream().findFirst().ifPresent(topic -> topics.extend(topic, 5));
            case 2 -> {
                if (names.size() > 1) {
                    topics.delete(name);
                }
            }
            default -> {
                if (topics.named("t1").isEmpty()) {
                    topics.create("t1", 4);
                }
            }
        }
    }

    private void failOver() {
        members.forEach(ModelMember::loseStream);
        unnoticedBreaks.clear();
        core = runtime.failOver(random);
        checks.failedOver();
        apply(core.loaded(topics.view(), now()));
    }

    private void pass(long ms) {
        nowMs += ms;
    }

    private void tick() {
        if (core.nextDeadlineNanos() <= now().nanos()) {
            apply(core.tick(now()));
        }
    }

    private void receive(ModelMember member, Assignment assignment) {
        checks.onAssignment(member, assignment);
        member.inbox.add(assignment);
    }

    private <R> void apply(Decision<R> decision) {
        apply(decision, result -> {});
    }

    private <R> void apply(Decision<R> decision, Consumer<Result<R>> onResult) {
        runtime.append(
                decision,
                onResult,
                notification -> members.stream()
                        .filter(member -> member.connection == notification.connection())
                        .forEach(member -> {
                            if (notification instanceof MemberNotification.Assigned assigned) {
                                receive(member, assigned.assignment());
                            } else {
                                member.loseMembership();
                            }
                        }));
    }

    /** Describes every existing group. */
    Map<String, GroupDescription> described() {
        Map<String, GroupDescription> described = new TreeMap<>();
        for (String group : GROUPS) {
            if (core.describe(group).result() instanceof Accepted<GroupDescription> given) {
                described.put(group, given.value());
            }
        }
        return described;
    }
}
