package io.flotilla.client.fake;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.AssignedTopic;
import io.flotilla.proto.v1.GroupAssignment;
import io.flotilla.proto.v1.GroupHeartbeat;
import io.flotilla.proto.v1.GroupPartitions;
import io.flotilla.proto.v1.JoinHeartbeat;
import io.flotilla.proto.v1.JoinHello;
import io.flotilla.proto.v1.JoinResponse;
import io.flotilla.proto.v1.OffsetToCommit;
import io.flotilla.proto.v1.Subscription;
import io.flotilla.proto.v1.TopicRef;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A fake consumer group with an even, sticky assignment. A partition is reassigned only after its owner has released
 * it. Sessions never expire. Guarded by the cluster's lock.
 */
final class FakeGroup {
    private final FakeCluster cluster;
    private final Map<String, Member> members = new TreeMap<>();
    private final Map<Partition, OffsetToCommit> committed = new TreeMap<>();
    private int epoch;

    record Partition(String topic, int partition) implements Comparable<Partition> {
        @Override
        public int compareTo(Partition other) {
            int byTopic = topic.compareTo(other.topic);
            return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
        }
    }

    private static final class Member {
        private final JoinHello hello;
        private Subscription subscription;
        private @Nullable StreamObserver<JoinResponse> stream;
        private final TreeSet<Partition> owned = new TreeSet<>();
        private TreeSet<Partition> target = new TreeSet<>();
        private TreeSet<Partition> sent = new TreeSet<>();
        private int epoch;

        Member(JoinHello hello) {
            this.hello = hello;
            this.subscription = hello.getSubscription();
        }
    }

    FakeGroup(FakeCluster cluster) {
        this.cluster = cluster;
    }

    void hello(JoinHello hello, StreamObserver<JoinResponse> stream) {
        if (cluster.loading) {
            end(stream, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
            return;
        }
        Member known = members.get(hello.getMemberId());
        boolean taken = hello.hasInstanceId()
                && members.values().stream()
                        .anyMatch(other ->
                                other != known && other.hello.getInstanceId().equals(hello.getInstanceId()));
        if (taken) {
            end(stream, ErrorCode.UNRELEASED_INSTANCE_ID);
            return;
        }
        if (hello.getMemberEpoch() > 0) {
            if (known == null || known.epoch != hello.getMemberEpoch()) {
                end(stream, ErrorCode.FENCED_MEMBER_EPOCH);
                return;
            }
            known.stream = stream;
            own(known, hello.getOwnedList());
            sendAssignment(known);
            return;
        }
        Member fresh = new Member(hello);
        fresh.stream = stream;
        members.put(hello.getMemberId(), fresh);
        rebalance();
        sendAssignment(fresh);
    }

    void heartbeat(String memberId, JoinHeartbeat heartbeat, StreamObserver<JoinResponse> stream) {
        Member member = members.get(memberId);
        if (member == null || member.stream != stream) {
            end(stream, ErrorCode.UNKNOWN_MEMBER_ID);
            return;
        }
        stream.onNext(JoinResponse.newBuilder()
                .setHeartbeat(GroupHeartbeat.newBuilder().setMemberEpoch(member.epoch))
                .build());
        if (heartbeat.hasSubscription()) {
            member.subscription = heartbeat.getSubscription();
            rebalance();
        }
        if (heartbeat.hasOwned()) {
            own(member, heartbeat.getOwned().getPartitionsList());
            sendChangedAssignments();
        }
    }

    private static void own(Member member, List<GroupPartitions> owned) {
        member.owned.clear();
        owned.forEach(topic -> topic.getPartitionsList()
                .forEach(number ->
                        member.owned.add(new Partition(topic.getTopic().getName(), number))));
    }

    void leave(String memberId) {
        if (members.remove(memberId) != null) {
            rebalance();
        }
    }

    void streamEnded(String memberId, StreamObserver<JoinResponse> stream) {
        Member member = members.get(memberId);
        if (member != null && member.stream == stream) {
            member.stream = null;
        }
    }

    void coordinatorMoved() {
        for (Member member : members.values()) {
            StreamObserver<JoinResponse> stream = member.stream;
            member.stream = null;
            if (stream != null) {
                end(stream, ErrorCode.NOT_COORDINATOR);
            }
        }
    }

    void fence() {
        List<Member> fenced = new ArrayList<>(members.values());
        members.clear();
        for (Member member : fenced) {
            if (member.stream != null) {
                end(member.stream, ErrorCode.FENCED_MEMBER_EPOCH);
            }
        }
    }

    int memberCount() {
        return members.size();
    }

    private static void end(StreamObserver<JoinResponse> stream, ErrorCode code) {
        stream.onNext(JoinResponse.newBuilder()
                .setError(Errors.toMessage(FlotillaError.notApplied(code, "rejected by the fake group")))
                .build());
        stream.onCompleted();
    }

    /** Recomputes the target assignment, moving as few partitions as possible. */
    void rebalance() {
        epoch++;
        TreeSet<Partition> free = new TreeSet<>();
        cluster.topics.values().forEach(topic -> {
            for (int number = 0; number < topic.partitions().size(); number++) {
                if (members.values().stream().anyMatch(member -> wants(member, topic.name()))) {
                    free.add(new Partition(topic.name(), number));
                }
            }
        });
        int most = members.isEmpty() ? 0 : (free.size() + members.size() - 1) / members.size();
        for (Member member : members.values()) {
            TreeSet<Partition> kept = new TreeSet<>();
            for (Partition partition : member.target) {
                if (kept.size() < most && wants(member, partition.topic()) && free.remove(partition)) {
                    kept.add(partition);
                }
            }
            member.target = kept;
        }
        for (Partition partition : free) {
            members.values().stream()
                    .filter(member -> wants(member, partition.topic()))
                    .min((one, other) -> Integer.compare(one.target.size(), other.target.size()))
                    .ifPresent(member -> member.target.add(partition));
        }
        sendChangedAssignments();
    }

    private static boolean wants(Member member, String topic) {
        return member.subscription.getTopicsList().contains(topic)
                || (member.subscription.hasRegex() && topic.matches(member.subscription.getRegex()));
    }

    private void sendChangedAssignments() {
        for (Member member : members.values()) {
            if (!assignable(member).equals(member.sent) || member.epoch == 0) {
                sendAssignment(member);
            }
        }
    }

    /** The member's target assignment without the partitions that other members have not yet released. */
    private TreeSet<Partition> assignable(Member member) {
        TreeSet<Partition> assignable = new TreeSet<>(member.target);
        members.values().stream().filter(other -> other != member).forEach(other -> {
            assignable.removeAll(other.owned);
            TreeSet<Partition> onItsWay = new TreeSet<>(other.sent);
            onItsWay.removeAll(other.owned);
            assignable.removeAll(onItsWay);
        });
        return assignable;
    }

    private void sendAssignment(Member member) {
        StreamObserver<JoinResponse> stream = member.stream;
        if (stream == null) {
            return;
        }
        member.sent = assignable(member);
        member.epoch = Math.max(member.epoch, epoch);
        GroupAssignment.Builder assignment = GroupAssignment.newBuilder()
                .setMemberEpoch(member.epoch)
                .setPending(member.sent.isEmpty() && !member.target.isEmpty())
                .setHeartbeatIntervalMs(100)
                .setSessionTimeoutMs(cluster.sessionTimeoutMs);
        Map<String, AssignedTopic.Builder> topics = new TreeMap<>();
        member.sent.forEach(partition -> topics.computeIfAbsent(
                        partition.topic(), name -> AssignedTopic.newBuilder().setTopic(topic(name)))
                .addPartitions(partition.partition()));
        topics.values().forEach(assignment::addTopics);
        stream.onNext(JoinResponse.newBuilder().setAssignment(assignment).build());
    }

    TopicRef topic(String name) {
        FakeCluster.FakeTopic topic = cluster.topics.get(name);
        TopicRef.Builder ref = TopicRef.newBuilder().setName(name);
        return topic == null ? ref.build() : ref.setId(Ids.bytes(topic.id())).build();
    }

    /** Applies a commit. Returns the error if it is rejected, otherwise null. */
    @Nullable
    FlotillaError commit(String memberId, int memberEpoch, List<OffsetToCommit> offsets) {
        Member member = members.get(memberId);
        if (memberId.isEmpty() ? !members.isEmpty() : member == null) {
            return FlotillaError.notApplied(ErrorCode.UNKNOWN_MEMBER_ID, "no member '" + memberId + "'");
        }
        if (member != null && memberEpoch < member.epoch) {
            return FlotillaError.notApplied(ErrorCode.STALE_MEMBER_EPOCH, "epoch " + memberEpoch);
        }
        offsets.stream()
                .filter(offset -> cluster.find(offset.getTopic()) != null)
                .forEach(offset ->
                        committed.put(new Partition(offset.getTopic().getName(), offset.getPartition()), offset));
        return null;
    }

    @Nullable
    OffsetToCommit committed(Partition partition) {
        return committed.get(partition);
    }

    long committed(String topic, int partition) {
        OffsetToCommit offset = committed(new Partition(topic, partition));
        return offset == null ? -1 : offset.getOffset();
    }

    void removeOffsets(String topic) {
        committed.keySet().removeIf(partition -> partition.topic().equals(topic));
    }
}
