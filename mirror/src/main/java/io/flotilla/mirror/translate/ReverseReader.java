package io.flotilla.mirror.translate;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** Reads a partition backwards in chunks, and keeps only the digests of one chunk. */
final class ReverseReader implements ReverseLog {
    static final int CHUNK_RECORDS_MAX = 100_000;

    /** Takes 18 MB. Beyond it, more and more records pass for superseded. */
    private static final int KEYS_MAX = 5_000_000;

    /** Supplies the committed records with {@code from <= offset < to}, oldest first. */
    interface Fetcher {
        void fetch(long from, long to, Consumer<ConsumerRecord<byte[], byte[]>> sink);
    }

    private record Digested(long offset, long timestamp, HashCode digest, long keyHash, boolean nullValue) {}

    private final Fetcher fetcher;
    private final Bounds bounds;
    private final Deque<Digested> chunk = new ArrayDeque<>();

    /** Null unless the topic is compacted. */
    private final @Nullable BloomFilter<Long> laterKeys;

    private long chunkStart;

    /** The offsets of the next chunk. It grows while chunks have room, since a log may be sparse. */
    private long span = 2 * Alignment.TAIL_RECORDS_MIN;

    ReverseReader(Fetcher fetcher, Bounds bounds, boolean compacted) {
        this.fetcher = fetcher;
        this.bounds = bounds;
        chunkStart = bounds.end();
        long keys = Math.min(bounds.end() - bounds.start() + 10_000, KEYS_MAX); // small filters miss their rate
        laterKeys = compacted ? BloomFilter.create(Funnels.longFunnel(), keys, 1e-6) : null;
    }

    @Override
    public Bounds bounds() {
        return bounds;
    }

    @Override
    public @Nullable Entry previous() {
        while (chunk.isEmpty() && chunkStart > bounds.start()) {
            readChunk();
        }
        Digested record = chunk.pollLast();
        if (record == null) {
            return null;
        }
        boolean superseded = laterKeys != null && !laterKeys.put(record.keyHash());
        boolean tombstone = laterKeys != null && record.nullValue();
        return new Entry(record.offset(), record.timestamp(), record.digest(), superseded, tombstone);
    }

    private void readChunk() {
        long end = chunkStart;
        chunkStart = Math.max(bounds.start(), end - span);
        fetcher.fetch(chunkStart, end, record -> {
            if (chunk.size() == CHUNK_RECORDS_MAX) {
                chunkStart = chunk.removeFirst().offset() + 1;
            }
            chunk.addLast(digest(record));
        });
        if (chunk.size() == CHUNK_RECORDS_MAX) {
            span = CHUNK_RECORDS_MAX;
        } else if (chunk.size() < CHUNK_RECORDS_MAX / 2) {
            span *= 2;
        }
    }

    private static Digested digest(ConsumerRecord<byte[], byte[]> record) {
        HashCode key = put(Hashing.murmur3_128().newHasher(), record.key()).hash();
        Hasher hasher =
                Hashing.murmur3_128().newHasher().putBytes(key.asBytes()).putLong(record.timestamp());
        put(hasher, record.value());
        for (Header header : record.headers()) {
            put(hasher, header.key().getBytes(StandardCharsets.UTF_8));
            put(hasher, header.value());
        }
        return new Digested(record.offset(), record.timestamp(), hasher.hash(), key.asLong(), record.value() == null);
    }

    private static Hasher put(Hasher hasher, byte @Nullable [] field) {
        return field == null ? hasher.putInt(-1) : hasher.putInt(field.length).putBytes(field);
    }
}
