package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Failed;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Joined;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Synced;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Sends the requests of classic members. A JoinGroup or SyncGroup returns its id, which finds the response. */
abstract class ClassicClients {
    static final int SESSION_MS = 10_000;
    static final int REBALANCE_MS = 30_000;

    final GroupFixture group = GroupFixture.create();
    private long requests = 1_000;

    // What the next JoinGroup carries.
    String protocolType = "consumer";
    ByteString metadata = ByteString.EMPTY;
    int sessionMs = SESSION_MS;
    boolean canSkipAssignment = true;

    /** Generation 2, of the leader a and the follower b. */
    void stablePair(String followerInstance) {
        stable("a");
        join("b", "", followerInstance, "range");
        join("", "a", null, "range");
        sync("b", 2);
        sync("a", 2, "a", "b");
    }

    void heartbeatForTheRebalanceTimeout(int generation, String... ids) {
        for (int ms = 0; ms < REBALANCE_MS; ms += 5_000) {
            assertThat(generation().members()).hasSize(2);
            Stream.of(ids).forEach(id -> group.core().heartbeatClassic(GROUP, dynamic(id), generation, group.now()));
            group.after(5_000);
        }
    }

    List<String> leave(MemberIdentity... members) {
        return GroupFixture.accepted(group.apply(group.core().leaveClassic(GROUP, List.of(members), group.now())))
                .stream()
                .map(GroupFixture::code)
                .toList();
    }

    static MemberIdentity dynamic(String id) {
        return new MemberIdentity(id, Optional.empty());
    }

    Generation generation() {
        return group.described().classic().orElseThrow().generation();
    }

    List<String> members(long request) {
        return joined(request).generation().members().stream()
                .map(ClassicMember::id)
                .toList();
    }

    void stable(String id) {
        join(id, "", null, "range");
        sync(id, 1, id);
    }

    long join(String newId, String id, String instance, String... protocols) {
        var member = new ClassicMember(
                id,
                Optional.ofNullable(instance),
                new ClassicMember.Client("client", "host"),
                sessionMs,
                REBALANCE_MS,
                Stream.of(protocols)
                        .map(name -> new ClassicMember.Protocol(name, metadata))
                        .toList(),
                ByteString.EMPTY);
        var join = new ClassicJoin(protocolType, member, newId, newId.equals("pending"), canSkipAssignment);
        return sent(group.core().joinClassic(GroupFixture.GROUP, join, ++requests, group.now()));
    }

    long sync(String id, int generation, String... assignees) {
        Map<String, ByteString> assignments = new TreeMap<>();
        Stream.of(assignees).forEach(each -> assignments.put(each, ByteString.copyFromUtf8("for " + each)));
        return sync(new ClassicSync(dynamic(id), generation, Optional.empty(), Optional.empty(), assignments));
    }

    long sync(ClassicSync sync) {
        return sent(group.core().syncClassic(GroupFixture.GROUP, sync, ++requests, group.now()));
    }

    long sent(Decision<Optional<ClassicResponse>> decision) {
        if (group.apply(decision).result() instanceof Decision.Accepted<Optional<ClassicResponse>> accepted) {
            accepted.value().ifPresent(response -> group.responses.put(requests, response));
        } else {
            group.responses.put(requests, new Failed(GroupFixture.rejection(decision)));
        }
        return requests;
    }

    ErrorCode heartbeat(String id, int generation) {
        var member = new MemberIdentity(id, Optional.empty());
        return GroupFixture.rejection(
                        group.core().heartbeatClassic(GroupFixture.GROUP, member, generation, group.now()))
                .code();
    }

    ErrorCode staticHeartbeat(String id, int generation) {
        var member = new MemberIdentity(id, Optional.of("pod-0"));
        return GroupFixture.rejection(
                        group.core().heartbeatClassic(GroupFixture.GROUP, member, generation, group.now()))
                .code();
    }

    ErrorCode commit(String id, int generation) {
        return GroupFixture.rejection(group.commits(id, generation, GroupFixture.offset("orders", 0, 9)))
                .code();
    }

    Joined joined(long request) {
        return (Joined) group.responses.get(request);
    }

    String assignment(long request) {
        return ((Synced) group.responses.get(request)).assignment().toStringUtf8();
    }

    ErrorCode error(long request) {
        return ((Failed) group.responses.get(request)).error().code();
    }
}
