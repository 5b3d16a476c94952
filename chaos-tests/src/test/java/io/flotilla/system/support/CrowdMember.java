package io.flotilla.system.support;

import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.GroupAssignment;
import io.flotilla.proto.v1.GroupPartitions;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.JoinHeartbeat;
import io.flotilla.proto.v1.JoinHello;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.flotilla.proto.v1.OffsetToCommit;
import io.flotilla.proto.v1.OwnedPartitions;
import io.flotilla.proto.v1.Subscription;
import io.flotilla.proto.v1.TopicRef;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of a {@link MemberCrowd}: a connection to its coordinator, a Join stream, heartbeats when they are due, and
 * a commit when it is told to. Its crowd's loop owns it; what tests read may be read by any thread.
 */
public final class CrowdMember implements AutoCloseable {
    private static final long CALL_MS = 2_000;
    private static final long RETRY_MS = 50;

    private final Place place;
    private final String group;
    private final String id;
    private final TopicRef topic;
    private int heartbeatMs = 1_000;
    private @Nullable ManagedChannel channel;
    private @Nullable ClientCallStreamObserver<JoinRequest> stream;
    private int epoch;
    private volatile SortedSet<Integer> partitions = new TreeSet<>();
    private volatile boolean joined;
    private volatile long joinedAtNanos;
    private volatile long committedAtNanos;

    /**
     * Where it lives.
     *
     * @param lost told of a member that has no stream and needs its coordinator
     */
    record Place(ScheduledExecutorService loop, Clock clock, Consumer<CrowdMember> lost) {}

    public CrowdMember(Place place, String group, int number, String topic) {
        this.place = place;
        this.group = group;
        this.id = group + "-member-" + number;
        this.topic = TopicRef.newBuilder().setName(topic).build();
    }

    void begin() {
        place.loop().execute(() -> place.lost().accept(this));
        beatLater();
    }

    public String group() {
        return group;
    }

    /** Its coordinator, the present one, has answered its hello. */
    public boolean isJoined() {
        return joined;
    }

    public SortedSet<Integer> partitions() {
        return partitions;
    }

    /** When its coordinator last answered its hello. */
    public long joinedAtNanos() {
        return joinedAtNanos;
    }

    /** When its last commit was acknowledged; 0 while none was, or one is under way. */
    public long committedAtNanos() {
        return committedAtNanos;
    }

    /** Commits an offset of its first partition until that is acknowledged. */
    public void commit(long offset) {
        committedAtNanos = 0;
        place.loop().execute(() -> tryToCommit(offset));
    }

    private void commitLater(long offset) {
        schedule(() -> tryToCommit(offset), RETRY_MS);
    }

    private void tryToCommit(long offset) {
        ManagedChannel to = channel;
        if (to == null || !joined || partitions.isEmpty()) {
            commitLater(offset);
            return;
        }
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(id)
                .setMemberEpoch(epoch)
                .addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(topic)
                        .setPartition(partitions.first())
                        .setOffset(offset))
                .build();
        GroupsServiceGrpc.newStub(to)
                .withDeadlineAfter(CALL_MS, TimeUnit.MILLISECONDS)
                .commitOffsets(request, new StreamObserver<>() {
                    @Override
                    public void onNext(CommitOffsetsResponse answer) {
                        if (answer.getResultsList().stream().noneMatch(result -> result.hasError())) {
                            committedAtNanos = place.clock().nanos();
                        } else {
                            commitLater(offset);
                        }
                    }

                    @Override
                    public void onError(Throwable failure) {
                        commitLater(offset);
                    }

                    @Override
                    public void onCompleted() {}
                });
    }

    // ---- the stream; on the loop ---------------------------------------------------------------------------------

    /** Its coordinator is found: says hello there, with its epoch if it has one. */
    public void connect(String endpoint) {
        closeChannel();
        ManagedChannel to = ManagedChannelBuilder.forTarget(endpoint)
                .usePlaintext()
                .directExecutor()
                .build();
        channel = to;
        var requests = GroupsServiceGrpc.newStub(to).join(new Answers());
        requests.onNext(JoinRequest.newBuilder()
                .setHello(JoinHello.newBuilder()
                        .setGroup(group)
                        .setMemberId(id)
                        .setMemberEpoch(epoch)
                        .setSubscription(Subscription.newBuilder().addTopics(topic.getName()))
                        .addAllOwned(owned()))
                .build());
    }

    private List<GroupPartitions> owned() {
        return partitions.isEmpty()
                ? List.of()
                : List.of(GroupPartitions.newBuilder()
                        .setTopic(topic)
                        .addAllPartitions(partitions)
                        .build());
    }

    private void beatLater() {
        schedule(
                () -> {
                    beatLater();
                    say(JoinHeartbeat.getDefaultInstance());
                },
                heartbeatMs);
    }

    private void say(JoinHeartbeat heartbeat) {
        ClientCallStreamObserver<JoinRequest> to = stream;
        if (to != null && joined) {
            to.onNext(JoinRequest.newBuilder().setHeartbeat(heartbeat).build());
        }
    }

    private void take(GroupAssignment assignment) {
        SortedSet<Integer> given = new TreeSet<>();
        assignment.getTopicsList().forEach(each -> given.addAll(each.getPartitionsList()));
        if (!joined) {
            joinedAtNanos = place.clock().nanos();
        }
        partitions = given;
        epoch = assignment.getMemberEpoch();
        heartbeatMs = assignment.getHeartbeatIntervalMs();
        joined = true;
        say(JoinHeartbeat.newBuilder()
                .setOwned(OwnedPartitions.newBuilder().addAllPartitions(owned()))
                .build());
    }

    private void ended(ClientCallStreamObserver<JoinRequest> ended) {
        if (stream == ended) {
            stream = null;
            joined = false;
            place.lost().accept(this);
        }
    }

    /** Brings what one stream says to the loop. */
    private final class Answers implements ClientResponseObserver<JoinRequest, JoinResponse> {
        private @Nullable ClientCallStreamObserver<JoinRequest> mine;

        @Override
        public void beforeStart(ClientCallStreamObserver<JoinRequest> requests) {
            mine = requests;
            stream = requests;
        }

        @Override
        public void onNext(JoinResponse answer) {
            if (answer.hasHeartbeat()) {
                return;
            }
            schedule(
                    () -> {
                        if (answer.hasAssignment()) {
                            take(answer.getAssignment());
                        } else if (answer.getError().getReason().endsWith("MEMBER_EPOCH")
                                || answer.getError().getReason().equals("UNKNOWN_MEMBER_ID")) {
                            epoch = 0;
                            partitions = new TreeSet<>();
                        }
                    },
                    0);
        }

        @Override
        public void onError(Throwable failure) {
            end();
        }

        @Override
        public void onCompleted() {
            end();
        }

        private void end() {
            ClientCallStreamObserver<JoinRequest> which = mine;
            if (which != null) {
                schedule(() -> ended(which), 0);
            }
        }
    }

    private void schedule(Runnable task, long delayMs) {
        if (!place.loop().isShutdown()) {
            var unused = place.loop().schedule(task, delayMs, TimeUnit.MILLISECONDS);
        }
    }

    private void closeChannel() {
        ManagedChannel old = channel;
        if (old != null) {
            old.shutdownNow();
        }
    }

    /** After its loop has ended. */
    @Override
    public void close() {
        closeChannel();
    }
}
