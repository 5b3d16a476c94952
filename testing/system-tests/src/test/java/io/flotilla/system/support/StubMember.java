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
import io.flotilla.testkit.internal.Await;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A group member that uses only generated stubs: a Join stream with heartbeats, and commits. When the stream breaks, it
 * rejoins with its epoch. It runs on the event loop of its {@link StubMembers}; public methods are thread-safe.
 */
public final class StubMember implements AutoCloseable {
    private static final long CALL_MS = 2_000;
    private static final long RETRY_MS = 50;

    private final Context context;
    private final String group;
    private final String id;
    private final TopicRef topic;
    private int heartbeatMs = 1_000;
    private @Nullable ManagedChannel channel;
    private @Nullable ClientCallStreamObserver<JoinRequest> stream;
    private boolean crashed;
    private final AtomicInteger errors = new AtomicInteger();
    private volatile int epoch;
    private volatile SortedSet<Integer> partitions = new TreeSet<>();
    private volatile boolean joined;
    private volatile long joinedAtNanos;
    private volatile long committedAtNanos;

    /** The shared event loop and clock, and the callback for a member that needs a coordinator lookup. */
    record Context(ScheduledExecutorService loop, Clock clock, Consumer<StubMember> needsCoordinator) {}

    public StubMember(Context context, String group, String id, String topic) {
        this.context = context;
        this.group = group;
        this.id = id;
        this.topic = TopicRef.newBuilder().setName(topic).build();
    }

    void begin() {
        context.loop().execute(() -> context.needsCoordinator().accept(this));
        scheduleHeartbeat();
    }

    public String group() {
        return group;
    }

    /** Whether the current coordinator has sent an assignment. */
    public boolean isJoined() {
        return joined;
    }

    public SortedSet<Integer> partitions() {
        return partitions;
    }

    /** When the member last received the first assignment of a stream. */
    public long joinedAtNanos() {
        return joinedAtNanos;
    }

    /** When the last commit was acknowledged; 0 before the first, and while one is in flight. */
    public long committedAtNanos() {
        return committedAtNanos;
    }

    public String id() {
        return id;
    }

    public int epoch() {
        return epoch;
    }

    /** The number of Join streams that have ended, plus the errors received on them. */
    public int errors() {
        return errors.get();
    }

    /** Cancels the stream without leaving the group, and never rejoins. */
    public void crash() {
        schedule(
                () -> {
                    crashed = true;
                    closeChannel();
                },
                0);
    }

    /** Commits an offset, retrying until it is acknowledged. */
    public void commit(int partition, long offset) {
        commitAsync(partition, offset);
        Await.until(id + " commits " + offset, Duration.ofSeconds(30), () -> committedAtNanos != 0);
    }

    /** Like {@link #commit}, but returns at once; see {@link #committedAtNanos}. */
    public void commitAsync(int partition, long offset) {
        committedAtNanos = 0;
        schedule(() -> tryToCommit(partition, offset), 0);
    }

    private void commitLater(int partition, long offset) {
        schedule(() -> tryToCommit(partition, offset), RETRY_MS);
    }

    private void tryToCommit(int partition, long offset) {
        ManagedChannel to = channel;
        if (to == null || !joined) {
            commitLater(partition, offset);
            return;
        }
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(id)
                .setMemberEpoch(epoch)
                .addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .setOffset(offset))
                .build();
        GroupsServiceGrpc.newStub(to)
                .withDeadlineAfter(CALL_MS, TimeUnit.MILLISECONDS)
                .commitOffsets(request, new StreamObserver<>() {
                    @Override
                    public void onNext(CommitOffsetsResponse response) {
                        if (response.getResultsList().stream().noneMatch(result -> result.hasError())) {
                            committedAtNanos = context.clock().nanos();
                        } else {
                            commitLater(partition, offset);
                        }
                    }

                    @Override
                    public void onError(Throwable failure) {
                        commitLater(partition, offset);
                    }

                    @Override
                    public void onCompleted() {}
                });
    }

    /** Opens a Join stream to the coordinator, with the current epoch and partitions. */
    void connect(String endpoint) {
        closeChannel();
        ManagedChannel to = ManagedChannelBuilder.forTarget(endpoint)
                .usePlaintext()
                .directExecutor()
                .build();
        channel = to;
        var requests = GroupsServiceGrpc.newStub(to).join(new Responses());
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

    private void scheduleHeartbeat() {
        schedule(
                () -> {
                    scheduleHeartbeat();
                    send(JoinHeartbeat.getDefaultInstance());
                },
                heartbeatMs);
    }

    private void send(JoinHeartbeat heartbeat) {
        ClientCallStreamObserver<JoinRequest> to = stream;
        if (to != null && joined) {
            to.onNext(JoinRequest.newBuilder().setHeartbeat(heartbeat).build());
        }
    }

    private void onAssignment(GroupAssignment assignment) {
        SortedSet<Integer> assigned = new TreeSet<>();
        assignment.getTopicsList().forEach(each -> assigned.addAll(each.getPartitionsList()));
        if (!joined) {
            joinedAtNanos = context.clock().nanos();
        }
        partitions = assigned;
        epoch = assignment.getMemberEpoch();
        heartbeatMs = assignment.getHeartbeatIntervalMs();
        joined = true;
        send(JoinHeartbeat.newBuilder()
                .setOwned(OwnedPartitions.newBuilder().addAllPartitions(owned()))
                .build());
    }

    private void ended(ClientCallStreamObserver<JoinRequest> ended) {
        if (stream == ended) {
            stream = null;
            joined = false;
            errors.incrementAndGet();
            if (!crashed) {
                context.needsCoordinator().accept(this);
            }
        }
    }

    /** Forwards the responses of one stream to the event loop. */
    private final class Responses implements ClientResponseObserver<JoinRequest, JoinResponse> {
        private @Nullable ClientCallStreamObserver<JoinRequest> requestStream;

        @Override
        public void beforeStart(ClientCallStreamObserver<JoinRequest> requests) {
            requestStream = requests;
            stream = requests;
        }

        @Override
        public void onNext(JoinResponse response) {
            if (response.hasHeartbeat()) {
                return;
            }
            schedule(
                    () -> {
                        if (response.hasAssignment()) {
                            onAssignment(response.getAssignment());
                            return;
                        }
                        errors.incrementAndGet();
                        if (response.getError().getReason().endsWith("MEMBER_EPOCH")
                                || response.getError().getReason().equals("UNKNOWN_MEMBER_ID")) {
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
            ClientCallStreamObserver<JoinRequest> which = requestStream;
            if (which != null) {
                schedule(() -> ended(which), 0);
            }
        }
    }

    private void schedule(Runnable task, long delayMs) {
        if (!context.loop().isShutdown()) {
            var unused = context.loop().schedule(task, delayMs, TimeUnit.MILLISECONDS);
        }
    }

    private void closeChannel() {
        ManagedChannel old = channel;
        if (old != null) {
            old.shutdownNow();
        }
    }

    /** Call after the event loop has stopped. */
    @Override
    public void close() {
        closeChannel();
    }

    @Override
    public String toString() {
        return id + " in epoch " + epoch + " with " + partitions + " after " + errors + " errors";
    }
}
