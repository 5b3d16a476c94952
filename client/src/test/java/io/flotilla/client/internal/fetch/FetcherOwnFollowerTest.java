package io.flotilla.client.internal.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.fetch.FetchTransport.FetchCommand;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A fetcher inside broker 2, which follows the partition that broker 1 leads. */
class FetcherOwnFollowerTest {
    private static final PartitionName PARTITION = new PartitionName("songs", 0);
    private static final TopicId ID = new TopicId(new UUID(0, 1));
    private static final Backoff.Limits PAUSES = new Backoff.Limits(1, 1);

    private final ScriptedWatch watch = new ScriptedWatch();
    private final SilentLeaders brokers = new SilentLeaders();
    private final FetchBuffer buffer = new FetchBuffer();
    private Fetcher fetcher;
    private long now;

    @BeforeEach
    void fetchFromTheStart() {
        var random = new SplittableRandom(1);
        var metadata = new MetadataFollower(watch, List.of(ScriptedWatch.BROKER), PAUSES, random);
        var lookup = new OffsetLookup(metadata, brokers, PAUSES, random);
        var settings = new FetchSettings(
                new FetchSettings.Sizes(1, 1_000, 20_000),
                500,
                FetchSettings.ResetPolicy.NONE,
                30_000,
                new FetchSettings.Pauses(PAUSES, PAUSES));
        fetcher = new Fetcher(
                settings, new Fetcher.Ports(metadata, brokers, buffer, lookup, random, partition -> OptionalInt.of(2)));
        fetcher.assign(PARTITION, 1, 0);
        advanceMs(1);
        watch.publish("songs", ID, 1, 0);
        advanceMs(1);
    }

    @Test
    void partitionThatLagsByOneFetchStaysWithTheLeader() {
        respond(10, 20);

        assertThat(nextFetch()).isEqualTo("10 from " + ScriptedWatch.BROKER);
    }

    @Test
    void backlogIsReadFromTheFollowerAndItsRestFromTheLeader() {
        respond(10, 100);
        assertThat(nextFetch()).isEqualTo("10 from " + ScriptedWatch.FOLLOWER);

        respond(50, 90);
        assertThat(nextFetch()).isEqualTo("50 from " + ScriptedWatch.FOLLOWER);

        respond(90, 90);
        assertThat(nextFetch()).isEqualTo("90 from " + ScriptedWatch.BROKER);
    }

    @Test
    void followerWithoutRecordsIsLeftAloneForASecond() {
        respond(10, 100);
        brokers.respond(brokers.reads().get(0), null);
        advanceMs(1);

        respond(20, 100);
        assertThat(nextFetch()).isEqualTo("20 from " + ScriptedWatch.BROKER);

        advanceMs(1_000);
        respond(30, 100);
        respond(40, 100);
        assertThat(nextFetch()).isEqualTo("40 from " + ScriptedWatch.FOLLOWER);
    }

    @Test
    void followerErrorNeitherMovesNorFailsThePosition() {
        respond(10, 100);

        brokers.respond(brokers.reads().get(0), FlotillaError.notApplied(ErrorCode.OFFSET_OUT_OF_RANGE, "deleted"));
        advanceMs(1);

        assertThat(nextFetch()).isEqualTo("10 from " + ScriptedWatch.BROKER);
        assertThat(buffer.take()).isNull();
    }

    private void respond(long nextOffset, long endOffset) {
        FetchCommand fetch = brokers.reads().remove(0);
        ByteBuffer batch = FetcherPipeliningTest.batch(fetch.offset(), nextOffset);
        brokers.stream().onResponse(new FetchResult(fetch.correlationId(), batch, endOffset, null, true, -1));
        fetcher.consumed((FetchEvent.Region) buffer.take());
        advanceMs(1);
    }

    private String nextFetch() {
        return brokers.reads().get(0).offset() + " from " + brokers.lastBroker();
    }

    private void advanceMs(long millis) {
        now += TimeUnit.MILLISECONDS.toNanos(millis);
        fetcher.advance(now);
    }
}
