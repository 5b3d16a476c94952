package io.flotilla.sim.group;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import java.util.Optional;

/** Commits one offset for a group without members, so that each of its coordinators could expire something. */
public final class IdleGroup {
    private static final int HOST = 461;
    private static final int RETRY_MS_MAX = 1_000;

    private final StubClient client;
    private final BrokerCalls calls;
    private final PartitionName partition;
    private final Runnable onCommitted;

    public IdleGroup(ClientContext context, Runnable onCommitted) {
        this.client = new StubClient(context.wire(), context.bootstrap(), HOST, "idle group");
        this.calls = new BrokerCalls(
                context.wire(), context.bootstrap(), client.process(), client.random(), any -> Optional.empty());
        this.partition = context.names().get(0);
        this.onCommitted = onCommitted;
    }

    /** Retries until the commit succeeds. */
    public void commit() {
        var request = CommitOffsetsRequest.newBuilder().setGroup("idle");
        request.addOffsetsBuilder()
                .setPartition(partition.partition())
                .getTopicBuilder()
                .setName(partition.topic());
        client.within(
                RETRY_MS_MAX,
                () -> calls.rpc(Optional.empty(), GroupsServiceGrpc.getCommitOffsetsMethod(), request.build())
                        .send(
                                response -> {
                                    if (response.getResults(0).hasError()) {
                                        commit();
                                    } else {
                                        onCommitted.run();
                                    }
                                },
                                error -> commit()));
    }
}
