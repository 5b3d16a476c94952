package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.SenderStory.Attempt;
import io.flotilla.client.internal.batch.SenderStory.Sent;
import io.flotilla.model.error.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A producer that keeps its buffer full, and a broker that reads its stream at a fixed rate. */
@Tag("system")
class BacklogBatchesTest {
    private static final PendingRecord.Content RECORD = new PendingRecord.Content(null, new byte[4_000], List.of());
    private static final int FAST = 20_000_000;

    private final List<Integer> sizes = new ArrayList<>();
    private final Set<byte[]> lateArrays = Collections.newSetFromMap(new IdentityHashMap<>());
    private int retries;

    @ParameterizedTest
    @CsvSource({"1, none", "6, none", "6, lz4"})
    void backlogFillsBatchesToWhatAConsumerFetchesByDefault(int partitions, String codec) throws InterruptedException {
        produce(new SenderStory(Map.of("compression.type", codec), partitions), 150, FAST);

        assertThat(sizes).allMatch(bytes -> bytes < 1 << 20);
        assertThat(sizes.stream().filter(bytes -> bytes > 750_000).count()).isGreaterThan(60);
    }

    @Test
    void acksZeroNeitherWaitsForResponsesNorRetries() throws InterruptedException {
        var unacknowledged = new SenderStory(Map.of("acks", "0", "batch.size", "1"), 1);
        for (int i = 0; i < 20; i++) {
            var sent = unacknowledged.offer(0, i, new PendingRecord.Content(null, new byte[10], List.of()));
            unacknowledged.after(10);
            assertThat(sent.offset()).isEqualTo(-1);
        }

        unacknowledged.reject(unacknowledged.attempts().get(0), ErrorCode.OVERLOADED);
        unacknowledged.streamBreaks();

        assertThat(unacknowledged.after(5_000).attempts()).isEmpty();
    }

    @Test
    void recordAfterABacklogWaitsOnlyForItsLingerInASmallArray() throws InterruptedException {
        var story = new SenderStory(Map.of(), 1);
        produce(story, 50, FAST);
        story.send(1);

        assertThat(story.after(10).attempts().get(0).command().entries().get(0).array().length)
                .isLessThan(17_000);
    }

    @ParameterizedTest
    @CsvSource({"batch.size, 16384, 16384", "max.request.size, 100000, 100000", "buffer.memory, 1000000, 250000"})
    void configuredLimitIsNeverExceeded(String key, String value, int bytesMax) throws InterruptedException {
        produce(new SenderStory(Map.of(key, value), 1), 50, FAST);

        assertThat(Collections.max(sizes)).isBetween(bytesMax / 2, bytesMax);
    }

    /** A lowered max.message.bytes, or one invalid record, would fail all of a grown batch. */
    @ParameterizedTest
    @CsvSource({"acks", "retries"})
    void batchThatCannotBeResentDoesNotGrow(String key) throws InterruptedException {
        var story = new SenderStory(Map.of(key, "0"), 1);
        while (story.hasRoomFor(RECORD)) {
            story.offer(0, 0, RECORD);
        }
        int sent = 0;
        for (List<Attempt> attempts; !(attempts = story.after(10).attempts()).isEmpty(); sent += attempts.size()) {
            for (Attempt attempt : attempts) {
                assertThat(attempt.batch().uncompressedSize()).isLessThanOrEqualTo(16_384);
                story.acknowledge(attempt, 0);
            }
        }

        assertThat(sent).isGreaterThan(1_000);
    }

    @Test
    void batchesOfAQueueStayAtASixteenthOfTheBacklog() throws InterruptedException {
        produce(new SenderStory(Map.of(), 6).topicConfig("retention.share.groups", "workers"), 100, FAST);

        assertThat(Collections.max(sizes)).isLessThan(400_000);
    }

    @Test
    void topicsLimitIsNeverExceeded() throws InterruptedException {
        produce(new SenderStory(Map.of(), 1).topicConfig("max.message.bytes", "300000"), 50, FAST);

        assertThat(Collections.max(sizes)).isBetween(250_000, 300_000);
    }

    @ParameterizedTest
    @CsvSource({"1", "6", "14"})
    void grownArraysAreReusedAndFollowBufferMemory(int partitions) throws InterruptedException {
        produce(new SenderStory(Map.of("buffer.memory", "8000000"), partitions), 150, FAST);

        assertThat(lateArrays.stream().mapToLong(array -> array.length).sum()).isLessThan(2 * 8_000_000);
    }

    /** The lowest rates deliver a full buffer only just within the delivery timeout. */
    @ParameterizedTest
    @CsvSource({
        "1, 5, 30000, 120000, 320000", "6, 5, 30000, 120000, 350000", "6, 5, 30000, 120000, 900000",
        "30, 5, 30000, 120000, 400000", "1, 5, 5000, 120000, 320000", "6, 5, 2000, 120000, 5000000",
        "1, 5, 30000, 1200000, 32000", "1, 32, 30000, 120000, 320000"
    })
    void noRequestTimesOutUnderAQuota(int partitions, String inFlight, String requestMs, String deliveryMs, int rate)
            throws InterruptedException {
        var config = Map.of(
                "max.in.flight.requests.per.connection", inFlight,
                "request.timeout.ms", requestMs,
                "delivery.timeout.ms", deliveryMs);
        produce(new SenderStory(config, partitions), 100, rate);

        assertThat(retries).isZero();
    }

    @Test
    void quotaThatIsSetAtFullSpeedTimesNothingOutAndShrinksTheBatches() throws InterruptedException {
        produce(new SenderStory(Map.of(), 6), 200, FAST, 400_000);

        assertThat(retries).isZero();
        assertThat(sizes.subList(sizes.size() - 50, sizes.size())).allMatch(bytes -> bytes < 400_000);
    }

    /** Each rate applies to an equal share of the records. As a quota does, it allows a burst and a debt. */
    private void produce(SenderStory story, int megabytes, int... bytesPerSecond) throws InterruptedException {
        int records = megabytes * 250;
        List<Sent> sent = new ArrayList<>();
        Deque<Attempt> unread = new ArrayDeque<>();
        long tokens = bytesPerSecond[0];
        int streams = story.streamsOpened();
        int done = 0;
        while (done < records) {
            while (sent.size() < records && story.hasRoomFor(RECORD)) {
                sent.add(story.offer(sent.size() % story.partitions(), 0, RECORD));
            }
            if (story.after(10).streamsOpened() > streams) {
                streams = story.streamsOpened();
                retries++;
                unread.clear();
            }
            unread.addAll(story.attempts());
            int rate = bytesPerSecond[done * bytesPerSecond.length / records];
            tokens = Math.min(rate, tokens + rate / 100);
            while (tokens > 0 && !unread.isEmpty()) {
                Attempt attempt = unread.remove();
                sizes.add(attempt.batch().uncompressedSize());
                tokens -= attempt.batch().uncompressedSize();
                if (done > records / 2) {
                    lateArrays.add(attempt.command().entries().get(0).array());
                }
                story.acknowledge(attempt, 0);
            }
            while (done < sent.size() && sent.get(done).isDone()) {
                assertThat(sent.get(done++).offset()).isNotNegative();
            }
        }
    }
}
