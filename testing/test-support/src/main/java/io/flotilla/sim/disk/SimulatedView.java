package io.flotilla.sim.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A read-only view of a simulated disk, without side effects: either its visible state or its durable state. */
public final class SimulatedView {
    private final SimulatedDirectory root;
    private final boolean stored;

    SimulatedView(SimulatedDirectory root, boolean stored) {
        this.root = root;
        this.stored = stored;
    }

    /**
     * The metadata of one file in this view.
     *
     * @param rewrites changes whenever existing bytes are modified or removed; while it is constant, the file has only
     *     grown
     * @param size in bytes
     * @param mayGrowBack whether a power loss may restore truncated bytes in place of those written since
     */
    public record File(String name, long rewrites, int size, boolean mayGrowBack) {}

    /** Files in a directory, sorted by name; none when there is no such directory. */
    public List<File> files(String directory) {
        if (!(find(directory) instanceof SimulatedDirectory found)) {
            return List.of();
        }
        List<SimulatedDirectory.Named> listing = found.files(stored);
        List<File> files = new ArrayList<>(listing.size());
        for (SimulatedDirectory.Named named : listing) {
            SimulatedFile file = named.file();
            int size = stored ? file.storedSize() : file.size();
            files.add(new File(named.name(), file.rewrites(), size, file.mayGrowBack()));
        }
        return files;
    }

    /** Names in a directory, sorted; none when there is no such directory. */
    public List<String> names(String directory) {
        if (!(find(directory) instanceof SimulatedDirectory found)) {
            return List.of();
        }
        return found.names().stream()
                .filter(name -> !stored || found.getStored(name) != null)
                .toList();
    }

    public boolean isDirectory(String path) {
        return find(path) instanceof SimulatedDirectory;
    }

    /** The file's size in bytes, or 0 if it does not exist. */
    public int size(String path) {
        return find(path) instanceof SimulatedFile file ? stored ? file.storedSize() : file.size() : 0;
    }

    /** A copy of the file's bytes from a position on. */
    public byte[] content(String path, int from) {
        if (!(find(path) instanceof SimulatedFile file)) {
            return new byte[0];
        }
        return stored ? file.storedContent(from, size(path)) : file.content(from, size(path));
    }

    void copyTo(SimulatedDisk target, String directory) {
        for (String name : names(directory)) {
            String path = directory.isEmpty() ? name : directory + "/" + name;
            if (isDirectory(path)) {
                target.createDirectory(path);
                copyTo(target, path);
            } else {
                try (var file = target.create(path)) {
                    file.append(ByteBuffer.wrap(content(path, 0)));
                    file.sync();
                }
            }
        }
        target.syncDirectory(directory);
    }

    private @Nullable SimulatedNode find(String path) {
        SimulatedNode node = root;
        for (String name : path.isEmpty() ? List.<String>of() : List.of(path.split("/"))) {
            if (!(node instanceof SimulatedDirectory directory)) {
                return null;
            }
            node = stored ? directory.getStored(name) : directory.get(name);
        }
        return node;
    }
}
