package io.flotilla.sim.group;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.sim.client.ClientWiring;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Collection;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A proxy between a member and its coordinator that resends a commit, as after a lost response. It resends once the
 * member is in a later epoch, so the coordinator must reject the commit. Active in some runs only; confined to the
 * member's thread.
 */
final class RepeatingProxy implements GroupTransport {
    private static final int RUNS_ONE_IN = 3;
    private static final int PAUSE_MS_MAX = 500;

    private final OsProcess process;
    private final ClientWiring client;
    private final GroupTransport transport;
    private final Random random;
    private final boolean repeats;
    private @Nullable Request last;

    private record Request(Committer author, Map<GroupPartition, Committed> offsets) {}

    RepeatingProxy(OsProcess process, ClientWiring client, String memberId) {
        this.process = process;
        this.client = client;
        this.transport = client.groups();
        this.random = process.world().random("proxy of " + memberId);
        this.repeats = process.world().random("repeating proxies").nextInt(RUNS_ONE_IN) == 0;
    }

    @Override
    public void commit(
            Call call,
            Committer author,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener) {
        transport.commit(call, author, offsets, listener);
        Request before = last;
        last = new Request(author, offsets);
        if (repeats && before != null && before.author().memberEpoch() < author.memberEpoch()) {
            process.at(
                    random.nextInt(PAUSE_MS_MAX) * World.MS,
                    () -> client.thread()
                            .execute(() ->
                                    transport.commit(call, before.author(), before.offsets(), new IgnoredResponse())));
        }
    }

    private static final class IgnoredResponse implements ResponseListener<CommitErrors> {
        @Override
        public void onResponse(CommitErrors response) {}

        @Override
        public void failed(FlotillaError error) {}
    }

    @Override
    public void findCoordinator(Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener) {
        transport.findCoordinator(broker, group, timeoutMs, listener);
    }

    @Override
    public JoinStream join(Endpoint coordinator, JoinParams hello, JoinListener listener) {
        return transport.join(coordinator, hello, listener);
    }

    @Override
    public void fetchOffsets(
            Call call, Collection<GroupPartition> partitions, boolean renew, ResponseListener<Offsets> listener) {
        transport.fetchOffsets(call, partitions, renew, listener);
    }
}
