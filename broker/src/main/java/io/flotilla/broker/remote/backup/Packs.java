package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.proto.internal.v1.ObjectRange;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/** Writes the ranges of many logs into few objects, which are named {@code ROUND-NONCE-SIZE}. Thread-safe. */
record Packs(ObjectStore store, int packBytes, Supplier<UUID> uuids, LongAdder uploadedBytes) {

    /** The content of one range, which is read only while it is uploaded. */
    static final class Part {
        private final List<Supplier<InputStream>> sources = new ArrayList<>(1);
        private int sizeBytes;
        private volatile int crc;
        private volatile @Nullable ObjectRange stored;

        Part add(int bytes, Supplier<InputStream> source) {
            sources.add(source);
            sizeBytes += bytes;
            return this;
        }

        static Part of(ByteBuffer bytes) {
            return new Part().add(bytes);
        }

        Part add(ByteBuffer bytes) {
            return add(
                    bytes.limit(), () -> new ByteArrayInputStream(bytes.array(), bytes.arrayOffset(), bytes.limit()));
        }

        int sizeBytes() {
            return sizeBytes;
        }

        boolean isStored() {
            return stored != null;
        }

        ObjectRange range() {
            return Objects.requireNonNull(stored);
        }

        /** Whether the range has the same bytes. Reads all of them. */
        boolean matches(ObjectRange range) {
            try (InputStream bytes = open()) {
                return bytes.transferTo(OutputStream.nullOutputStream()) == range.getSizeBytes()
                        && crc == range.getCrc32C();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private InputStream open() {
            return new CheckedInputStream(concat(sources, Supplier::get), new CRC32C()) {
                private int left = sizeBytes;

                @Override
                public int read() throws IOException {
                    byte[] one = new byte[1];
                    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
                }

                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    int count = super.read(target, offset, length);
                    left -= Math.max(0, count);
                    if (left == 0) {
                        crc = (int) getChecksum().getValue();
                    }
                    return count;
                }
            };
        }
    }

    /** The size up to which batches share a range. */
    int rangeBytes() {
        return packBytes / 2;
    }

    /** The round that wrote a pack or a metadata object. */
    static long round(String name) {
        return Long.parseLong(name, 0, name.indexOf('-'), 10);
    }

    static long objectBytes(String name) {
        return Long.parseLong(name.substring(name.lastIndexOf('-') + 1));
    }

    /** Some parts may be stored even if it fails. */
    CompletableFuture<?> write(ObjectKeys keys, long round, List<Part> parts) {
        return SavedLogs.inParallel(split(parts, Part::sizeBytes, packBytes), pack -> put(keys, round, pack));
    }

    /** Groups consecutive items. Only a single item can exceed the size. */
    static <T> List<List<T>> split(List<T> items, ToIntFunction<T> size, int sizeMax) {
        List<List<T>> groups = new ArrayList<>();
        long room = 0;
        for (T item : items) {
            if (size.applyAsInt(item) > room) {
                groups.add(new ArrayList<>());
                room = sizeMax;
            }
            groups.get(groups.size() - 1).add(item);
            room -= size.applyAsInt(item);
        }
        return groups;
    }

    private CompletableFuture<?> put(ObjectKeys keys, long round, List<Part> pack) {
        long size = pack.stream().mapToLong(Part::sizeBytes).sum();
        UUID nonce = uuids.get();
        String name = String.format(
                Locale.ROOT,
                "%020d-%016x-%d",
                round,
                nonce.getMostSignificantBits() ^ nonce.getLeastSignificantBits(),
                size);
        return store.put(keys.backup() + name, size, () -> concat(pack, Part::open))
                .thenRun(() -> {
                    uploadedBytes.add(size);
                    long position = 0;
                    for (Part part : pack) {
                        part.stored = ObjectRange.newBuilder()
                                .setName(name)
                                .setPosition(position)
                                .setSizeBytes(part.sizeBytes)
                                .setCrc32C(part.crc)
                                .build();
                        position += part.sizeBytes;
                    }
                });
    }

    /** Opens each stream when the one before it has ended. */
    @SuppressWarnings("JdkObsolete") // SequenceInputStream takes no iterator
    private static <T> InputStream concat(List<T> items, Function<T, InputStream> open) {
        Iterator<T> rest = items.iterator();
        return new SequenceInputStream(new Enumeration<InputStream>() {
            @Override
            public boolean hasMoreElements() {
                return rest.hasNext();
            }

            @Override
            public InputStream nextElement() {
                return open.apply(rest.next());
            }
        });
    }
}
