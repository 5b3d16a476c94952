package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.SenderStory.Attempt;
import io.flotilla.client.internal.batch.SenderStory.Sent;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The leader rejects a batch for its size or for one record, while others are queued and in flight. */
class BatchSplitTest {
    private static final int LIMIT = 2_000;

    private final List<Sent> sent = new ArrayList<>();
    private final List<PendingRecord.Content> contents = new ArrayList<>();
    private final Map<Long, Integer> nextSequences = new HashMap<>(Map.of(1L, 1));

    /** Each record's timestamp is its index. */
    private final List<Long> log = new ArrayList<>();

    private SenderStory story = new SenderStory(Map.of(), 1);

    @ParameterizedTest
    @CsvSource({"none, true", "none, false", "lz4, true", "gzip, false"})
    void everyRecordIsStoredOnceAndInOrder(String codec, boolean inMetadata) throws InterruptedException {
        story = new SenderStory(Map.of("compression.type", codec, "retries", "1"), 1);
        offer(1_000, 300);
        story.after(10);
        if (inMetadata) {
            story.topicConfig("max.message.bytes", String.valueOf(LIMIT));
        }
        serve();

        assertThat(log).isEqualTo(LongStream.range(0, 1_000).boxed().toList());
        assertThat(sent).map(Sent::offset).isEqualTo(log);
    }

    @ParameterizedTest
    @CsvSource({"none", "zstd"})
    void onlyARecordAboveTheLimitFails(String codec) throws InterruptedException {
        story = new SenderStory(Map.of("compression.type", codec), 1);
        offer(70, 300);
        offer(1, LIMIT);
        offer(200, 300);
        serve();

        assertThat(sent.remove(70).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(log).hasSize(270).isSorted().doesNotHaveDuplicates();
        assertThat(sent).map(Sent::offset).isSorted();
    }

    @Test
    void batchInDoubtThatWasNotAppendedIsStored() throws InterruptedException {
        offer(20, 300);
        story.after(10).attempts();
        story.streamBreaks();
        serve();

        assertThat(sent).map(Sent::offset).isEqualTo(log);
    }

    @Test
    void batchInDoubtThatWasAppendedIsNotStoredAgain() throws InterruptedException {
        offer(20, 300);
        append(story.after(10).attempts().get(0).batch());
        story.streamBreaks();
        serve();

        assertThat(log).hasSize(20);
        assertThat(sent).map(Sent::outcome).containsOnly(Outcome.UNKNOWN);
    }

    @Test
    void withoutRetriesARejectedBatchDoesNotFollowLaterOnes() throws InterruptedException {
        story = new SenderStory(Map.of("enable.idempotence", "false", "retries", "0"), 1);
        offer(20, 300);

        story.reject(story.after(10).attempts().get(0), ErrorCode.MESSAGE_TOO_LARGE);

        assertThat(story.after(1_000).attempts()).isEmpty();
        assertThat(sent).map(Sent::outcome).containsOnly(Outcome.NOT_APPLIED);
    }

    @ParameterizedTest
    @CsvSource({"INVALID_RECORD", "INVALID_TIMESTAMP"})
    void invalidRecordInAGrownBatchFailsNoMoreThanABatchOfTheDefaultSize(ErrorCode code) throws InterruptedException {
        offer(10_000, 300);

        serve(1 << 20, code, batch -> {
            RecordReader first = RecordReader.of(batch);
            return first.next() && first.timestampMs() <= 9_000 && first.timestampMs() + batch.recordCount() > 9_000;
        });

        assertThat(sent.get(9_000).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(10_000 - log.size()).isBetween(1, 16_384 / 300);
        assertThat(log).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void withoutIdempotenceTheValidRecordsOfABatchDoNotFollowLaterOnes() throws InterruptedException {
        story = new SenderStory(Map.of("acks", "1"), 1);
        offer(2_000, 5);
        story.reject(story.after(10).attempts().get(0), ErrorCode.INVALID_RECORD);

        assertThat(sent.get(0).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void unsentBatchIsSplitWithoutARejection() throws InterruptedException {
        offer(20, 300);
        story.after(0).topicConfig("max.message.bytes", String.valueOf(LIMIT));

        assertThat(story.after(10).attempts())
                .isNotEmpty()
                .allMatch(attempt -> attempt.batch().sizeBytes() <= LIMIT);
    }

    private void offer(int records, int valueBytes) throws InterruptedException {
        for (int i = 0; i < records; i++) {
            var value = new byte[valueBytes];
            new Random(i / 2).nextBytes(value);
            var header = new RecordHeader("é" + i, i % 2 == 0 ? null : ByteBuffer.wrap(value, 0, i % 5));
            var content = new PendingRecord.Content(i % 2 == 0 ? null : new byte[i % 3], value, List.of(header));
            contents.add(content);
            sent.add(story.offer(0, sent.size(), content));
        }
    }

    private void serve() {
        serve(LIMIT, ErrorCode.MESSAGE_TOO_LARGE, batch -> batch.sizeBytes() > LIMIT);
    }

    private void serve(int bytesMax, ErrorCode rejection, Predicate<BatchView> rejected) {
        while (!sent.stream().allMatch(Sent::isDone)) {
            for (Attempt attempt : story.after(10).attempts()) {
                if (rejected.test(attempt.batch())) {
                    story.reject(attempt, rejection);
                } else if (attempt.sequence() != nextSequences.getOrDefault(attempt.producerId(), 0)) {
                    story.reject(attempt, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
                } else {
                    assertThat(BatchValidator.validate(
                                    attempt.command().entries().get(0), bytesMax))
                            .isInstanceOf(BatchValidator.Valid.class);
                    story.acknowledge(attempt, append(attempt.batch()));
                }
            }
        }
    }

    private long append(BatchView batch) {
        nextSequences.put(batch.producerId(), batch.baseSequence() + batch.recordCount());
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            PendingRecord.Content content = contents.get((int) record.timestampMs());
            assertThat(record.keyBytes()).isEqualTo(content.key());
            assertThat(record.valueBytes()).isEqualTo(content.value());
            assertThat(record.headers()).isEqualTo(content.headers());
            log.add(record.timestampMs());
        }
        return log.size() - (long) batch.recordCount();
    }
}
