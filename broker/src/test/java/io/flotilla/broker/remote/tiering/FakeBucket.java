package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;

/** One manifest and its objects, with a delay for each download. A chunk is one batch of two records. */
final class FakeBucket implements ObjectStore, ManifestClient {
    static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    static final ManifestId ID = TieredLog.manifestId(PARTITION, 1);

    final List<RemoteObject> manifest = new ArrayList<>();
    final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final SimulatedLoop loop;
    long end;
    long delayMs = 50;
    int requests;
    int inFlight;
    long bytesRead;

    /** Whether each response breaks before its last byte, and is then repeated. */
    boolean breaks;

    FakeBucket(SimulatedLoop loop) {
        this.loop = loop;
    }

    /** @param timestampMs by offset */
    void addObject(int chunks, int valueBytes, LongUnaryOperator timestampMs, RemoteAbort... aborts) {
        var bytes = new ByteArrayOutputStream();
        var footer = RemoteFooter.newBuilder().setTopicId(ID.getTopicId()).addAllAborts(List.of(aborts));
        var object = RemoteObject.newBuilder().setGeneration("0-a").setBaseOffset(end);
        for (int i = 0; i < chunks; i++, end += 2) {
            ByteBuffer built = new RecordBatchBuilder(Codec.NONE, 64)
                    .add(timestampMs.applyAsLong(end), null, new byte[valueBytes])
                    .add(timestampMs.applyAsLong(end + 1), null, new byte[valueBytes])
                    .build();
            ByteBuffer stored =
                    ByteBuffer.allocate(built.remaining()).put(built).flip();
            BatchView batch = BatchView.at(stored, 0);
            BatchPatch.assign(batch, end, 0, 1_000);
            bytes.writeBytes(stored.array());
            footer.addChunksBuilder()
                    .setBaseOffset(end)
                    .setSizeBytes(batch.sizeBytes())
                    .setMaxTimestampMs(batch.maxTimestampMs());
            object.setMaxTimestampMs(Math.max(object.getMaxTimestampMs(), batch.maxTimestampMs()));
        }
        byte[] tail = RemoteObjectFormat.encodeFooter(footer.setNextOffset(end).build());
        manifest.add(object.setNextOffset(end)
                .setSizeBytes(bytes.size())
                .setFooterBytes(tail.length)
                .build());
        bytes.writeBytes(tail);
        objects.put(ObjectKeys.of("cluster", PARTITION, object.build()), bytes.toByteArray());
    }

    @Override
    public CompletableFuture<ManifestResponse> call(ManifestRequest request) {
        FindObjects query = request.getFind();
        var response = ManifestResponse.newBuilder();
        manifest.stream()
                .filter(object -> object.getNextOffset() > query.getOffset()
                        && object.getMaxTimestampMs() >= query.getTimestampMs())
                .reduce((best, next) ->
                        query.getMaxTimestamp() && next.getMaxTimestampMs() > best.getMaxTimestampMs() ? next : best)
                .ifPresent(response::addObjects);
        return CompletableFuture.completedFuture(response.build());
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, ObjectStore.Reader<T> reader) {
        requests++;
        inFlight++;
        bytesRead += length;
        return CompletableFuture.supplyAsync(
                () -> {
                    inFlight--;
                    byte[] bytes = objects.get(key);
                    if (bytes == null) {
                        throw new ObjectStoreException(
                                ObjectStoreException.Kind.NOT_FOUND, uri(key) + " is missing", null);
                    }
                    return read(bytes, (int) position, (int) length, reader, breaks);
                },
                task -> loop.after(delayMs * 1_000_000, task));
    }

    private static <T> T read(byte[] bytes, int position, int length, ObjectStore.Reader<T> reader, boolean broken) {
        try {
            InputStream rest = InputStream.nullInputStream();
            if (broken) {
                rest.close();
            }
            return reader.read(new SequenceInputStream(
                    new ByteArrayInputStream(bytes, position, broken ? length - 1 : length), rest));
        } catch (IOException e) {
            return read(bytes, position, length, reader, false);
        }
    }

    @Override
    public String uri(String key) {
        return "fake://" + key;
    }

    @Override
    public CompletableFuture<Void> put(String key, long sizeBytes, ObjectStore.Content content) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<ObjectStore.Entry>> list(String folder, String startAfter) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        throw new UnsupportedOperationException();
    }
}
