package io.flotilla.cli.common;

/** A command has failed. The message is shown to the user without a stack trace. */
public final class CommandFailure extends Exception {
    private static final long serialVersionUID = 1L;

    public CommandFailure(String message) {
        super(message);
    }
}
