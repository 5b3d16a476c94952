package io.flotilla.sim.source;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A consumer group of the model source. The metadata of each commit is unique, so a copy shows its origin. */
public final class SourceGroup {
    private final String id;
    private final Map<Integer, Commit> offsets = new TreeMap<>();
    private final Map<Integer, Long> pending = new TreeMap<>();
    private final Map<String, Commit> byMetadata = new TreeMap<>();
    private boolean hasMembers;
    private long changes;

    public record Commit(int partition, long offset, String metadata) {}

    SourceGroup(String id) {
        this.id = id;
    }

    public String id() {
        return id;
    }

    public Optional<Commit> offset(int partition) {
        return Optional.ofNullable(offsets.get(partition));
    }

    /** Also finds a commit that was since replaced or deleted. */
    public Optional<Commit> commitWith(String metadata) {
        return Optional.ofNullable(byMetadata.get(metadata));
    }

    /** Increases with every change of the group. */
    public long changes() {
        return changes;
    }

    /** Whether it has members or a pending commit. */
    public boolean isActive() {
        return hasMembers || !pending.isEmpty();
    }

    boolean exists() {
        return isActive() || !offsets.isEmpty();
    }

    boolean hasMembers() {
        return hasMembers;
    }

    boolean isPending(int partition) {
        return pending.containsKey(partition);
    }

    public void setHasMembers(boolean hasMembers) {
        this.hasMembers = hasMembers;
        changes++;
    }

    public void commit(int partition, long offset) {
        var commit = new Commit(partition, offset, id + " " + ++changes);
        offsets.put(partition, commit);
        byMetadata.put(commit.metadata(), commit);
    }

    public void commitInTransaction(int partition, long offset) {
        pending.put(partition, offset);
        changes++;
    }

    public void endTransaction(boolean commit) {
        if (commit) {
            pending.forEach(this::commit);
        }
        pending.clear();
        changes++;
    }

    public void delete() {
        endTransaction(false);
        setHasMembers(false);
        offsets.clear();
    }
}
