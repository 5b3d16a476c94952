package io.flotilla.sim.mirror;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.MirrorServiceGrpc;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.source.SourceGroup;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An operator who calls PromoteMirror on random brokers, from before the source's applications stop until it has
 * succeeded twice. A difference is removed or accepted only once a response names it, so one that the brokers overlook
 * is still there when they promote.
 */
final class Cutover {
    static final int HOST = ModelSource.HOST + 3;

    private static final long TIMEOUT_NANOS = 20 * World.SECOND;
    private static final int SUCCESSES = 2;

    private enum Plan {
        /** Stops the source's applications, but leaves their transactions open and their members in the groups. */
        STOP,
        /** Accepts that they still run. */
        ACCEPT,
        /** Forces the promotion, stops them, and repeats it without force. */
        FORCE
    }

    private final ClientContext context;
    private final ClusterView cluster;
    private final ModelSource source;
    private final MirroredTopic copy;
    private final PromotionVerified invariant;
    private final Runnable stopApplications;
    private final StubClient client;
    private final Random random;
    private final Set<String> accepted = new TreeSet<>();
    private Plan plan;
    private long dueNanos;

    /** The group of which a consumer is tried on the copy. */
    private final Optional<SourceGroup> tried;

    private boolean trialEnded;

    /** Empty during the faults. */
    private List<Integer> healed = List.of();

    private boolean verifiable = true;
    private int successes;
    private String lastFailure = "none";

    Cutover(
            ClientContext context,
            ClusterView cluster,
            ModelSource source,
            MirroredTopic copy,
            PromotionVerified invariant,
            Runnable stopApplications) {
        this.context = context;
        this.cluster = cluster;
        this.source = source;
        this.copy = copy;
        this.invariant = invariant;
        this.stopApplications = stopApplications;
        this.client = new StubClient(context.wire(), context.bootstrap(), HOST, "cutover");
        this.random = client.random();
        this.plan = List.of(Plan.STOP, Plan.STOP, Plan.STOP, Plan.ACCEPT, Plan.FORCE, Plan.FORCE)
                .get(random.nextInt(6));
        this.dueNanos = random.nextInt(4) == 0 ? Long.MAX_VALUE : random.nextLong(20, 50) * World.SECOND;
        this.tried = random.nextInt(3) == 0
                ? Optional.empty()
                : Optional.of(source.groups().get(0));
        client.within(5_000, this::commitHere);
        client.within(20_000, this::promote);
    }

    /** From now on, only an unavailable partition justifies force. */
    void finish(List<Integer> brokers, boolean available) {
        healed = brokers;
        verifiable = available;
        plan = available ? Plan.STOP : Plan.FORCE;
        dueNanos = 0;
    }

    Optional<String> unfinished() {
        return successes >= SUCCESSES || (!verifiable && copy.isPromoted())
                ? Optional.empty()
                : Optional.of("the promotion has succeeded " + successes + " times; last failure: " + lastFailure);
    }

    private void commitHere() {
        if (tried.isEmpty() || trialEnded || unfinished().isEmpty()) {
            return;
        }
        if (copy.image().isPresent()) {
            int partition = random.nextInt(2);
            var request = CommitOffsetsRequest.newBuilder().setGroup(tried.get().id());
            request.addOffsetsBuilder()
                    .setPartition(partition)
                    .setOffset(copy.history(partition).trueHighWatermark())
                    .setMetadata(MirrorOffsets.OWN)
                    .getTopicBuilder()
                    .setName(ModelSource.TOPIC);
            var call = client.call(GroupsServiceGrpc.getCommitOffsetsMethod(), "trial", response -> {}, error -> {});
            send(call, request.build());
        }
        client.within(2_000, this::commitHere);
    }

    private void promote() {
        if (unfinished().isEmpty()) {
            return;
        }
        List<Integer> brokers = cluster.controller().image().brokers().all().stream()
                .filter(broker -> !broker.fenced())
                .map(broker -> broker.brokerId())
                .filter(id -> healed.isEmpty() ? cluster.node(id).running() : healed.contains(id))
                .toList();
        if (!source.isListed() || copy.image().isEmpty() || brokers.isEmpty()) {
            client.within(1_000, this::promote);
            return;
        }
        if (copy.isPromoted() || isDue(Plan.STOP)) {
            stopApplications.run();
        }
        var request = PromoteMirrorRequest.newBuilder()
                .setName(MirrorOperator.NAME)
                .setTopics(random.nextInt(3) == 0 ? ModelSource.TOPIC : "")
                .setForce(isDue(Plan.FORCE) && !copy.isPromoted())
                .addAllAccept(accepted)
                .addAllAccept(isDue(Plan.ACCEPT) ? List.of("records", "transaction", "members", "offsets") : List.of())
                .setListDifferences(random.nextInt(8) > 0)
                .build();
        PromotionVerified.Call checked = invariant.begin(request);
        var response = new AtomicReference<>(PromoteMirrorResponse.getDefaultInstance());
        var call = client.call(
                context.bootstrap().indexOf(Node.clientEndpoint(brokers.get(random.nextInt(brokers.size())))),
                MirrorServiceGrpc.getPromoteMirrorMethod(),
                "cutover",
                response::set,
                error -> context.world().at(0, () -> onClose(checked, response.get(), error)));
        send(call, request);
    }

    private <Q> void send(StubClient.Call<Q> call, Q request) {
        call.send(request);
        call.halfClose();
        client.process().at(TIMEOUT_NANOS, call::cancel);
    }

    private void onClose(PromotionVerified.Call call, PromoteMirrorResponse response, Optional<FlotillaError> status) {
        Optional<FlotillaError> error =
                response.hasError() ? Optional.of(Errors.ofMessage(response.getError())) : status;
        context.world()
                .trace()
                .say(
                        "cutover",
                        "accepted %s: %s",
                        accepted,
                        error.map(FlotillaError::toString).orElse("promoted"));
        if (error.isPresent()) {
            call.failed(error.get());
            lastFailure = error.get().toString();
        } else {
            call.succeeded(response.getFindingsList());
            successes++;
        }
        boolean begun = isDue(plan) || copy.isPromoted();
        response.getFindingsList().stream()
                .filter(finding -> begun && finding.getBlocking())
                .map(MirrorFinding::getDifference)
                .filter(difference -> difference.contains(":"))
                .distinct()
                .forEach(this::resolve);
        client.within(begun ? 1_000 : 15_000, this::promote);
    }

    /** Before the promotion, accepts nothing that the mirror must repair by itself. */
    private void resolve(String difference) {
        String kind = difference.substring(0, difference.indexOf(':'));
        String name = difference.substring(kind.length() + 1);
        boolean ofTrial = tried.filter(group -> group.id().equals(name)).isPresent();
        boolean acceptable = ofTrial || kind.equals("transaction") || kind.equals("members");
        if (copy.isPromoted() || kind.equals("stopped") || (acceptable && random.nextInt(4) == 0)) {
            accepted.add(difference);
        } else if (kind.equals("transaction")) {
            source.partitions().forEach(log -> log.endTransaction(random.nextBoolean()));
        } else if (kind.equals("members")) {
            source.group(name).endTransaction(random.nextBoolean());
            source.group(name).setHasMembers(false);
        } else if (kind.equals("offsets")) {
            if (ofTrial) {
                endTrial(name);
            }
            resetTruncated(source.group(name));
        }
    }

    private void endTrial(String group) {
        trialEnded = true;
        var call = client.call(GroupsServiceGrpc.getDeleteGroupsMethod(), "trial", response -> {}, error -> {});
        send(call, DeleteGroupsRequest.newBuilder().addGroups(group).build());
    }

    private void resetTruncated(SourceGroup group) {
        for (int partition : MirroredTopic.PARTITIONS) {
            long end = source.partitions().get(partition).end();
            if (group.offset(partition).filter(commit -> commit.offset() > end).isPresent()) {
                group.commit(partition, end);
            }
        }
    }

    private boolean isDue(Plan wanted) {
        return plan == wanted && cluster.nowNanos() >= dueNanos;
    }
}
