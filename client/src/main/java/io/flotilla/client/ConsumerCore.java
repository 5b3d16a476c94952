package io.flotilla.client;

import io.flotilla.client.internal.fetch.FetchBuffer;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.fetch.Fetcher;
import io.flotilla.client.internal.fetch.OffsetLookup;
import io.flotilla.client.internal.group.GroupCore;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupSnapshot;
import io.flotilla.client.internal.group.PollDeadline;
import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a consumer that run on its loop (the fetcher and, with group.id, the group), and the state that they
 * share with the application thread. Closed by its consumer.
 */
final class ConsumerCore {
    private static final long MS = 1_000_000;

    private final Clock clock;
    private final ClientEngine engine;
    private final FetchBuffer buffer = new FetchBuffer();
    private final MetadataFollower metadata;
    private final OffsetLookup lookup;
    private final Fetcher fetcher;
    private final @Nullable GroupCore group;
    private final PollDeadline polls;
    private volatile GroupSnapshot membership = GroupSnapshot.NONE;
    private volatile @Nullable Throwable crash;

    ConsumerCore(ConsumerConfig config) {

        this.clock = ClientWiring.clock();
        this.engine = new ClientEngine("flotilla-consumer", config.client(), new Body());
        RandomGenerator random = ClientWiring.random();
        this.metadata = engine.metadata(random);
        FetchTransport transport = engine.fetches(config.checkCrcs(), config.readCommitted());
        this.lookup = new OffsetLookup(metadata, transport, config.client().retryBackoff(), random);
        this.fetcher = new Fetcher(config.settings(), new Fetcher.Ports(metadata, transport, buffer, lookup, random));
        this.polls = new PollDeadline(
                config.group().map(GroupSettings::pollIntervalMsMax).orElse(0) * MS);
        this.group = config.group()
                .map(settings -> new GroupCore(
                        settings,
                        ClientWiring.memberId(),
                        new GroupCore.Ports(
                                engine.groups(), () -> engine.brokers(metadata), polls, this::publish, random)))
                .orElse(null);
    }

    /** Call once the consumer is fully constructed. */
    void start() {
        engine.start();
    }

    private void publish(GroupSnapshot snapshot) {
        membership = snapshot;
        buffer.signal();
    }

    /** Drives the fetcher and the group on the loop. */
    private final class Body implements ClientLoop.Body {
        private ClusterView seen = ClusterView.EMPTY;

        @Override
        public long advance(long nowNanos) {
            if (group != null) {
                if (!seen.equals(metadata.view())) {
                    seen = metadata.view();
                    group.coordinator().forgetIf(seen::isFenced);
                }
                metadata.dependOn(group.coordinator().cached().map(List::of).orElse(List.of()));
            }
            long wait = fetcher.advance(nowNanos);
            return group == null ? wait : Math.min(wait, group.advance(nowNanos));
        }

        @Override
        public void crashed(Throwable cause) {
            crash = cause;
            buffer.wakeup();
            closeOnLoop();
        }
    }

    private void closeOnLoop() {
        fetcher.close();
        if (group != null) {
            group.close();
        }
    }

    Clock clock() {
        return clock;
    }

    ClientLoop loop() {
        return engine.loop();
    }

    FetchBuffer buffer() {
        return buffer;
    }

    /** Loop thread only. */
    Fetcher fetcher() {
        return fetcher;
    }

    /** Loop thread only. */
    OffsetLookup lookup() {
        return lookup;
    }

    /** Empty without group.id. Any thread may call this, but only the loop may use the result. */
    Optional<GroupCore> group() {
        return Optional.ofNullable(group);
    }

    /** Like {@link #group}, but throws a FlotillaException with INVALID_GROUP_ID if group.id is not set. */
    GroupCore requireGroup() {
        GroupCore core = group;
        if (core == null) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_GROUP_ID,
                            "subscribing and committing offsets require a consumer group: set group.id")
                    .exception();
        }
        return core;
    }

    PollDeadline polls() {
        return polls;
    }

    /** The latest membership state published by the loop. */
    GroupSnapshot membership() {
        return membership;
    }

    /** Throws IllegalStateException once the loop has failed. */
    void throwIfCrashed() {
        Throwable cause = crash;
        if (cause != null) {
            throw new IllegalStateException("the consumer failed and is unusable", cause);
        }
    }

    boolean isCrashed() {
        return crash != null;
    }

    void close() {
        engine.close(this::closeOnLoop);
    }
}
