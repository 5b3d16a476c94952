package io.flotilla.quorum.raft;

import org.apache.ratis.util.ExitUtils;

/** Prevents Ratis from exiting the JVM. */
final class RatisProcess {

    private RatisProcess() {}

    /**
     * Ratis calls System.exit when it cannot bind, and installs a default handler that exits on any uncaught exception.
     * This disables both and restores the previous handler.
     */
    static synchronized void disableExit() {
        Thread.UncaughtExceptionHandler ours = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        ExitUtils.setTerminateOnUncaughtException(false);
        Thread.setDefaultUncaughtExceptionHandler(ours);
    }
}
