package io.flotilla.sim.bucket;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.TaskThread;
import io.flotilla.sim.world.World;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The objects of a run, and the faults of requests for them. As a store it answers at once, for the invariants. */
public final class SimulatedBucket implements ObjectStore {
    private static final int PAGE_ENTRIES = 1_000;

    private final World world;
    private final RemoteSettings settings;
    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final Map<Integer, Supplier<RequestFault>> faults = new TreeMap<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private Consumer<String> listener = key -> {};

    /** Draws the brokers' settings. One run in four takes no checkpoints, and so deletes objects sooner. */
    public SimulatedBucket(World world) {
        this.world = world;
        Random random = world.random("remote settings");
        this.settings = new RemoteSettings(
                        1_024 << random.nextInt(3),
                        random.nextInt(200, 1_500),
                        random.nextInt(1_000, 5_000),
                        1 << 20,
                        random.nextInt(4) == 0 ? 0 : random.nextInt(1_000, 4_000),
                        random.nextInt(1_000, 12_000),
                        world.random("scrub").nextBoolean()
                                ? RemoteSettings.Scrub.OFF
                                : new RemoteSettings.Scrub(256 << 10, 10_000))
                .withPages(new RemoteSettings.Pages(random.nextInt(1, 4), random.nextInt(3, 12)));
    }

    public RemoteSettings settings() {
        return settings;
    }

    public RemotePorts portsOf(OsProcess process) {
        var cache = new SimulatedDisk("cache of node " + process.node());
        return new RemotePorts(
                new BucketClient(this, process),
                settings,
                new TaskThread(process),
                task -> process.at(process.delays().syncNanos(), task),
                () -> cache);
    }

    /** Draws a fault for each of the node's requests from now on. */
    public void setFaults(int node, Supplier<RequestFault> drawn) {
        faults.put(node, drawn);
    }

    RequestFault nextFault(int node) {
        return faults.getOrDefault(node, () -> RequestFault.NONE).get();
    }

    /** The listener gets each key after its object was written or deleted. */
    public void onChange(Consumer<String> listener) {
        this.listener = listener;
    }

    public NavigableMap<String, byte[]> objects() {
        return Collections.unmodifiableNavigableMap(objects);
    }

    public void count(String what) {
        counts.merge("remote: " + what, 1L, Long::sum);
    }

    public Map<String, Long> counts() {
        return counts;
    }

    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        objects.put(key, bytesOf(content, sizeBytes));
        world.trace().say("bucket", "stores %s", key);
        listener.accept(key);
        return CompletableFuture.completedFuture(null);
    }

    static byte[] bytesOf(Content content, long sizeBytes) {
        try (InputStream in = content.open()) {
            byte[] bytes = in.readAllBytes();
            if (bytes.length != sizeBytes) {
                throw new AssertionError("a put declares " + sizeBytes + " bytes, and has " + bytes.length);
            }
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            return CompletableFuture.failedFuture(
                    new ObjectStoreException(ObjectStoreException.Kind.NOT_FOUND, uri(key) + " does not exist", null));
        }
        int from = (int) Math.min(position, bytes.length);
        return CompletableFuture.completedFuture(read(
                Arrays.copyOfRange(bytes, from, from + (int) Math.min(length, bytes.length - from)), reader));
    }

    static <T> T read(byte[] bytes, Reader<T> reader) {
        try {
            return reader.read(new ByteArrayInputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        return CompletableFuture.completedFuture(objects.entrySet().stream()
                .filter(object ->
                        object.getKey().startsWith(folder) && object.getKey().compareTo(startAfter) > 0)
                .limit(PAGE_ENTRIES)
                .map(object -> new Entry(object.getKey(), object.getValue().length))
                .toList());
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        return CompletableFuture.completedFuture(objects.keySet().stream()
                .filter(key -> key.startsWith(folder) && key.indexOf('/', folder.length()) >= 0)
                .map(key -> key.substring(folder.length(), key.indexOf('/', folder.length())))
                .distinct()
                .sorted()
                .toList());
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String key) {
        if (objects.remove(key) != null) {
            world.trace().say("bucket", "deletes %s", key);
            count("objects deleted");
            listener.accept(key);
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public String uri(String key) {
        return "simulated://" + key;
    }
}
