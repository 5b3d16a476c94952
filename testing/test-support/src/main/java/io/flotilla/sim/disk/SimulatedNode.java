package io.flotilla.sim.disk;

import java.util.Random;

/** A file or directory of a simulated disk. */
sealed interface SimulatedNode permits SimulatedDirectory, SimulatedFile {
    /** Reverts to the synced state plus a random part of the unsynced changes. */
    void crash(Random random);
}
