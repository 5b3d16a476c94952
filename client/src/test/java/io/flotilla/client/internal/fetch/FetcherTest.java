package io.flotilla.client.internal.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FetcherTest {
    private static final PartitionName SONGS_0 = new PartitionName("songs", 0);
    private static final TopicId ID = new TopicId(new UUID(0, 1));
    private static final TopicId NEXT_ID = new TopicId(new UUID(0, 2));
    private static final Backoff.Limits PAUSES = new Backoff.Limits(20, 1_000);

    private final ScriptedWatch watches = new ScriptedWatch();
    private final SilentLeaders leaders = new SilentLeaders();
    private final SplittableRandom random = new SplittableRandom(1);
    private final MetadataFollower metadata =
            new MetadataFollower(watches, List.of(ScriptedWatch.BROKER), PAUSES, random);
    private final FetchBuffer buffer = new FetchBuffer();
    private final Fetcher fetcher = new Fetcher(
            new FetchSettings(
                    new FetchSettings.Sizes(1, 1_000, 10_000),
                    500,
                    FetchSettings.ResetPolicy.EARLIEST,
                    30_000,
                    new FetchSettings.Pauses(PAUSES, PAUSES)),
            new Fetcher.Ports(metadata, leaders, buffer, new OffsetLookup(metadata, leaders, PAUSES, random), random));
    private long now;

    private void after(long ms) {
        now += TimeUnit.MILLISECONDS.toNanos(ms);
        fetcher.advance(now);
    }

    private void led(int leaderEpoch) {
        watches.publish("songs", ID, 1, leaderEpoch);
    }

    /** The watch stays open but delivers nothing, as if its broker were partitioned from the controller. */
    @Test
    void metadataWithoutAssignedTopicIdIsSuspectedStale() {
        fetcher.await(SONGS_0, 1, NEXT_ID);
        after(0);
        led(0);
        fetcher.place(SONGS_0, 1, 7, Cursor.NO_EPOCH);
        after(1_000);
        after(1_000);

        assertThat(watches.probes()).isPositive();
        assertThat(leaders.reads()).as("fetches of the old topic id").isEmpty();
    }

    @Test
    void offsetLookupIsRetriedAfterServerError() {
        fetcher.assign(SONGS_0, 1, OffsetSpec.LATEST);
        after(0);
        led(0);
        after(0);
        leaders.queries().get(0).listener().failed(failure());
        after(0);
        after(2_000);

        assertThat(leaders.queries()).hasSize(2);
        leaders.queries().get(1).listener().found(new FoundOffset(9, -1, -1));
        assertThat(buffer.take()).isEqualTo(new FetchEvent.Positioned(SONGS_0, 1, 9, Cursor.NO_EPOCH));
    }

    @Test
    void epochLookupIsRetriedAfterServerError() {
        fetcher.await(SONGS_0, 1, null);
        fetcher.place(SONGS_0, 1, 7, 0);
        after(0);
        led(1);
        after(0);
        leaders.epochs().get(0).failed(failure());
        after(0);
        after(2_000);

        assertThat(leaders.epochs()).hasSize(2);
        leaders.epochs().get(1).ended(7);
        after(0);
        assertThat(leaders.reads()).hasSize(1);
    }

    @Test
    void metadataWatchMovesWhenOnePartitionIsMisroutedAlthoughAnotherSucceeds() {
        fetcher.assign(SONGS_0, 1, 0);
        fetcher.assign(new PartitionName("songs", 1), 1, 0);
        after(0);
        watches.publish("songs", ID, 2, 0);
        FlotillaError notLeader = FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "isolated");
        for (int i = 0; i < 40; i++) {
            after(100);
            List.copyOf(leaders.reads())
                    .forEach(read -> leaders.respond(read, read.where().partition() == 0 ? notLeader : null));
        }
        assertThat(watches.opened()).isEqualTo(2);
    }

    /** A transactional application seeks to its committed offsets after each abort. */
    @Test
    void metadataWatchLeavesAnIsolatedLeaderAlthoughTheConsumerKeepsSeeking() {
        fetcher.assign(SONGS_0, 1, 0);
        after(0);
        led(0);
        FlotillaError notLeader = FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "isolated");
        for (int i = 1; i <= 50; i++) {
            after(100);
            List.copyOf(leaders.reads()).forEach(read -> leaders.respond(read, notLeader));
            if (i % 10 == 0) {
                fetcher.assign(SONGS_0, i, 0);
            }
        }
        assertThat(watches.opened()).isEqualTo(2);
    }

    @Test
    void stalledPositionValidationMovesTheMetadataWatchToAnotherBroker() {
        fetcher.await(SONGS_0, 1, null);
        fetcher.place(SONGS_0, 1, 7, 0);
        assertWatchMoves();
    }

    @Test
    void stalledOffsetLookupMovesTheMetadataWatchToAnotherBroker() {
        fetcher.assign(SONGS_0, 1, OffsetSpec.LATEST);
        assertWatchMoves();
    }

    private void assertWatchMoves() {
        after(0);
        led(1);
        for (int i = 0; i < 50; i++) {
            after(100);
        }
        assertThat(watches.opened()).isEqualTo(2);
    }

    private static FlotillaError failure() {
        return FlotillaError.unknown(ErrorCode.UNKNOWN_SERVER_ERROR, "the call was cancelled");
    }
}
