package io.flotilla.sim.group;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.ApiCalls;
import io.flotilla.sim.world.World;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A classic consumer in the group of the KIP-848 members; it rebalances cooperatively if its host id is even. The
 * classic protocol has no topic ids, so its ownership is checked only for topics that have not been recreated.
 */
final class MigratingConsumer extends KafkaMember {
    private static final String PROTOCOL = "round-robin";
    private static final int SESSION_MS = 4_000;

    private final GroupChecker checker;
    private final Set<PartitionId> believed = new TreeSet<>();
    private Map<String, List<Integer>> owned = Map.of();
    private String memberId = "";
    private int idsRequested;
    private @Nullable Generation generation;
    private boolean synced;

    MigratingConsumer(ClientContext context, GroupChecker checker, MemberId id) {
        super(context, id);
        this.checker = checker;
    }

    @Override
    void step() {
        MemberIdentity self = identity();
        if (generation == null) {
            join();
        } else if (!synced) {
            var sync = new ClassicSync(self, generation.id(), Optional.empty(), Optional.empty(), assign(generation));
            long sentNanos = nowNanos();
            client.call(
                    api -> api.kafka().sync(id.group(), sync, CALLER),
                    response -> onSynced(response, sentNanos),
                    this::onError);
        } else {
            int number = generation.id();
            client.call(
                    api -> api.kafka().heartbeat(id.group(), self, number, CALLER),
                    accepted -> stepWithin(1_000),
                    this::onError);
        }
    }

    private void join() {
        if (id.host() % 2 != 0) {
            own(Map.of());
        }
        var member = new ClassicMember(
                memberId,
                Optional.empty(),
                new ClassicMember.Client("", ""),
                SESSION_MS,
                5_000,
                List.of(new ClassicMember.Protocol(PROTOCOL, subscription())),
                ByteString.EMPTY);
        var join = new ClassicJoin(ConsumerProtocol.TYPE, member, id + "." + idsRequested++, true, true);
        client.call(api -> api.kafka().join(id.group(), join, CALLER), this::onJoined, this::onError);
    }

    /** Encodes a version 1 subscription without user data. Owned partitions have the encoding of an assignment. */
    private ByteString subscription() {
        List<String> topics =
                context.names().stream().map(PartitionName::topic).distinct().toList();
        ByteBuffer bytes = ByteBuffer.allocate(1 << 10).putShort((short) 1).putInt(topics.size());
        topics.forEach(topic -> bytes.putShort((short) topic.length()).put(topic.getBytes(StandardCharsets.US_ASCII)));
        ByteString partitions = ConsumerProtocol.assignment(owned);
        return ByteString.copyFrom(bytes.putInt(-1).flip())
                .concat(partitions.substring(Short.BYTES, partitions.size() - Integer.BYTES));
    }

    private void onJoined(ClassicResponse response) {
        if (response instanceof ClassicResponse.Joined accepted) {
            generation = accepted.generation();
            memberId = accepted.memberId();
            synced = false;
        } else {
            memberId = ((ClassicResponse.MemberIdRequired) response).memberId();
        }
        stepWithin(100);
    }

    /** Assigns round-robin, skipping partitions that another member still owns. Empty unless this member leads. */
    private Map<String, ByteString> assign(Generation led) {
        Map<String, ByteString> assignments = new TreeMap<>();
        List<ClassicMember> members = led.members();
        for (int index = 0; index < members.size(); index++) {
            ClassicMember member = members.get(index);
            Map<String, List<Integer>> share = new TreeMap<>();
            for (int next = index; next < context.names().size(); next += members.size()) {
                PartitionName name = context.names().get(next);
                if (members.stream().noneMatch(other -> !other.equals(member) && owns(other, name))) {
                    share.computeIfAbsent(name.topic(), topic -> new ArrayList<>())
                            .add(name.partition());
                }
            }
            assignments.put(member.id(), ConsumerProtocol.assignment(share));
        }
        return assignments;
    }

    private static boolean owns(ClassicMember member, PartitionName name) {
        return ConsumerProtocol.subscription(member.metadata(PROTOCOL))
                .orElseThrow()
                .owned()
                .getOrDefault(name.topic(), List.of())
                .contains(name.partition());
    }

    private void onSynced(ClassicResponse response, long sentNanos) {
        if (nowNanos() - sentNanos >= SESSION_MS * World.MS) { // the member may have expired since
            onError(ErrorCode.REQUEST_TIMED_OUT);
            return;
        }
        Map<String, List<Integer>> next = ConsumerProtocol.plainPartitions(
                        ((ClassicResponse.Synced) response).assignment())
                .orElseThrow();
        boolean revoked = !names(next).containsAll(names(owned));
        own(next);
        synced = true;
        generation = revoked ? null : generation;
        stepWithin(1_000);
    }

    private void onError(ErrorCode code) {
        if (code == ErrorCode.UNKNOWN_MEMBER_ID || code == ErrorCode.ILLEGAL_GENERATION) {
            own(Map.of());
        }
        memberId = code == ErrorCode.UNKNOWN_MEMBER_ID ? "" : memberId;
        generation = code.mayPass() ? generation : null;
        stepWithin(300);
    }

    private void own(Map<String, List<Integer>> next) {
        owned = next;
        Set<PartitionId> checked = new TreeSet<>();
        names(next).forEach(name -> checker.checked(name).ifPresent(checked::add));
        believed.stream()
                .filter(each -> !checked.contains(each))
                .forEach(each -> checker.ends(id.group(), memberId, each));
        checked.stream()
                .filter(each -> !believed.contains(each))
                .forEach(each -> checker.begins(id.group(), memberId, each));
        believed.clear();
        believed.addAll(checked);
    }

    private static List<PartitionName> names(Map<String, List<Integer>> partitions) {
        return partitions.entrySet().stream()
                .flatMap(topic -> topic.getValue().stream().map(index -> new PartitionName(topic.getKey(), index)))
                .toList();
    }

    private MemberIdentity identity() {
        return new MemberIdentity(memberId, Optional.empty());
    }

    @Override
    public Set<PartitionId> reads() {
        Set<PartitionId> partitions = new TreeSet<>();
        names(owned).forEach(name -> checker.find(name).ifPresent(partitions::add));
        return partitions;
    }

    @Override
    public void kill() {
        super.kill();
        own(Map.of());
    }

    @Override
    ApiCalls.Request<List<Optional<FlotillaError>>> leaveRequest() {
        own(Map.of());
        List<MemberIdentity> self = List.of(identity());
        return api -> api.kafka().leave(id.group(), self, CALLER);
    }
}
