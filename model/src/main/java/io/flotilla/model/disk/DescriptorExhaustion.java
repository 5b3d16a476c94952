package io.flotilla.model.disk;

import io.flotilla.model.error.Errno;

/** Recognises EMFILE and ENFILE, which surface as I/O errors but say nothing about the disk. */
public final class DescriptorExhaustion {
    /** The problem and its remedy, for operators. */
    public static final String ADVICE = "The process is out of file descriptors; raise ulimit -n (LimitNOFILE under"
            + " systemd), or fs.file-max if the whole system ran out.";

    private DescriptorExhaustion() {}

    /** Whether the failure, or one of its causes, is a lack of file descriptors. */
    public static boolean caused(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (Errno.EMFILE.matches(cause) || Errno.ENFILE.matches(cause)) {
                return true;
            }
        }
        return false;
    }
}
