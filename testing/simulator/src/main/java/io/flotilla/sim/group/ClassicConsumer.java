package io.flotilla.sim.group;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.ApiCalls;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A member of a classic group; static if its host id is even. As the group leader, it gives every member the same
 * assignment: the number of a {@link GenerationsFence.Plan}. It sometimes commits with an earlier generation, as a slow
 * worker thread would.
 */
final class ClassicConsumer extends KafkaMember {
    private final GenerationsFence fence;
    private final Optional<String> instanceId;
    private String memberId = "";
    private int idsRequested;
    private ClassicResponse.@Nullable Joined joined;
    private GenerationsFence.@Nullable Plan plan;
    private GenerationsFence.@Nullable Plan earlierPlan;

    ClassicConsumer(ClientContext context, GenerationsFence fence, MemberId id) {
        super(context, id);
        this.fence = fence;
        this.instanceId = Optional.of("instance-" + id.host()).filter(name -> id.host() % 2 == 0);
    }

    /** Its current assignment, if any. */
    Optional<GenerationsFence.Plan> plan() {
        return Optional.ofNullable(plan);
    }

    @Override
    void step() {
        if (joined == null) {
            join();
        } else if (plan == null) {
            sync(joined.generation());
        } else if (random.nextBoolean()) {
            commit(earlierPlan != null && random.nextInt(4) == 0 ? earlierPlan : plan);
        } else {
            MemberIdentity self = identity();
            int generation = plan.generation();
            client.call(
                    api -> api.kafka().heartbeat(id.group(), self, generation, CALLER),
                    accepted -> stepWithin(1_000),
                    this::onError);
        }
    }

    private MemberIdentity identity() {
        return new MemberIdentity(memberId, instanceId);
    }

    private void join() {
        var member = new ClassicMember(
                memberId,
                instanceId,
                new ClassicMember.Client("", ""),
                4_000,
                5_000,
                List.of(new ClassicMember.Protocol("plan", ByteString.EMPTY)),
                ByteString.EMPTY);
        var join = new ClassicJoin("simulated", member, id + "." + idsRequested++, true, true);
        client.call(api -> api.kafka().join(id.group(), join, CALLER), this::onJoined, this::onError);
    }

    private void onJoined(ClassicResponse response) {
        if (response instanceof ClassicResponse.Joined accepted) {
            joined = accepted;
            memberId = accepted.memberId();
        } else {
            memberId = ((ClassicResponse.MemberIdRequired) response).memberId();
        }
        stepWithin(100);
    }

    private void sync(Generation generation) {
        Map<String, ByteString> assignments = new TreeMap<>();
        ByteString made = fence.newPlan(generation, nowNanos());
        generation.members().forEach(member -> assignments.put(member.id(), made));
        var sync = new ClassicSync(identity(), generation.id(), Optional.empty(), Optional.empty(), assignments);
        long sentNanos = nowNanos();
        client.call(
                api -> api.kafka().sync(id.group(), sync, CALLER),
                response -> {
                    ByteString assignment = ((ClassicResponse.Synced) response).assignment();
                    plan = fence.onSynced(assignment, generation.id(), sentNanos, nowNanos());
                    stepWithin(1_000);
                },
                this::onError);
    }

    private void commit(GenerationsFence.Plan under) {
        var entry = new OffsetCommit.Entry(
                new NamedTopic(context.names().get(0).topic(), Optional.empty()),
                0,
                OptionalLong.of(0),
                OptionalInt.empty(),
                "");
        var commit = OffsetCommit.ofKafka(id.group(), memberId, instanceId, under.generation(), List.of(entry));
        boolean late = !under.equals(plan);
        long sentNanos = nowNanos();
        client.call(
                api -> api.commit(commit, null, CALLER),
                results -> {
                    fence.requireCurrent("a commit", under, sentNanos);
                    stepWithin(1_000);
                },
                code -> onError(late ? ErrorCode.REQUEST_TIMED_OUT : code));
    }

    private void onError(ErrorCode code) {
        if (!code.mayPass()) {
            boolean forgotten = code == ErrorCode.UNKNOWN_MEMBER_ID || code == ErrorCode.FENCED_INSTANCE_ID;
            memberId = forgotten ? "" : memberId;
            earlierPlan = forgotten ? null : plan;
            plan = null;
            joined = null;
        }
        stepWithin(300);
    }

    @Override
    ApiCalls.Request<List<Optional<FlotillaError>>> leaveRequest() {
        List<MemberIdentity> self = List.of(identity());
        return api -> api.kafka().leave(id.group(), self, CALLER);
    }

    @Override
    public Set<PartitionId> reads() {
        return Set.of();
    }
}
