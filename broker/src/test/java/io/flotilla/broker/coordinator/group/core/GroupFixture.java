package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.Decision.Accepted;
import io.flotilla.broker.coordinator.group.core.Decision.Rejected;
import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** Drives a {@link GroupCore} with an in-memory log and a manual clock. Records commit immediately. */
final class GroupFixture {
    static final String GROUP = "readers";

    final ClusterTopics topics = new ClusterTopics(() -> now().wallMs());
    final List<CoordinatorRecord> log = new ArrayList<>();
    /** The last assignment sent on each connection. */
    final Map<Long, Assignment> assignments = new TreeMap<>();

    final Map<Long, FlotillaError> ended = new TreeMap<>();
    /** The responses to parked classic requests. */
    final Map<Long, ClassicResponse> responses = new TreeMap<>();

    private final GroupSettings settings;
    private GroupCore core;
    private long nowMs = 1_000_000;
    private long connections;

    GroupFixture(GroupSettings settings) {
        this.settings = settings;
        this.core = new GroupCore(settings, assignors());
        apply(core.loaded(topics.view(), now()));
    }

    /** Three partitions of orders and two of bills, and no initial delay. */
    static GroupFixture create() {
        return new GroupFixture(withoutDelay()).with("orders", 3).with("bills", 2);
    }

    static GroupSettings withoutDelay() {
        return settings(0, ClassicSettings.DEFAULTS);
    }

    /** The defaults otherwise, but for at most five members with server-side assignment. */
    static GroupSettings settings(int initialRebalanceDelayMs, ClassicSettings classic) {
        GroupSettings some = GroupSettings.defaults();
        return new GroupSettings(
                some.sessionTimeoutMs(),
                some.kafkaSessionTimeoutMs(),
                some.sessionTimeoutMsMin(),
                some.sessionTimeoutMsMax(),
                some.heartbeatIntervalMs(),
                initialRebalanceDelayMs,
                5,
                some.offsetMetadataBytesMax(),
                some.offsetsRetentionMs(),
                some.offsetsRetentionCheckIntervalMs(),
                classic);
    }

    static List<Assignor> assignors() {
        return List.of(new LeastLoadedAssignor("uniform"), new LeastLoadedAssignor("range"));
    }

    GroupFixture with(String topic, int partitions) {
        topics.create(topic, partitions);
        return topicsChanged();
    }

    GroupFixture topicsChanged() {
        apply(core.topicsChanged(topics.view(), now()));
        return this;
    }

    GroupCore core() {
        return core;
    }

    EventTime now() {
        return new EventTime(TimeUnit.MILLISECONDS.toNanos(nowMs), nowMs);
    }

    /** Advances the clock, running each tick at its deadline. */
    GroupFixture after(long ms) {
        long end = nowMs + ms;
        while (core.nextDeadlineNanos() <= TimeUnit.MILLISECONDS.toNanos(end)) {
            nowMs = Math.max(nowMs, TimeUnit.NANOSECONDS.toMillis(core.nextDeadlineNanos() + 999_999));
            apply(core.tick(now()));
        }
        nowMs = end;
        return this;
    }

    /** Runs the ticks that are due now. */
    GroupFixture settle() {
        return after(0);
    }

    /** Replaces the core with a new one that is loaded from the log. */
    GroupFixture failOver() {
        return failOverTo(GroupQuota.unlimited());
    }

    /** As {@link #failOver}, to a broker with this quota. */
    GroupFixture failOverTo(GroupQuota quota) {
        core = new GroupCore(settings, assignors(), quota);
        log.forEach(core::replay);
        apply(core.loaded(topics.view(), now()));
        return this;
    }

    /** Joins with epoch 0, and returns the connection id. */
    long joins(String member, String... topicNames) {
        return joinsWith(joinParams(member, 0, topicNames));
    }

    /** Sends a join, which must be accepted, and returns its connection id. */
    long joinsWith(JoinParams join) {
        Decision<Assignment> decision = apply(core.join(join, now()));
        assignments.put(join.peer().connection(), ((Accepted<Assignment>) decision.result()).value());
        return join.peer().connection();
    }

    JoinParams joinParams(String member, int epoch, String... topicNames) {
        return new JoinParams(
                GROUP,
                member,
                epoch,
                Optional.empty(),
                Optional.empty(),
                names(topicNames),
                "",
                0,
                0,
                List.of(),
                new JoinParams.Peer(++connections, "client", "host"));
    }

    static JoinParams asInstance(JoinParams join, String instance) {
        return new JoinParams(
                join.group(),
                join.memberId(),
                join.memberEpoch(),
                Optional.of(instance),
                join.rack(),
                join.subscription(),
                join.assignor(),
                join.sessionTimeoutMs(),
                join.rebalanceTimeoutMs(),
                join.owned(),
                join.peer());
    }

    static JoinParams preferring(JoinParams join, String assignor, Optional<String> rack) {
        return new JoinParams(
                join.group(),
                join.memberId(),
                join.memberEpoch(),
                join.instanceId(),
                rack,
                join.subscription(),
                assignor,
                join.sessionTimeoutMs(),
                join.rebalanceTimeoutMs(),
                join.owned(),
                join.peer());
    }

    static JoinParams owning(JoinParams join, NamedPartitions... owned) {
        return new JoinParams(
                join.group(),
                join.memberId(),
                join.memberEpoch(),
                join.instanceId(),
                join.rack(),
                join.subscription(),
                join.assignor(),
                join.sessionTimeoutMs(),
                join.rebalanceTimeoutMs(),
                List.of(owned),
                join.peer());
    }

    static Subscription names(String... topicNames) {
        return new Subscription(new TreeSet<>(List.of(topicNames)), Optional.empty());
    }

    static Subscription matching(String regex) {
        return new Subscription(new TreeSet<>(), Optional.of(regex));
    }

    static NamedPartitions partitions(String topic, Integer... numbers) {
        return new NamedPartitions(new NamedTopic(topic, Optional.empty()), List.of(numbers));
    }

    /** Sends a heartbeat that reports the last assignment as owned. */
    GroupFixture reports(String member, long connection) {
        return reports(
                member,
                connection,
                assignments.get(connection).topics().stream()
                        .map(topic ->
                                partitions(topic.topic(), topic.partitions().toArray(Integer[]::new)))
                        .toArray(NamedPartitions[]::new));
    }

    GroupFixture reports(String member, long connection, NamedPartitions... owned) {
        apply(core.heartbeat(
                new Heartbeat(
                        new MemberStreamId(GROUP, member, connection), Optional.of(List.of(owned)), Optional.empty()),
                now()));
        return this;
    }

    GroupFixture heartbeats(String member, long connection) {
        apply(core.heartbeat(
                new Heartbeat(new MemberStreamId(GROUP, member, connection), Optional.empty(), Optional.empty()),
                now()));
        return this;
    }

    GroupFixture subscribes(String member, long connection, Subscription subscription) {
        apply(core.heartbeat(
                new Heartbeat(
                        new MemberStreamId(GROUP, member, connection), Optional.empty(), Optional.of(subscription)),
                now()));
        return this;
    }

    GroupFixture disconnects(String member, long connection) {
        core.disconnected(new MemberStreamId(GROUP, member, connection), now());
        return this;
    }

    GroupFixture leaves(String member, long connection, boolean releaseInstanceId) {
        apply(core.leave(new MemberStreamId(GROUP, member, connection), releaseInstanceId, now()));
        return this;
    }

    /** The last assignment sent on a connection, as "orders[0, 1] bills[0]". */
    String assigned(long connection) {
        List<String> texts = new ArrayList<>();
        assignments.get(connection).topics().stream()
                .sorted((one, other) -> other.topic().compareTo(one.topic()))
                .forEach(topic -> texts.add(topic.topic() + topic.partitions()));
        return String.join(" ", texts);
    }

    int epoch(long connection) {
        return assignments.get(connection).memberEpoch();
    }

    GroupDescription described() {
        return ((Accepted<GroupDescription>) core.describe(GROUP).result()).value();
    }

    GroupState state() {
        return described().state();
    }

    Decision<List<OffsetResult>> commits(String member, int epoch, OffsetCommit.Entry... entries) {
        return apply(core.commit(new OffsetCommit(GROUP, member, epoch, List.of(entries)), now()));
    }

    Decision<List<OffsetResult>> commitsAsKafka(String member, int epoch, OffsetCommit.Entry... entries) {
        return apply(
                core.commit(OffsetCommit.ofKafka(GROUP, member, Optional.empty(), epoch, List.of(entries)), now()));
    }

    static OffsetCommit.Entry offset(String topic, int partition, long offset) {
        return new OffsetCommit.Entry(
                new NamedTopic(topic, Optional.empty()), partition, OptionalLong.of(offset), OptionalInt.of(4), "mark");
    }

    /** The committed offset of a partition, or -1. */
    long committed(String topic, int partition) {
        Decision<List<FetchedOffset>> decision = core.fetchOffsets(GROUP, List.of(partitions(topic, partition)));
        return ((Accepted<List<FetchedOffset>>) decision.result())
                .value().stream().mapToLong(FetchedOffset::offset).findFirst().orElse(-1);
    }

    static FlotillaError rejection(Decision<?> decision) {
        assertThat(decision.result()).isInstanceOf(Rejected.class);
        return ((Rejected<?>) decision.result()).error();
    }

    static <R> R accepted(Decision<R> decision) {
        assertThat(decision.result()).isInstanceOf(Accepted.class);
        return ((Accepted<R>) decision.result()).value();
    }

    /** The error code of the whole request; empty if it is accepted. */
    static String code(Decision<?> decision) {
        return decision.result() instanceof Rejected<?> rejected
                ? rejected.error().code().name()
                : "";
    }

    /** The error code of each entry; empty for one that succeeded. */
    static List<String> codes(Decision<List<OffsetResult>> decision) {
        return accepted(decision).stream().map(result -> code(result.error())).toList();
    }

    static String code(Optional<FlotillaError> error) {
        return error.map(present -> present.code().name()).orElse("");
    }

    /** Decodes records to text, for comparison. */
    static List<String> state(Collection<CoordinatorRecord> records) {
        return records.stream()
                .map(record -> GroupRecordSerde.decode(record).orElseThrow().toString())
                .toList();
    }

    <R> Decision<R> apply(Decision<R> decision) {
        log.addAll(decision.records());
        for (MemberNotification notification : decision.notifications()) {
            if (notification instanceof MemberNotification.Assigned assigned) {
                assignments.put(notification.connection(), assigned.assignment());
            } else if (notification instanceof MemberNotification.Ended end) {
                ended.put(notification.connection(), end.error());
            } else if (notification instanceof MemberNotification.Responded responded) {
                responses.put(notification.connection(), responded.response());
            }
        }
        return decision;
    }
}
