package io.flotilla.server.backup;

import java.util.OptionalInt;
import java.util.SortedSet;

/**
 * The choices of a restore from a checkpoint.
 *
 * @param selector see {@link BucketBackup#select}
 * @param brokers those of the restored cluster; empty for the checkpoint's
 * @param readOnly whether the restore writes nothing to the store
 * @param skipCorrupt whether it leaves out what it cannot read
 * @param insecure whether a secure cluster may become an open one
 */
public record RestoreOptions(
        String selector,
        OptionalInt generation,
        SortedSet<Integer> brokers,
        Settings settings,
        boolean readOnly,
        boolean skipCorrupt,
        boolean insecure) {
    /** What happens if the node's file lacks a saved setting. */
    public enum Settings {
        ADD,
        /** Fails. For a file that is generated at each start. */
        CHECK,
        SKIP
    }
}
