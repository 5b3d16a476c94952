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
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each test starts with a grown fetch from offset 10 in flight to a distant leader. */
class FetcherPipeliningTest {
    private static final PartitionName PARTITION = new PartitionName("songs", 0);
    private static final TopicId ID = new TopicId(new UUID(0, 1));
    private static final Backoff.Limits PAUSES = new Backoff.Limits(1, 1);
    private static final FetchSettings.Sizes SIZES = new FetchSettings.Sizes(1, 1_000, 20_000, 16_000);
    private static final FlotillaError TIMEOUT = FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "timed out");

    private final ScriptedWatch watch = new ScriptedWatch();
    private final SilentLeaders leader = new SilentLeaders();
    private final FetchBuffer buffer = new FetchBuffer();
    private final List<Long> delivered = new ArrayList<>();
    private Fetcher fetcher;
    private long now;

    @BeforeEach
    void growTheFetch() {
        var random = new SplittableRandom(1);
        var metadata = new MetadataFollower(watch, List.of(ScriptedWatch.BROKER), PAUSES, random);
        var lookup = new OffsetLookup(metadata, leader, PAUSES, random);
        var settings = new FetchSettings(
                SIZES, 500, FetchSettings.ResetPolicy.NONE, 30_000, new FetchSettings.Pauses(PAUSES, PAUSES));
        fetcher = new Fetcher(settings, new Fetcher.Ports(metadata, leader, buffer, lookup, random));
        fetcher.assign(PARTITION, 1, 0);
        advance();
        watch.publish("songs", ID, 1, 0);
        advance();
        respond(0, 10);
        delivered.clear();
    }

    @Test
    void nextFetchIsSentBeforeTheResponseArrives() {
        announce(10, 20);
        assertThat(inFlight()).containsExactly(10L, 20L);
        respond(10, 20);
        assertThat(inFlight()).containsExactly(20L);
        respond(20, 30);
        assertThat(delivered).containsExactly(10L, 20L);
        assertThat(inFlight()).containsExactly(30L);
    }

    @Test
    void responseThatEndsEarlyLeavesNoGap() {
        announce(10, 20);
        respond(10, 15);
        announce(20, 30);
        respond(20, 30);
        assertThat(delivered).containsExactly(10L);
        assertThat(inFlight()).containsExactly(15L);
    }

    @Test
    void failedFetchLeavesNoGap() {
        announce(10, 20);
        leader.respond(fetchFrom(10), TIMEOUT);
        advance();
        respond(20, 30);
        assertThat(delivered).isEmpty();
        assertThat(inFlight()).containsExactly(10L);
    }

    @Test
    void responseThatOvertakesIsFetchedAgain() {
        announce(10, 20);
        respond(20, 30);
        respond(10, 20);
        assertThat(delivered).containsExactly(10L);
        assertThat(inFlight()).containsExactly(20L);
    }

    @Test
    void brokenStreamRepeatsBothFetches() {
        announce(10, 20);
        leader.reads().clear();
        leader.stream().broken(TIMEOUT);
        advance();
        advance();
        respond(10, 20);
        assertThat(inFlight()).containsExactly(20L);
    }

    @Test
    void newLeaderEpochAbandonsBothFetches() {
        announce(10, 20);
        watch.publish("songs", ID, 1, 1);
        advance();
        respond(10, 20);
        respond(20, 30);
        assertThat(delivered).isEmpty();
    }

    @Test
    void pausedPartitionIsNotFetchedAhead() {
        fetcher.pause(PARTITION, true);
        announce(10, 20);
        assertThat(inFlight()).containsExactly(10L);
    }

    @Test
    void fetchesShareTheBufferAndTheSmallestIsSentAlone() {
        int probes = 0;
        for (long offset = 10; offset < 50; offset++) {
            if (fetchFrom(offset).bytesMax() == SIZES.readMax()) {
                probes++;
                assertThat(fetchFrom(offset).announceNextOffset()).isFalse();
            } else {
                announce(offset, offset + 1);
                assertThat(leader.reads()).allMatch(fetch -> fetch.bytesMax() > SIZES.readMax());
            }
            assertThat(leader.reads().stream().mapToLong(FetchCommand::bytesMax).sum())
                    .isLessThan(SIZES.bufferMax());
            respond(offset, offset + 1);
        }
        assertThat(probes).isEqualTo(1);
    }

    private void announce(long offset, long nextOffset) {
        assertThat(fetchFrom(offset).announceNextOffset()).isTrue();
        leader.stream().onNextOffset(fetchFrom(offset).correlationId(), nextOffset);
        advance();
    }

    private void respond(long offset, long nextOffset) {
        FetchCommand fetch = fetchFrom(offset);
        leader.reads().remove(fetch);
        leader.stream()
                .onResponse(new FetchResult(fetch.correlationId(), batch(offset, nextOffset), 1_000, null, true, -1));
        if (buffer.take() instanceof FetchEvent.Region region) {
            delivered.add(offset);
            fetcher.consumed(region);
        }
        advance();
    }

    static ByteBuffer batch(long offset, long nextOffset) {
        RecordBatch.Builder batch = RecordBatch.newBuilder();
        RecordBatch.getDescriptor()
                .getFields()
                .forEach(field -> batch.setField(field, field.getDefaultValue())); // a stored batch omits none
        batch.setBaseOffset(offset).setLastOffsetDelta((int) (nextOffset - offset - 1));
        return ByteBuffer.wrap(
                RecordBatches.newBuilder().addBatches(batch).build().toByteArray());
    }

    private FetchCommand fetchFrom(long offset) {
        return leader.reads().get(inFlight().indexOf(offset));
    }

    private List<Long> inFlight() {
        return leader.reads().stream().map(FetchCommand::offset).toList();
    }

    private void advance() {
        now += TimeUnit.MILLISECONDS.toNanos(50);
        fetcher.advance(now);
    }
}
