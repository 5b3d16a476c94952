package io.flotilla.server.backup;

import com.google.common.primitives.Ints;
import io.flotilla.quorum.raft.storage.DurableFiles;
import io.flotilla.quorum.raft.storage.StrictFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Records the generation of a node's last restore outside its directories, which the next restore finds empty. */
record GenerationFile(Path path) {
    private static final String NAME = "restored-generation";

    /** Survives the loss of the host. */
    static GenerationFile inBackup(Path backup, int nodeId) {
        return new GenerationFile(ClusterBackup.folder(backup, nodeId).resolve(NAME));
    }

    /** Is found whichever backup is restored. */
    static GenerationFile beside(Path configFile) {
        return new GenerationFile(Path.of(configFile.toAbsolutePath() + "." + NAME));
    }

    /** Returns 0 if there is no such file. */
    int read() throws IOException {
        if (!StrictFiles.exists(path)) {
            return 0;
        }
        Integer generation = Ints.tryParse(Files.readString(path).strip());
        if (generation == null) {
            throw new IOException(path + " is corrupt; delete it");
        }
        return generation;
    }

    /** Never lowers the number. Returns false if it cannot write, as to a missing or read-only folder. */
    boolean raiseTo(int generation) {
        try {
            DurableFiles.replace(path, Math.max(read(), generation) + "\n");
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
