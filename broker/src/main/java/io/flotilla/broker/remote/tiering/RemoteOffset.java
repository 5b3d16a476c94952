package io.flotilla.broker.remote.tiering;

import com.google.protobuf.ByteString;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ManifestId;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** An offset in a manifest. Those of one manifest sort together. */
record RemoteOffset(ManifestId id, long offset) implements Comparable<RemoteOffset> {
    private static final Comparator<RemoteOffset> ORDER = Comparator.comparingInt(
                    (RemoteOffset at) -> at.id.getPartition())
            .thenComparingLong(at -> at.id.getTieredRevision())
            .thenComparing(at -> at.id.getTopicId(), ByteString.unsignedLexicographicalComparator())
            .thenComparingLong(RemoteOffset::offset);

    RemoteOffset withOffset(long other) {
        return new RemoteOffset(id, other);
    }

    PartitionId partition() {
        return new PartitionId(Ids.topic(id.getTopicId()), id.getPartition());
    }

    /** The range that contains this offset, in a map of disjoint ranges by their start. */
    <T> @Nullable T findIn(NavigableMap<RemoteOffset, T> ranges, ToLongFunction<T> end) {
        Map.Entry<RemoteOffset, T> floor = ranges.floorEntry(this);
        return floor != null && floor.getKey().id.equals(id) && offset < end.applyAsLong(floor.getValue())
                ? floor.getValue()
                : null;
    }

    @Override
    public int compareTo(RemoteOffset other) {
        return ORDER.compare(this, other);
    }
}
