package io.flotilla.cli.plan;

/** The script must not go on. It prints the message, and exits with 1. */
final class Refusal extends Exception {
    private static final long serialVersionUID = 1L;

    Refusal(String message) {
        super(message);
    }
}
