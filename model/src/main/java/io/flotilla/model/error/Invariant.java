package io.flotilla.model.error;

/** Asserts conditions that the code itself guarantees; a violation is a bug. */
public final class Invariant {
    private Invariant() {}

    /**
     * Throws {@link InvariantBroken} unless the condition holds.
     *
     * @param message a format string that describes the violation; formatted only if the check fails
     */
    public static void check(boolean holds, String message, Object... values) {
        if (!holds) {
            throw new InvariantBroken(message.formatted(values));
        }
    }

    /** A bug in Flotilla. It halts the node, unless it is thrown in a call that owns no durable state. */
    public static final class InvariantBroken extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        InvariantBroken(String message) {
            super(message);
        }
    }
}
