package io.flotilla.model.disk;

import java.io.IOException;
import java.util.regex.Pattern;

/** Recognises EMFILE and ENFILE, which surface as I/O errors but say nothing about the disk. */
public final class DescriptorExhaustion {
    /** The problem and its remedy, for operators. */
    public static final String ADVICE = "The process is out of file descriptors; raise ulimit -n (LimitNOFILE under"
            + " systemd), or fs.file-max if the whole system ran out.";

    /** The JDK exposes no errno, only glibc's or musl's error text at the end of the exception's message. */
    private static final Pattern MESSAGE =
            Pattern.compile("(Too many open files( in system)?|No file descriptors available)\\)?$");

    private DescriptorExhaustion() {}

    /** Whether the failure, or one of its causes, is a lack of file descriptors. */
    public static boolean caused(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof IOException
                    && MESSAGE.matcher(String.valueOf(cause.getMessage())).find()) {
                return true;
            }
        }
        return false;
    }
}
