package io.flotilla.broker.storage.cleaner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** A deleted value does not outlive its tombstone, even if its batch would grow past the size limit without it. */
class OversizedRewriteTest {
    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int RECORDS = 2_000;
    private static final byte[] DELETED_KEY = "k0".getBytes(UTF_8);

    private final OffsetMap latest = new OffsetMap(10);

    OversizedRewriteTest() {
        latest.put(ByteBuffer.wrap(DELETED_KEY), RECORDS);
    }

    /** A batch just below the limit. Its first record is the deleted value, and its second a tombstone. */
    private static BatchView fullBatch() {
        byte[][] values = new byte[RECORDS][];
        Arrays.fill(values, new byte[1]);
        values[1] = null;
        values[2] =
                new byte[BatchLayout.BASE_ENTRY_BYTES - Batches.kafka(values).remaining() - 50];
        return at(0, Batches.kafka(values));
    }

    private static BatchView at(long offset, ByteBuffer batch) {
        BatchPatch.assign(Batches.view(batch), offset, 0, NOW_MS);
        return Batches.view(batch);
    }

    private static CompactionFilter cleaning(OffsetMap keys, long nowMs, boolean keepEncoding) {
        var scope = new CompactionFilter.Scope(0, Long.MAX_VALUE, nowMs, nowMs, 1_000, Long.MAX_VALUE, 0);
        return new CompactionFilter(keys, scope, offset -> false, keepEncoding);
    }

    private static BatchView retained(CompactionFilter filter, BatchView batch) {
        ByteBuffer result = filter.filter(batch, AbortedTransactions.NONE);
        assertThat(result).isNotNull();
        return Batches.view(result);
    }

    @Test
    void valueIsRemovedIfOnlyTheDeleteHorizonDoesNotFit() {
        assertThat(retained(cleaning(latest, NOW_MS, true), fullBatch()).recordCount())
                .isEqualTo(RECORDS - 1);
    }

    @Test
    void tombstoneOfAValueThatCannotBeRemovedNeverExpires() {
        var first = cleaning(latest, NOW_MS, false);
        var tombstone = new RecordBatchBuilder(Codec.NONE, 0).add(NOW_MS, DELETED_KEY, null);
        assertThat(retained(first, fullBatch()).recordCount()).isEqualTo(RECORDS);
        BatchView cleaned = retained(first, at(RECORDS, tombstone.build()));

        var later = cleaning(new OffsetMap(10), 2 * NOW_MS, false);

        assertThat(retained(later, cleaned).recordCount()).isOne();
    }
}
