package io.flotilla.broker.remote.backup;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.CheckpointIndex;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the checkpoint indexes of one broker. An index lists up to {@link #LOGS_MAX} saved logs, each with the byte
 * ranges in the bucket that hold its batches. The caller runs one step at a time.
 *
 * <p>A checkpoint round writes new indexes for the logs that have changed. For the other logs, the checkpoint
 * references the indexes of earlier rounds, each with a bit set that marks its superseded entries. An index can thus be
 * read without the others, and the loss of a new one never makes an old entry look current. Once more than half of an
 * index is superseded, its remaining entries are written again.
 */
final class Indexes {
    private static final int LOGS_MAX = 1_000;

    /** A small index is written again once the smaller ones have this many times its logs. */
    private static final int MERGE_FACTOR = 3;

    /** @param logs in their stored order, with null for a superseded one */
    private record Index(ObjectRange range, List<@Nullable SavedLog> logs, int live) {
        Index retain(Map<PartitionId, SavedLog> current) {
            List<@Nullable SavedLog> kept = new ArrayList<>(logs);
            var superseded = new BitSet();
            for (int i = 0; i < kept.size(); i++) {
                SavedLog log = kept.get(i);
                SavedLog now = log == null ? null : current.get(SavedLogs.id(log));
                superseded.set(i, now == null || !now.equals(log));
                kept.set(i, superseded.get(i) ? null : now);
            }
            return new Index(
                    range.toBuilder()
                            .setSupersededLogs(ByteString.copyFrom(superseded.toByteArray()))
                            .build(),
                    kept,
                    kept.size() - superseded.cardinality());
        }
    }

    private final Packs packs;
    private final ObjectKeys keys;

    /** Each is at least half live. At most 20 have fewer than a quarter of {@link #LOGS_MAX} live logs. */
    private volatile List<Index> written = List.of();

    Indexes(Packs packs, ObjectKeys keys) {
        this.packs = packs;
        this.keys = keys;
    }

    static ByteBuffer encode(List<SavedLog> logs, boolean incremental) {
        CheckpointIndex index = CheckpointIndex.newBuilder().addAllLogs(logs).build();
        if (incremental) {
            ByteString.Output deflated = ByteString.newOutput();
            try (var out = new DeflaterOutputStream(deflated)) {
                index.writeTo(out);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            index = CheckpointIndex.newBuilder()
                    .setDeflated(deflated.toByteString())
                    .build();
        }
        return ByteBuffer.wrap(index.toByteArray());
    }

    static List<SavedLog> decode(ByteBuffer bytes) throws IOException {
        CheckpointIndex index = CheckpointIndex.parseFrom(bytes);
        if (index.getDeflated().isEmpty()) {
            return index.getLogsList();
        }
        try (var in = new InflaterInputStream(index.getDeflated().newInput())) {
            return CheckpointIndex.parseFrom(in).getLogsList();
        }
    }

    /** As of the last write. Any thread. */
    List<ObjectRange> ranges() {
        return written.stream().map(Index::range).toList();
    }

    /** Makes the next write list every log again. */
    void clear() {
        written = List.of();
    }

    /** @param leaving the objects that the result must not name */
    CompletableFuture<?> write(RoundParams round, Map<PartitionId, SavedLog> logs, Predicate<String> leaving) {
        List<Index> kept = new ArrayList<>();
        for (Index earlier : written) {
            Index index = earlier.retain(logs);
            int size = index.logs().size();
            if ((round.incremental() ? 2 * index.live() >= size : index.live() == size)
                    && !leaving.test(index.range().getName())) {
                kept.add(index);
            }
        }
        dropSmall(kept, logs.size() - kept.stream().mapToInt(Index::live).sum());
        Map<PartitionId, SavedLog> unlisted = new LinkedHashMap<>(logs);
        for (Index index : kept) {
            for (SavedLog log : index.logs()) {
                if (log != null) {
                    unlisted.remove(SavedLogs.id(log));
                }
            }
        }
        List<List<SavedLog>> groups = Lists.partition(List.copyOf(unlisted.values()), LOGS_MAX);
        List<Packs.Part> parts = groups.stream()
                .map(group -> Packs.Part.of(encode(group, round.incremental())))
                .toList();
        return packs.write(keys, round.number(), parts).thenRun(() -> {
            for (int i = 0; i < groups.size(); i++) {
                kept.add(new Index(
                        parts.get(i).range(),
                        new ArrayList<>(groups.get(i)),
                        groups.get(i).size()));
            }
            written = kept;
        });
    }

    private static void dropSmall(List<Index> kept, int changedLogs) {
        kept.sort(Comparator.comparingInt(Index::live));
        int merged = 0;
        int smaller = changedLogs;
        for (int i = 0; changedLogs > 0 && i < kept.size() && kept.get(i).live() < LOGS_MAX / 4; i++) {
            merged = kept.get(i).live() * MERGE_FACTOR <= smaller ? i + 1 : merged;
            smaller += kept.get(i).live();
        }
        kept.subList(0, merged).clear();
    }
}
