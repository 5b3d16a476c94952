package io.flotilla.cli.carry;

import java.util.Locale;

/** The Java client that writes the text. */
enum ProducerClient {
    FLOTILLA,
    /** Compresses with zstd. */
    KAFKA;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
