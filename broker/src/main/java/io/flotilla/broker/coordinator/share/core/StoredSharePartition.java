package io.flotilla.broker.coordinator.share.core;

import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A share partition as its coordinator holds it. */
final class StoredSharePartition {

    /** Null only during a replay, if the pages come first. */
    @Nullable
    ShareHead head;

    /** Serialized {@link GroupRecordValue}s by page number, which take far less heap than the messages. */
    final NavigableMap<Long, byte[]> pages = new TreeMap<>();

    List<SharePage> decodePages() {
        return pages.values().stream()
                .map(bytes -> ShareGroupStore.parse(bytes).getSharePage())
                .toList();
    }
}
