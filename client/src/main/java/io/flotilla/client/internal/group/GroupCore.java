package io.flotilla.client.internal.group;

import io.flotilla.model.id.Endpoint;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Drives a client's coordinator lookup, membership, offset commits and offset fetches. Owned by the client's loop. */
public final class GroupCore {
    private final CoordinatorSearch search;
    private final Membership membership;
    private final OffsetCommits commits;
    private final CommittedOffsets offsets;

    /**
     * The group's dependencies.
     *
     * @param brokers all known brokers; never empty
     */
    public record Ports(
            GroupTransport transport,
            Supplier<List<Endpoint>> brokers,
            PollDeadline polls,
            Consumer<GroupSnapshot> announcements,
            RandomGenerator random) {}

    public GroupCore(GroupSettings settings, String memberId, Ports ports) {
        GroupTransport transport = ports.transport();
        RandomGenerator random = ports.random();
        this.search = new CoordinatorSearch(
                (broker, timeoutMs, listener) ->
                        transport.findCoordinator(broker, settings.group(), timeoutMs, listener),
                settings.pauses(),
                ports.brokers(),
                random);
        this.membership = new Membership(
                settings,
                memberId,
                new Membership.Ports(transport, search, ports.polls(), ports.announcements(), random));
        this.commits = new OffsetCommits(settings, new OffsetCommits.Ports(transport, search, membership, random));
        this.offsets = new CommittedOffsets(settings, transport, search, random);
    }

    public CoordinatorSearch coordinator() {
        return search;
    }

    public Membership membership() {
        return membership;
    }

    public OffsetCommits commits() {
        return commits;
    }

    public CommittedOffsets offsets() {
        return offsets;
    }

    /** Runs all due work. Returns nanoseconds until the next timer. */
    public long advance(long now) {
        long wait = membership.advance(now);
        wait = Math.min(wait, commits.advance(now));
        wait = Math.min(wait, offsets.advance(now));
        return Math.min(wait, search.advance(now));
    }

    /** Closes the stream without leaving the group. */
    public void close() {
        membership.close();
    }
}
