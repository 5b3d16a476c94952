package io.flotilla.client.internal.group;

import io.flotilla.client.internal.group.GroupTransport.Offsets;
import io.flotilla.client.internal.routing.Backoff;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Fetches committed offsets from the coordinator, retrying until the timeout. Owned by the client's loop. */
public final class CommittedOffsets {
    private final GroupSettings settings;
    private final GroupTransport transport;
    private final CoordinatorSearch search;
    private final RandomGenerator random;
    private final Set<Inquiry> open = new LinkedHashSet<>();

    CommittedOffsets(
            GroupSettings settings, GroupTransport transport, CoordinatorSearch search, RandomGenerator random) {
        this.settings = settings;
        this.transport = transport;
        this.search = search;
        this.random = random;
    }

    /** One request, across its retries. */
    private final class Inquiry extends CoordinatorCall implements GroupTransport.AnswerListener<Offsets> {
        private final List<GroupPartition> partitions;
        private final boolean renew;
        private final GroupTransport.AnswerListener<Offsets> asker;

        Inquiry(
                Collection<GroupPartition> partitions,
                boolean renew,
                long timeoutMs,
                GroupTransport.AnswerListener<Offsets> asker) {
            super(search, new Backoff(settings.pauses(), random), timeoutMs);
            this.partitions = List.copyOf(partitions);
            this.renew = renew;
            this.asker = asker;
        }

        @Override
        void ask(Endpoint coordinator, long timeoutMs) {
            transport.fetchOffsets(
                    new GroupTransport.Call(coordinator, settings.group(), timeoutMs), partitions, renew, this);
        }

        @Override
        public void answered(Offsets answer) {
            if (open.remove(this)) {
                asker.answered(answer);
            }
        }

        @Override
        public void failed(FlotillaError error) {
            if (error.code().mayPass()) {
                again(error);
            } else {
                end(error);
            }
        }

        @Override
        void end(FlotillaError error) {
            if (open.remove(this)) {
                asker.failed(error);
            }
        }
    }

    /** Fetches committed offsets. Exactly one listener method is called, on the loop. */
    public void ask(
            Collection<GroupPartition> partitions, long timeoutMs, GroupTransport.AnswerListener<Offsets> asker) {
        open.add(new Inquiry(partitions, false, timeoutMs, asker));
    }

    /** As {@link #ask}, and keeps the offsets from expiring. */
    public void renew(
            Collection<GroupPartition> partitions, long timeoutMs, GroupTransport.AnswerListener<Offsets> listener) {
        open.add(new Inquiry(partitions, true, timeoutMs, listener));
    }

    long advance(long now) {
        long wait = CoordinatorCall.NEVER;
        for (Inquiry inquiry : new ArrayList<>(open)) {
            wait = Math.min(wait, inquiry.advance(now));
        }
        return wait;
    }
}
