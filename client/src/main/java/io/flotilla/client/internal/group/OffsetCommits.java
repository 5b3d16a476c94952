package io.flotilla.client.internal.group;

import io.flotilla.client.internal.group.GroupTransport.CommitErrors;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** Sends commits one at a time, so that a retry never overwrites a later commit. Owned by the client's loop. */
public final class OffsetCommits {
    /** The incarnation of a commit by a client that is not a member. */
    public static final int NO_INCARNATION = -1;

    private final GroupSettings settings;
    private final GroupTransport transport;
    private final CoordinatorSearch search;
    private final Membership membership;
    private final RandomGenerator random;
    private final Deque<Commit> queue = new ArrayDeque<>();

    /** Receives the errors of the partitions that were not committed. */
    public interface Listener {
        void ended(Map<GroupPartition, FlotillaError> failures);
    }

    record Ports(GroupTransport transport, CoordinatorSearch search, Membership membership, RandomGenerator random) {}

    OffsetCommits(GroupSettings settings, Ports ports) {
        this.settings = settings;
        this.transport = ports.transport();
        this.search = ports.search();
        this.membership = ports.membership();
        this.random = ports.random();
    }

    /** One commit, until every partition has succeeded or failed permanently. */
    private final class Commit extends CoordinatorCall implements GroupTransport.ResponseListener<CommitErrors> {
        private final int incarnation;
        private final Map<GroupPartition, Committed> open;
        private final Map<GroupPartition, FlotillaError> failures = new TreeMap<>();
        private final Listener listener;

        Commit(int incarnation, Map<GroupPartition, Committed> offsets, long timeoutMs, Listener listener) {
            super(search, new Backoff(settings.pauses(), random::nextDouble), timeoutMs);
            this.incarnation = incarnation;
            this.open = new TreeMap<>(offsets);
            this.listener = listener;
        }

        @Override
        protected void send(Endpoint coordinator, long timeoutMs) {
            Committer author = Committer.OUTSIDE;
            if (incarnation != NO_INCARNATION) {
                OptionalInt epoch = membership.epochIn(incarnation);
                if (epoch.isEmpty()) {
                    failed(FlotillaError.notApplied(
                            ErrorCode.UNKNOWN_MEMBER_ID,
                            "the member has lost its partitions, which may now be assigned to other members"));
                    return;
                }
                author = new Committer(membership.memberId(), epoch.getAsInt());
            }
            transport.commit(
                    new GroupTransport.Call(coordinator, settings.group(), timeoutMs), author, Map.copyOf(open), this);
        }

        @Override
        public void onResponse(CommitErrors response) {
            retry.onResponse(response);
            FlotillaError passing = null;
            for (GroupPartition partition : new TreeMap<>(open).keySet()) {
                FlotillaError error = response.errors().get(partition);
                if (error != null && !isReassigned(error) && isRetriable(error)) {
                    passing = passing == null || error.outcome() == Outcome.UNKNOWN ? error : passing;
                    continue;
                }
                open.remove(partition);
                if (error != null) {
                    failures.put(partition, retry.finalError(error));
                }
            }
            if (passing == null) {
                finish();
            } else {
                failed(passing);
            }
        }

        /** A stale epoch for a single partition means that the member no longer owns it, so a retry cannot succeed. */
        private static boolean isReassigned(FlotillaError error) {
            return error.code() == ErrorCode.STALE_MEMBER_EPOCH;
        }

        /** A member retries STALE_MEMBER_EPOCH, because its new epoch may be about to arrive. */
        @Override
        protected boolean isRetriable(FlotillaError error) {
            return switch (error.code()) {
                case STALE_MEMBER_EPOCH -> incarnation != NO_INCARNATION;
                case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID -> false;
                default -> error.code().mayPass();
            };
        }

        @Override
        protected void end(FlotillaError error) {
            open.keySet().forEach(partition -> failures.put(partition, error));
            open.clear();
            finish();
        }

        private void finish() {
            if (queue.remove(this)) {
                listener.ended(failures);
            }
        }
    }

    /**
     * Queues a commit. The listener is called once, on the loop.
     *
     * @param incarnation the member's incarnation; {@link #NO_INCARNATION} for a client that is not a member
     */
    public void commit(int incarnation, Map<GroupPartition, Committed> offsets, long timeoutMs, Listener listener) {
        queue.add(new Commit(incarnation, offsets, timeoutMs, listener));
    }

    long advance(long now) {
        long wait = CoordinatorCall.NEVER;
        Commit before = null;
        Commit head = queue.peek();
        while (head != null && head != before) {
            before = head;
            wait = head.advance(now);
            head = queue.peek();
        }
        return wait;
    }
}
