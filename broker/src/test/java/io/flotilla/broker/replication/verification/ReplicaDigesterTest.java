package io.flotilla.broker.replication.verification;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.broker.replication.partition.request.DigestRange;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.RestartableLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The digests with which replicas compare their stored bytes. */
class ReplicaDigesterTest {
    private static final int EPOCH = 3;

    private final RestartableLog one = new RestartableLog("one");
    private final RestartableLog other = new RestartableLog("other");

    private static void append(RestartableLog to, ByteBuffer batch) {
        ByteBuffer copy =
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
        BatchPatch.assign(BatchView.at(copy, 0), to.log().logEnd(), EPOCH, 1_000);
        to.log().appendAsFollower(copy, EPOCH);
    }

    private static ByteBuffer batch(String... values) {
        RecordBatchBuilder builder = new RecordBatchBuilder(Codec.NONE, 64);
        for (String value : values) {
            builder.add(1_000, null, value.getBytes(StandardCharsets.UTF_8));
        }
        return builder.build();
    }

    private static DigestReplicaResponse digest(RestartableLog of, long start, long end) {
        return ReplicaDigester.of(new DigestRange(of.log().view(), start, end, false), 0);
    }

    @Test
    void digestsAreEqualOnlyForEqualBatches() {
        for (RestartableLog log : List.of(one, other)) {
            append(log, batch("a", "b"));
        }
        append(one, batch("c"));
        append(other, batch("d"));
        assertThat(digest(one, 0, 2)).isEqualTo(digest(other, 0, 2));
        assertThat(digest(one, 0, 2).getCleaned()).isFalse();
        assertThat(digest(one, 0, 3).getSha256())
                .isNotEqualTo(digest(other, 0, 3).getSha256());
    }

    @Test
    void digestStopsAtItsByteLimitAndCanBeContinued() {
        append(one, batch("a"));
        append(one, batch("b", "c"));
        append(one, batch("d"));
        long first = digest(one, 0, 1).getBytes();

        DigestReplicaResponse piece =
                ReplicaDigester.of(new DigestRange(one.log().view(), 0, 4, false), first + 1);
        DigestReplicaResponse rest =
                ReplicaDigester.of(new DigestRange(one.log().view(), 3, 4, false), first + 1);

        assertThat(piece.getMore()).isTrue();
        assertThat(piece.getEndOffset()).isEqualTo(3);
        assertThat(piece.getSha256()).isEqualTo(digest(one, 0, 3).getSha256());
        assertThat(rest.getMore()).isFalse();
        assertThat(rest.getEndOffset()).isEqualTo(4);
    }

    @Test
    void batchThatSpansTheEndOfTheRangeIsDigested() {
        append(one, batch("a"));
        append(one, batch("b"));
        append(other, batch("a", "b"));
        assertThat(digest(other, 0, 1).getSha256())
                .isNotEqualTo(digest(one, 0, 1).getSha256());
    }

    @Test
    void digestFlagsACompactedRange() {
        append(one, batch("a", "b"));
        append(one, BatchRewrite.filler(BatchView.at(batch("c", "d"), 0), 1));
        assertThat(digest(one, 0, 2).getCleaned()).isFalse();
        assertThat(digest(one, 0, 4).getCleaned()).isTrue();
    }

    @Test
    void recordDigestsOfAKafkaBatchDoNotDependOnItsCompactionOrEncoding() {
        var converted = new RestartableLog("converted");
        ByteBuffer whole = Batches.kafka(null, new byte[] {1}, null, null);
        append(one, whole);
        append(other, Batches.compacted(whole, 0b0110, true));
        append(converted, Batches.compacted(whole, 0b0110, false));

        assertThat(lastRecords(one).getBatches()).isOne();
        assertThat(digest(one, 0, 4).getCleaned()).isFalse();
        for (RestartableLog compacted : List.of(other, converted)) {
            assertThat(digest(compacted, 0, 4).getCleaned()).isTrue();
            assertThat(lastRecords(compacted)).isEqualTo(lastRecords(one));
            assertThat(unfinished(compacted, 0b0110)).isEqualTo(unfinished(one, 0b0110));
            assertThat(unfinished(compacted, 0b1110)).isNotEqualTo(unfinished(one, 0b1110));
        }
    }

    private static DigestReplicaResponse lastRecords(RestartableLog of) {
        return ReplicaDigester.of(new DigestRange(of.log().view(), 0, of.log().logEnd(), true), 0);
    }

    @Test
    void digestOfUnfinishedRecordsIgnoresOnlyWhatEveryGroupHasFinished() {
        ByteBuffer whole = batch("a", "b", "c");
        append(one, whole);
        append(
                other,
                BatchRewrite.retainRecords(
                        BatchView.at(whole, 0), BitSet.valueOf(new byte[] {0b010}), BatchRewrite.NO_HORIZON));
        append(one, batch("d"));
        append(other, batch("e"));

        assertThat(unfinished(one, 0b0010).getBatches()).isOne();
        assertThat(unfinished(one, 0b0010)).isEqualTo(unfinished(other, 0b0010));
        assertThat(unfinished(one, 0b0010, 0b0100).getSha256())
                .isNotEqualTo(unfinished(other, 0b0010, 0b0100).getSha256());
        assertThat(unfinished(one, 0b1000).getSha256())
                .isNotEqualTo(unfinished(other, 0b1000).getSha256());
    }

    /** Digests offsets 0 to 3, given each group's bitmap of the unfinished ones. */
    private static DigestReplicaResponse unfinished(RestartableLog of, int... bitmaps) {
        List<FinishedShareOffsets> groups = new ArrayList<>();
        for (int bits : bitmaps) {
            var group = FinishedShareOffsets.newBuilder().setEndOffset(4);
            group.addPagesBuilder().setBits(ByteString.copyFrom(new byte[] {(byte) bits}));
            groups.add(group.build());
        }
        return ReplicaDigester.ofUnfinished(new DigestRange(of.log().view(), 0, 4, false), groups);
    }

    @Test
    void corruptBatchFailsTheDigestAndIsReported() {
        List<CorruptLogException> found = new ArrayList<>();
        one.log().onCorruption(found::add);
        append(one, batch("a"));
        append(one, batch("b"));
        int batch = BatchRegion.of(batch("a")).sizeBytes();
        one.disk().flipBit("p/00000000000000000000.log", 2L * batch - 1, 1);
        assertThatThrownBy(() -> digest(one, 0, 2)).isInstanceOf(FlotillaException.class);
        assertThat(found).hasSize(1);
    }
}
