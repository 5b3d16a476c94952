package io.flotilla.model.wire;

import io.flotilla.model.error.Errno;
import java.net.ConnectException;
import org.jspecify.annotations.Nullable;

/** Distinguishes a refused connection, which proves that no process is listening, from inconclusive failures. */
public final class ConnectionRefusal {
    /** Netty's epoll transport gives Linux's error number, but garbles a text that is not in UTF-8. */
    private static final String EPOLL_REFUSED = "failed with error(-111)";

    private ConnectionRefusal() {}

    /** Whether a cause is a refused connection. Netty throws a subclass of the JDK's exception, with the same text. */
    public static boolean caused(Throwable failure) {
        for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return String.valueOf(cause.getMessage()).contains(EPOLL_REFUSED) || Errno.ECONNREFUSED.matches(cause);
            }
        }
        return false;
    }
}
