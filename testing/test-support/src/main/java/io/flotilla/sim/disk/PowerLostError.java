package io.flotilla.sim.disk;

/**
 * Thrown by the disk operation at which the power fails, and by all later ones; none takes effect. It is an Error so
 * that the code under test does not catch it and continue.
 */
public final class PowerLostError extends Error {
    private static final long serialVersionUID = 1;

    PowerLostError(String what) {
        super("the power failed before " + what);
    }
}
