package io.flotilla.model.wire;

import java.net.ConnectException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Distinguishes a refused connection, which proves that no process is listening, from inconclusive failures. */
public final class ConnectionRefusal {
    private ConnectionRefusal() {}

    /** Whether a cause is a refused connection. Netty throws a subclass of the JDK's exception, with the same text. */
    public static boolean caused(Throwable failure) {
        for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                String message = cause.getMessage();
                return message != null && message.toLowerCase(Locale.ROOT).contains("refused");
            }
        }
        return false;
    }
}
