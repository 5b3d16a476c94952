package io.flotilla.client.internal.group;

import io.flotilla.client.internal.group.GroupTransport.Offsets;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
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
    private final Set<Request> open = new LinkedHashSet<>();

    CommittedOffsets(
            GroupSettings settings, GroupTransport transport, CoordinatorSearch search, RandomGenerator random) {
        this.settings = settings;
        this.transport = transport;
        this.search = search;
        this.random = random;
    }

    /** One request, across its retries. */
    private final class Request extends CoordinatorCall implements GroupTransport.ResponseListener<Offsets> {
        private final List<GroupPartition> partitions;
        private final boolean renew;
        private final GroupTransport.ResponseListener<Offsets> listener;

        Request(
                Collection<GroupPartition> partitions,
                boolean renew,
                long timeoutMs,
                GroupTransport.ResponseListener<Offsets> listener) {
            super(search, new Backoff(settings.pauses(), random::nextDouble), timeoutMs);
            this.partitions = List.copyOf(partitions);
            this.renew = renew;
            this.listener = listener;
        }

        @Override
        protected void send(Endpoint coordinator, long timeoutMs) {
            transport.fetchOffsets(
                    new GroupTransport.Call(coordinator, settings.group(), timeoutMs), partitions, renew, this);
        }

        @Override
        public void onResponse(Offsets response) {
            if (open.remove(this)) {
                listener.onResponse(response);
            }
        }

        @Override
        protected void end(FlotillaError error) {
            if (open.remove(this)) {
                listener.failed(error);
            }
        }
    }

    /** Fetches committed offsets. Exactly one listener method is called, on the loop. */
    public void fetch(
            Collection<GroupPartition> partitions, long timeoutMs, GroupTransport.ResponseListener<Offsets> listener) {
        open.add(new Request(partitions, false, timeoutMs, listener));
    }

    /** As {@link #fetch}, and keeps the offsets from expiring. */
    public void renew(
            Collection<GroupPartition> partitions, long timeoutMs, GroupTransport.ResponseListener<Offsets> listener) {
        open.add(new Request(partitions, true, timeoutMs, listener));
    }

    long advance(long now) {
        long wait = CoordinatorCall.NEVER;
        for (Request request : new ArrayList<>(open)) {
            wait = Math.min(wait, request.advance(now));
        }
        return wait;
    }
}
