package io.flotilla.sim.disk;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A directory's entries, both as the process sees them and as they would survive a power loss. */
final class SimulatedDirectory implements SimulatedNode {
    private TreeMap<String, SimulatedNode> entries = new TreeMap<>();
    private TreeMap<String, SimulatedNode> stored = new TreeMap<>();
    private final List<Consumer<Map<String, SimulatedNode>>> unsynced = new ArrayList<>();
    private final SimulatedPower power;
    private long lastChange;
    /** Cached listings; null after the entries change. */
    private @Nullable List<Named> seenFiles;

    private @Nullable List<Named> storedFiles;

    record Named(String name, SimulatedFile file) {}

    SimulatedDirectory(SimulatedPower power) {
        this.power = power;
        changed();
    }

    /** Records a change to the visible or durable content of a file in this directory. */
    void changed() {
        lastChange = power.changes();
    }

    private void namesChanged() {
        seenFiles = null;
        storedFiles = null;
        changed();
    }

    /** The value of the disk's change counter when this directory or one of its files last changed. */
    long lastChange() {
        return lastChange;
    }

    /**
     * The files, sorted by name.
     *
     * @param durableOnly only those that are certain to survive a power loss
     */
    List<Named> files(boolean durableOnly) {
        List<Named> known = durableOnly ? storedFiles : seenFiles;
        if (known != null) {
            return known;
        }
        List<Named> found = new ArrayList<>();
        entries.forEach((name, node) -> {
            if (node instanceof SimulatedFile file && (!durableOnly || isStored(name, node))) {
                found.add(new Named(name, file));
            }
        });
        storedFiles = durableOnly ? found : storedFiles;
        seenFiles = durableOnly ? seenFiles : found;
        return found;
    }

    private boolean isStored(String name, SimulatedNode node) {
        return unsynced.isEmpty() || stored.get(name) == node;
    }

    List<String> names() {
        return List.copyOf(entries.keySet());
    }

    @Nullable
    SimulatedNode get(String name) {
        return entries.get(name);
    }

    /** The entry, or null unless it is certain to survive a power loss. */
    @Nullable
    SimulatedNode getStored(String name) {
        var node = entries.get(name);
        return node != null && isStored(name, node) ? node : null;
    }

    void put(String name, SimulatedNode node) {
        change(map -> map.put(name, node));
    }

    void remove(String name) {
        change(map -> map.remove(name));
    }

    void rename(String from, String to) {
        var node = Objects.requireNonNull(entries.get(from));
        change(map -> {
            map.remove(from);
            map.put(to, node);
        });
    }

    private void change(Consumer<Map<String, SimulatedNode>> change) {
        namesChanged();
        change.accept(entries);
        unsynced.add(change);
    }

    void sync() {
        namesChanged();
        stored = new TreeMap<>(entries);
        unsynced.clear();
    }

    @Override
    public void crash(Random random) {
        namesChanged();
        int survivors = random.nextInt(unsynced.size() + 1);
        unsynced.subList(0, survivors).forEach(change -> change.accept(stored));
        unsynced.clear();
        entries = new TreeMap<>(stored);
        entries.values().forEach(node -> node.crash(random));
    }
}
