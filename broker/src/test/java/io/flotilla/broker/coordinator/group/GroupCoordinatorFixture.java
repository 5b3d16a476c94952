package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberLease;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.broker.coordinator.runtime.Response;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.coordinator.runtime.ScriptedLog;
import io.flotilla.broker.coordinator.share.core.ShareHeartbeat;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.InternalTopic;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeSet;

/** A group coordinator on broker 1 with one shard, and the clients of one group. Each request runs the loop. */
final class GroupCoordinatorFixture {
    static final String GROUP = "billing";

    final RuntimeFixture broker = new RuntimeFixture(InternalTopic.OFFSETS);
    final ScriptedLog log = broker.log;
    final GroupQuota quota = GroupQuota.unlimited();
    private final GroupCoordinatorService coordinator = new GroupCoordinatorService(
            broker.ports(),
            GroupSettings::defaults,
            List.of(new UniformAssignor()),
            quota,
            new RecordingTransactionClient());
    private long connections;

    GroupCoordinatorFixture() {
        broker.listen(coordinator).elect(1);
    }

    /** Starts a new leader epoch on this broker, which loads the groups from the log. */
    GroupCoordinatorFixture failOver() {
        broker.elect(1);
        return this;
    }

    // ---- members -------------------------------------------------------------------------------------------------

    /** A member and its current stream. */
    record Member(String id, MemberStreamId from, RecordingStream stream) {}

    Member join(String id) {
        return join(id, 0);
    }

    Member reconnect(String id, int epoch) {
        return join(id, epoch);
    }

    private Member join(String id, int epoch) {
        Member member = new Member(id, new MemberStreamId(GROUP, id, ++connections), new RecordingStream());
        JoinParams join = new JoinParams(
                GROUP,
                id,
                epoch,
                Optional.empty(),
                Optional.empty(),
                new Subscription(new TreeSet<>(List.of("orders")), Optional.empty()),
                "",
                0,
                0,
                List.of(),
                new JoinParams.Peer(member.from().connection(), "test", "10.0.0.1"));
        send(() -> coordinator.join(join, CallContext.ANONYMOUS, member.stream()));
        return member;
    }

    GroupCoordinatorFixture heartbeat(Member member) {
        Heartbeat heartbeat = new Heartbeat(member.from(), Optional.empty(), Optional.empty());
        return send(() -> coordinator.heartbeat(heartbeat, member.stream()));
    }

    GroupCoordinatorFixture requestLease(Member member) {
        var lease = Optional.of(new MemberLease(2, 20, 500));
        Heartbeat heartbeat = new Heartbeat(member.from(), Optional.empty(), Optional.empty(), lease);
        return send(() -> coordinator.heartbeat(heartbeat, member.stream()));
    }

    /** Sends a heartbeat that changes the subscription to a pattern. */
    GroupCoordinatorFixture subscribe(Member member, String regex) {
        Subscription subscription = new Subscription(new TreeSet<>(), Optional.of(regex));
        Heartbeat heartbeat = new Heartbeat(member.from(), Optional.empty(), Optional.of(subscription));
        return send(() -> coordinator.heartbeat(heartbeat, member.stream()));
    }

    GroupCoordinatorFixture disconnect(Member member) {
        return send(() -> coordinator.disconnected(member.from()));
    }

    /** The classic Heartbeat of a member that the group does not have. */
    Response<Decision.Nothing> classicHeartbeat() {
        var member = new MemberIdentity("unknown", Optional.empty());
        return broker.call(response -> coordinator.submitHeartbeat(
                GROUP, (core, now) -> core.heartbeatClassic(GROUP, member, 1, now), response));
    }

    /** A classic Heartbeat that the group accepts. */
    Response<Decision.Nothing> acceptedHeartbeat() {
        return broker.call(response -> coordinator.submitHeartbeat(
                GROUP,
                (core, now) -> new Decision<>(
                        List.of(), new Decision.Accepted<>(Decision.Nothing.NOTHING), List.of(), List.of()),
                response));
    }

    Response<ShareHeartbeat.Result> shareHeartbeat(String member, int epoch, int sessionMs) {
        var heartbeat = new ShareHeartbeat(member, epoch, null, List.of("orders"), "test", "10.0.0.1");
        return broker.call(response -> coordinator.submitShare(
                GROUP, (shares, now) -> shares.heartbeat(GROUP, heartbeat, topic -> true, sessionMs, now), response));
    }

    // ---- offsets -------------------------------------------------------------------------------------------------

    Response<List<OffsetResult>> commit(long offset) {
        return commit("", 0, offset);
    }

    Response<List<OffsetResult>> commit(String member, int epoch, long offset) {
        OffsetCommit commit = new OffsetCommit(
                GROUP,
                member,
                epoch,
                List.of(new OffsetCommit.Entry(
                        new NamedTopic("orders", Optional.empty()),
                        0,
                        OptionalLong.of(offset),
                        OptionalInt.empty(),
                        "")));
        return broker.call(response -> coordinator.submit(GROUP, (core, now) -> core.commit(commit, now), response));
    }

    Response<List<FetchedOffset>> fetchOffsets() {
        return broker.call(
                response -> coordinator.submit(GROUP, (core, now) -> core.fetchOffsets(GROUP, List.of()), response));
    }

    // ---- time ----------------------------------------------------------------------------------------------------

    GroupCoordinatorFixture advanceMs(long ms) {
        broker.advanceMs(ms);
        return this;
    }

    private GroupCoordinatorFixture send(Runnable request) {
        request.run();
        return runLoop();
    }

    GroupCoordinatorFixture runLoop() {
        broker.runLoop();
        return this;
    }
}
